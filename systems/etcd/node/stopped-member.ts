/** Reads the data directory of a stopped `seedbed serve etcd`. */
import fs from "node:fs";
import { StartError } from "../../../runtime/real/errors.ts";
import { inspectDirectory } from "../../../runtime/real/inspect.ts";
import { DiskError } from "../../../sim/host.ts";
import type { DiskHost } from "../../kit/files.ts";
import { MemberError } from "../open/identity.ts";
import { streamBackup } from "../open/offline-backup.ts";
import { writeBackup } from "./backup-file.ts";

/** In version 1, the store is in Raft's snapshot. */
export const DATA_FORMAT = { name: "etcd", version: 2 } as const;

/** `read` is `readLogPosition` or `streamBackup`. Rejects with StartError. */
export function readStoppedMember<T>(directory: string, read: (host: DiskHost) => Promise<T>): Promise<T> {
  // Only a write waits for a timer.
  const idle = { mark: () => undefined, timers: {} as DiskHost["timers"] };
  return inspectDirectory(directory, DATA_FORMAT, (disk) => read({ ...idle, disk })).catch((error: unknown) => {
    throw startErrorOf(directory, error);
  });
}

/** Writes its backup to a file, if one is given. Null if it has no log. Rejects with StartError, and leaves no file then. */
export async function saveStoppedMember(directory: string, file: string | undefined): ReturnType<typeof streamBackup> {
  let isWritten = false;
  const save: Parameters<typeof streamBackup>[1] = async (parts) => {
    if (file === undefined) return;
    await writeBackup(file, parts);
    isWritten = true;
  };
  try {
    return await readStoppedMember(directory, (host) => streamBackup(host, save));
  } catch (error) {
    // The member was started meanwhile.
    if (isWritten) fs.rmSync(file!, { force: true });
    throw error;
  }
}

/** Errors that are not about the directory stay as they are. */
export function startErrorOf(directory: string, error: unknown): unknown {
  if (error instanceof DiskError) return new StartError("disk", `${directory} cannot be read: ${error.message}`);
  return error instanceof MemberError ? new StartError("damaged", `${directory}: ${error.message}`) : error;
}
