/** The cost of runs, in events of a `Host` program. Unlike a time, it is the same on every machine. */
import type { RunResult } from "../../run/result.ts";

/** To set up and check a run takes as long as this many events. */
export const COST_OF_RUN = 400;
/** Guests load their program at every boot, and run each event through Node's own library. */
const GUEST_FACTOR = 10;
/** By the name of a guest: an application boots several large programs, and Postgres takes over a second to start. */
const PROGRAM_FACTORS: readonly (readonly [RegExp, number])[] = [
  [/postgres\/emulator\//, 83],
  [/redis\/emulator\/|default-client\/http-client\.|sql\/node\/guest\./, 13],
];

/** How much more an event costs with the programs of this run. */
export function factorOf({ programs = {} }: Pick<RunResult, "programs">): number {
  const names = Object.keys(programs);
  const found = PROGRAM_FACTORS.find(([pattern]) => names.some((name) => pattern.test(name)));
  return found?.[1] ?? (names.length === 0 ? 1 : GUEST_FACTOR);
}

export function costOf(result: Pick<RunResult, "events" | "programs">): number {
  return (COST_OF_RUN + result.events) * factorOf(result);
}
