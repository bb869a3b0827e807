/** The order of the faults in a generated plan. */
import type { Fault } from "../plan.ts";

/** By time; ties by the order of drawing. */
export function inOrder(faults: readonly Fault[]): readonly Fault[] {
  const timeUs = (fault: Fault): number => fault.atUs ?? fault.when?.afterUs ?? 0;
  return [...faults].sort((x, y) => timeUs(x) - timeUs(y));
}
