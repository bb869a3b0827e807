/** Statistics of a history. */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { FaultWindow } from "../result.ts";

/** The numbers that floors are stated in. */
export function measure(
  history: readonly HistoryEvent[],
  windows: readonly FaultWindow[],
  processes: number,
): { [name: string]: number } {
  let completed = 0;
  let invoked = 0;
  let inWindow = 0;
  for (const event of history) {
    if (event.type === "invoke") {
      invoked++;
      if (windows.some(({ startUs, endUs }) => event.timeUs >= startUs && event.timeUs < endUs)) inWindow++;
    } else if (event.type === "ok") completed++;
  }
  const hottestKeyConcurrency = hottestConcurrency(history, processes);
  return { completed, invoked, invokedInFaultWindow: inWindow, hottestKeyConcurrency };
}

/**
 * The largest number of operations outstanding at once on one key. What stays pending forever, as when its client host
 * crashed, counts until the next invocation of the same client: its process has a number that is larger by the number
 * of processes.
 */
export function hottestConcurrency(history: readonly HistoryEvent[], processes: number): number {
  const outstanding = new Map<string, number>();
  /** The key of what each client has outstanding. */
  const open = new Array<string | undefined>(processes);
  let most = 0;
  for (const { process, type, key = "" } of history) {
    const client = process % processes;
    const before = open[client];
    if (before !== undefined) outstanding.set(before, outstanding.get(before)! - 1); // it was counted when it was opened
    open[client] = undefined;
    if (type !== "invoke") continue;
    open[client] = key;
    const now = (outstanding.get(key) ?? 0) + 1;
    outstanding.set(key, now);
    if (now > most) most = now;
  }
  return most;
}
