/** What all commands share: the directory, waiting for its lock, and the exit codes of errors. */
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { EXIT, UsageError } from "../../../runtime/command/errors.ts";
import { StartError } from "../../../runtime/real/errors.ts";
import { StorageError } from "../../storage/store.ts";
import { NotebookError } from "../notebook.ts";

export type DirectoryArguments = { readonly dataDir: string | undefined };

const RETRY_MS_MAX = 150;

export function directoryOf({ dataDir }: DirectoryArguments): string {
  const { SEEDBED_NOTES, XDG_DATA_HOME } = process.env;
  const data = XDG_DATA_HOME || path.join(os.homedir(), ".local", "share");
  return path.resolve(dataDir ?? (SEEDBED_NOTES || path.join(data, "seedbed", "notes")));
}

/** Repeats the attempt while another process has the directory, for at most `waitMs`. */
export async function whenUnlocked<T>(waitMs: number, attempt: () => Promise<T>): Promise<T> {
  for (const deadlineMs = performance.now() + waitMs; ; await sleep(Math.random() * RETRY_MS_MAX)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== "LOCKED" || performance.now() > deadlineMs) throw error;
    }
  }
}

/** Runs a command. A refusal ends it with exit code 64, and a directory that cannot be used with 69. */
export async function exitCodeOf(work: () => Promise<unknown>): Promise<number> {
  try {
    await work();
    return EXIT.held;
  } catch (error) {
    if (error instanceof NotebookError) throw new UsageError(error.message);
    throw error instanceof StorageError ? new StartError("disk", error.message) : error;
  }
}
