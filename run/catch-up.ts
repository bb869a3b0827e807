/** The catch-up phase: which planned operations a run continues with when faults have kept it below its floor. */
import type { HistoryEvent } from "../checkers/history.ts";
import type { PlannedOperation } from "./scenario.ts";

/**
 * The operations of `workload` that no process has invoked, in their planned order. `history` must hold invocations
 * of this workload only: each process takes its operations in order, and tries each once.
 */
export function remainingOperations(
  workload: readonly PlannedOperation[],
  history: readonly HistoryEvent[],
  processes: number,
): PlannedOperation[] {
  const invoked = new Array<number>(processes).fill(0);
  // After an `info`, a process continues under a number that is larger by the number of processes.
  for (const { type, process } of history) if (type === "invoke") invoked[process % processes]! += 1;
  return workload.filter(({ process }) => invoked[process % processes]!-- <= 0);
}
