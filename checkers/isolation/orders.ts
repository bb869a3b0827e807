/**
 * Adds the edges of process order and real-time order to the graph of transactions.
 *
 * In real time, a transaction precedes every transaction that was invoked after it completed. An edge per pair would be
 * quadratic, and even the transitive reduction grows with concurrency. A chain of helper nodes, one for each series of
 * consecutive completions, needs at most three edges per transaction. An `info` or unfinished transaction has no
 * successors in either order.
 */
import type { EdgeList } from "./edges.ts";
import type { TransactionRecords } from "./records.ts";
import { FAIL, OK, ONWARD, PROCESS, REALTIME } from "./types.ts";

/**
 * Adds edges from each committed transaction to those invoked after it completed. Returns true if any pair was ordered.
 */
export function addRealtimeEdges(records: TransactionRecords, edges: EdgeList): boolean {
  const { rowAt } = records;
  let barrier = -1;
  let isOpen = false; // true until an invocation depends on the barrier
  let hasPair = false;
  for (let position = 0; position < rowAt.length; position += 1) {
    const row = rowAt[position]!;
    if (row < 0 || records.status[row] === FAIL) continue;
    if (records.invokedAt[row] === position) {
      if (barrier < 0) continue;
      edges.add(barrier, row, ONWARD);
      isOpen = false;
      hasPair = true;
    } else if (records.status[row] === OK) {
      if (!isOpen) {
        const next = edges.addNode();
        if (barrier >= 0) edges.add(barrier, next, ONWARD);
        barrier = next;
        isOpen = true;
      }
      edges.add(row, barrier, REALTIME);
    }
  }
  return hasPair;
}

/**
 * Adds an edge to each transaction from the previous committed transaction of its process. Returns true if any was
 * added.
 */
export function addProcessEdges(records: TransactionRecords, edges: EdgeList): boolean {
  const latest = new Map<number, number>();
  let hasPair = false;
  for (let row = 0; row < records.count; row += 1) {
    if (records.status[row] === FAIL) continue;
    const process = records.process[row]!;
    if (process < 0) continue; // the process is unknown
    const before = latest.get(process);
    if (before !== undefined) {
      edges.add(before, row, PROCESS);
      hasPair = true;
    }
    if (records.status[row] === OK) latest.set(process, row);
  }
  return hasPair;
}
