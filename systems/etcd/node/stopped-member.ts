/** Reads the data directory of a stopped `seedbed serve etcd`. */
import { StartError } from "../../../runtime/real/errors.ts";
import { inspectDirectory } from "../../../runtime/real/inspect.ts";
import { DiskError } from "../../../sim/host.ts";
import type { DiskHost } from "../../kit/files.ts";
import { MemberError } from "../open/identity.ts";

export const DATA_FORMAT = { name: "etcd", version: 1 } as const;

/** `read` is `readLogPosition` or `backUpMember`. Rejects with StartError. */
export function readStoppedMember<T>(directory: string, read: (host: DiskHost) => Promise<T>): Promise<T> {
  // Only a write waits for a timer.
  const idle = { mark: () => undefined, timers: {} as DiskHost["timers"] };
  return inspectDirectory(directory, DATA_FORMAT, (disk) => read({ ...idle, disk })).catch((error: unknown) => {
    throw startErrorOf(directory, error);
  });
}

/** Errors that are not about the directory stay as they are. */
export function startErrorOf(directory: string, error: unknown): unknown {
  if (error instanceof DiskError) return new StartError("disk", `${directory} cannot be read: ${error.message}`);
  return error instanceof MemberError ? new StartError("damaged", `${directory}: ${error.message}`) : error;
}
