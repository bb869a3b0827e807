/** Statistics of a history. */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { FaultWindow } from "../result.ts";

/**
 * Returns the statistics of a history: operations invoked, completed and invoked during faults, and the highest
 * concurrency on one key.
 */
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
 * Returns the largest number of operations outstanding at once on one key. An operation that stays pending forever, as
 * after a crash of its client, counts until that client's next invocation. A client is identified by its process number
 * modulo `processes`.
 */
export function hottestConcurrency(history: readonly HistoryEvent[], processes: number): number {
  const outstanding = new Map<string, number>();
  /** The key of each client's outstanding operation, or undefined if it has none. */
  const open = new Array<string | undefined>(processes);
  let most = 0;
  for (const { process, type, key = "" } of history) {
    const client = process % processes;
    const before = open[client];
    if (before !== undefined) outstanding.set(before, outstanding.get(before)! - 1); // counted when invoked
    open[client] = undefined;
    if (type !== "invoke") continue;
    open[client] = key;
    const now = (outstanding.get(key) ?? 0) + 1;
    outstanding.set(key, now);
    if (now > most) most = now;
  }
  return most;
}
