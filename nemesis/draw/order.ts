/** Sorts the faults of a generated plan. */
import { isAfterReads } from "../execute/endings.ts";
import type { Fault } from "../plan.ts";

/** Returns the faults sorted by their earliest start time. Ties keep the order in which the faults were drawn. */
export function inOrder(faults: readonly Fault[]): readonly Fault[] {
  const timeUs = (fault: Fault): number =>
    isAfterReads(fault) ? Number.MAX_SAFE_INTEGER : (fault.atUs ?? fault.when?.afterUs ?? 0);
  return [...faults].sort((x, y) => timeUs(x) - timeUs(y));
}
