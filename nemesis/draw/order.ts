/** Sorts the faults of a generated plan. */
import type { Fault } from "../plan.ts";

/** Returns the faults sorted by their earliest start time. Ties keep the order in which the faults were drawn. */
export function inOrder(faults: readonly Fault[]): readonly Fault[] {
  const timeUs = (fault: Fault): number => fault.atUs ?? fault.when?.afterUs ?? 0;
  return [...faults].sort((x, y) => timeUs(x) - timeUs(y));
}
