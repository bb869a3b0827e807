/** Reads the data directory of a stopped `seedbed serve etcd`. */
import fs from "node:fs";
import { StartError } from "../../../runtime/real/errors.ts";
import { inspectDirectory } from "../../../runtime/real/inspect.ts";
import { DiskError } from "../../../sim/host.ts";
import type { DiskHost } from "../../kit/files.ts";
import { MemberError } from "../open/identity.ts";
import { streamBackup } from "../open/offline-backup.ts";
import { writeBackup } from "./backup-file.ts";

/** The format of the data directory. Version 1 kept the store in Raft's snapshot instead of its own files. */
export const DATA_FORMAT = { name: "etcd", version: 2 } as const;

/**
 * Runs `read`, such as `readLogPosition` or `streamBackup`, on a stopped member's directory. Rejects with StartError.
 */
export function readStoppedMember<T>(directory: string, read: (host: DiskHost) => Promise<T>): Promise<T> {
  // No timers are needed, because only writes use them.
  const idle = { mark: () => undefined, timers: {} as DiskHost["timers"] };
  return inspectDirectory(directory, DATA_FORMAT, (disk) => read({ ...idle, disk })).catch((error: unknown) => {
    throw startErrorOf(directory, error);
  });
}

/**
 * Reads a stopped member, and writes its backup to `file` if one is given. Resolves with null if the member has no log.
 * If it rejects with StartError, it leaves no file.
 */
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
    // The read can still fail after the file was written, if the member was started meanwhile. Remove the file then.
    if (isWritten) fs.rmSync(file!, { force: true });
    throw error;
  }
}

/** Converts a DiskError or MemberError to a StartError about the data directory. Returns other errors unchanged. */
export function startErrorOf(directory: string, error: unknown): unknown {
  if (error instanceof DiskError) return new StartError("disk", `${directory} cannot be read: ${error.message}`);
  return error instanceof MemberError ? new StartError("damaged", `${directory}: ${error.message}`) : error;
}
