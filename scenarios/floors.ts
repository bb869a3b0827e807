/** The floors of the built-in scenarios. */
import type { Floors } from "../run/scenario.ts";

/** Long enough for a workload to get through its sparse stretches, in which a process is silent for seconds. */
const CATCH_UP_US_MAX = 30_000_000;

/** A floor of completed operations, with healthy time to reach it if the faults left too little. */
export function floorsOf(operationsMin: number): Floors {
  return { operationsMin, catchUpUsMax: CATCH_UP_US_MAX };
}
