/** The floors of the built-in scenarios. */
import type { Floors } from "../run/scenario.ts";

/** Long enough for a workload to get through its sparse stretches, in which a process is silent for seconds. */
const CATCH_UP_US_MAX = 30_000_000;

/** A floor of completed operations, with healthy time to reach it if the faults left too little. */
export function floorsOf(operationsMin: number): Floors {
  return { operationsMin, catchUpUsMax: CATCH_UP_US_MAX };
}

/**
 * The counts that say whether an obligation with a time bound could have failed in this run, because its cause lasted
 * longer than the bound. A campaign adds them up, and `.ci/bounds` fails for a sum of zero.
 */
export function outlasted(bounds: { readonly [obligation: string]: boolean }): { readonly [name: string]: number } {
  return Object.fromEntries(Object.entries(bounds).map(([name, isMet]) => [`outlasted ${name}`, Number(isMet)]));
}
