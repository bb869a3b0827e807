/**
 * Estimates the cost of a run for the shrinker's budgets. The unit is one event of a `Host` program, so unlike a time,
 * the cost is the same on every machine.
 */
import type { RunResult } from "../../run/result.ts";

/** The fixed cost of setting up and checking a run, expressed as a number of events. */
export const COST_OF_RUN = 400;
/**
 * The cost of an event in a run with guests, relative to a `Host` program. Guests load their program at every boot, and
 * run each event through Node's own library.
 */
const GUEST_FACTOR = 10;
/**
 * Higher costs per event for runs with certain guests, matched by name. Such an application boots several large
 * programs, and Postgres takes over a second to start.
 */
const PROGRAM_FACTORS: readonly (readonly [RegExp, number])[] = [
  [/postgres\/emulator\//, 83],
  [/redis\/emulator\/|default-client\/http-client\.|sql\/node\/guest\./, 13],
];

/** Returns the cost of one event in this run, relative to a run without guests. */
export function factorOf({ programs = {} }: Pick<RunResult, "programs">): number {
  const names = Object.keys(programs);
  const found = PROGRAM_FACTORS.find(([pattern]) => names.some((name) => pattern.test(name)));
  return found?.[1] ?? (names.length === 0 ? 1 : GUEST_FACTOR);
}

export function costOf(result: Pick<RunResult, "events" | "programs">): number {
  return (COST_OF_RUN + result.events) * factorOf(result);
}
