/** The floors of the built-in scenarios: the minimum number of operations that a run must complete to pass. */
import type { Floors } from "../run/scenario.ts";

/**
 * The maximum extra time for a run to complete its minimum of operations. It must outlast the sparse parts of a
 * workload, in which a process is idle for seconds.
 */
const CATCH_UP_US_MAX = 30_000_000;

/** Requires `operationsMin` completed operations, and allows extra time without faults to reach that number. */
export function floorsOf(operationsMin: number): Floors {
  return { operationsMin, catchUpUsMax: CATCH_UP_US_MAX };
}

/**
 * Returns a count of 1 or 0 for each time-bounded check: 1 if its cause lasted longer than the bound, so that the check
 * could have failed in this run. A campaign sums the counts, and `.ci/bounds` fails if a sum is zero.
 */
export function outlasted(bounds: { readonly [obligation: string]: boolean }): { readonly [name: string]: number } {
  return Object.fromEntries(Object.entries(bounds).map(([name, isMet]) => [`outlasted ${name}`, Number(isMet)]));
}
