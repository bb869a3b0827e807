/**
 * Helpers for the catch-up phase, in which a run continues with its remaining operations because faults kept it below
 * its floor, the minimum number of completed operations.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Floors, PlannedOperation } from "../scenario.ts";

export type Shortfall = { readonly prefix: string; readonly completed: number; readonly floor: number };

/** Returns the minimums in `floors.byPrefix` that the history misses, even if all `expected` operations succeed. */
export function shortfallsOf(
  floors: Floors | undefined,
  history: readonly HistoryEvent[],
  expected: readonly PlannedOperation[] = [],
): Shortfall[] {
  return Object.entries(floors?.byPrefix ?? {}).flatMap(([prefix, floor]) => {
    const done = [...history.filter(({ type }) => type === "ok"), ...expected];
    const completed = done.filter(({ f }) => f.startsWith(prefix)).length;
    return completed < floor ? [{ prefix, completed, floor }] : [];
  });
}

/**
 * Returns the operations of `workload` that no process has invoked, in their planned order. `history` must hold
 * invocations of this workload only: each process takes its operations in order, and tries each once.
 */
export function remainingOperations(
  workload: readonly PlannedOperation[],
  history: readonly HistoryEvent[],
  processes: number,
): PlannedOperation[] {
  const invoked = new Array<number>(processes).fill(0);
  // Take process numbers modulo `processes`: after an `info` outcome, a client continues under a number that is larger
  // by a multiple of it.
  for (const { type, process, arrival } of history)
    if (type === "invoke" && arrival !== "forwarded") invoked[process % processes]! += 1;
  const own = workload.filter(({ process, isShared }) => !isShared && invoked[process % processes]!-- <= 0);
  const sharedInvoked = invoked.reduce((sum, beyondOwn) => sum + Math.max(0, beyondOwn), 0);
  return [...own, ...workload.filter(({ isShared }) => isShared).slice(sharedInvoked)];
}
