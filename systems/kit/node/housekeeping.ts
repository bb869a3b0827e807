/**
 * Housekeeping of a `serve` command: it records that the data directory is in use, and logs when the node cannot serve.
 */
import type { OpenHost } from "../../../runtime/real/host.ts";
import { noteUsed } from "../../../runtime/real/wipe.ts";
import type { Host } from "../../../sim/host.ts";
import { hasRoom, RESERVE_BYTES } from "../files.ts";

/** Returns a sentence that explains why the node cannot serve, or null if it can. */
export type ProblemOf = () => string | null;

const POLL_US = 1_000_000;

export function diskProblemOf({ disk }: Pick<Host, "disk">): string | null {
  return hasRoom(disk, RESERVE_BYTES) ? null : `The disk is full: less than ${RESERVE_BYTES >> 20} MiB are free.`;
}

/**
 * Records that the data directory is in use, and then polls `problemOf` and logs each new problem as an error. Call it
 * once the system's files are durable, and before serving clients.
 */
export function startHousekeeping({ host, log }: OpenHost, directory: string, problemOf: ProblemOf): void {
  noteUsed(directory);
  let known: string | null = null;
  const poll = (): void => {
    const reason = problemOf();
    if (reason !== known && reason !== null) log("error", "cannot serve", { reason });
    else if (reason !== known) log("info", "serving again");
    known = reason;
    host.timers.after(POLL_US, poll);
  };
  poll();
}
