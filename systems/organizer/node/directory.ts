/**
 * Helpers shared by the `organize` commands: finding the notes directory, waiting for its lock, and mapping errors to
 * exit codes.
 */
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

/** Retries `attempt` for up to `waitMs` while it fails because another process has locked the directory. */
export async function whenUnlocked<T>(waitMs: number, attempt: () => Promise<T>): Promise<T> {
  for (const deadlineMs = performance.now() + waitMs; ; await sleep(Math.random() * RETRY_MS_MAX)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== "LOCKED" || performance.now() > deadlineMs) throw error;
    }
  }
}

/**
 * Runs a command and returns exit code 0. A NotebookError is rethrown as a UsageError (exit code 64), and a
 * StorageError as a StartError (69).
 */
export async function exitCodeOf(work: () => Promise<unknown>): Promise<number> {
  try {
    await work();
    return EXIT.held;
  } catch (error) {
    if (error instanceof NotebookError) throw new UsageError(error.message);
    throw error instanceof StorageError ? new StartError("disk", error.message) : error;
  }
}
