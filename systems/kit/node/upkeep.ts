/** What a `serve` command does next to its system: it records that it has data, and reports when it cannot serve. */
import type { OpenHost } from "../../../runtime/real/host.ts";
import { noteUsed } from "../../../runtime/real/wipe.ts";
import type { Host } from "../../../sim/host.ts";
import { hasRoom, RESERVE_BYTES } from "../files.ts";

/** Why the node cannot serve, in a sentence, or null. */
export type ProblemOf = () => string | null;

const LOOK_US = 1_000_000;

export function diskProblemOf({ disk }: Pick<Host, "disk">): string | null {
  return hasRoom(disk, RESERVE_BYTES) ? null : `The disk is full: less than ${RESERVE_BYTES >> 20} MiB are free.`;
}

/** Call it once the system's files are durable, and before its first client. Logs each new problem as an error. */
export function startUpkeep({ host, log }: OpenHost, directory: string, problemOf: ProblemOf): void {
  noteUsed(directory);
  let known: string | null = null;
  const look = (): void => {
    const reason = problemOf();
    if (reason !== known && reason !== null) log("error", "cannot serve", { reason });
    else if (reason !== known) log("info", "serving again");
    known = reason;
    host.timers.after(LOOK_US, look);
  };
  look();
}
