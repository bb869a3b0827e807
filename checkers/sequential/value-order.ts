/**
 * Finds the violations of sequential consistency that need no search, in linear time.
 *
 * A value with a single source (one write, or the initial state) is held by its key for one interval. Every process
 * must see such values in the order of those intervals, with the initial value first, so the orders that processes saw
 * must not form a cycle.
 */
import { show } from "../history.ts";
import { type Access, type Accesses, NONE } from "./accesses.ts";

export type Violation = { readonly sentence: string; readonly accesses: readonly Access[] };

/** An ordering of two values of a key: one process saw `from` (in the access `first`), and then `to` (in `second`). */
type Edge = { readonly from: number; readonly to: number; readonly first: Access; readonly second: Access };

export function findValueViolation({ processes, initial, values, writerCounts }: Accesses): Violation | undefined {
  const edges: Edge[] = [];
  for (const accesses of processes) {
    const lastSeen = new Map<number, { readonly value: number; readonly access: Access }>();
    const firstNeeded = new Map<number, Access>();
    for (const access of accesses) {
      for (const value of [access.needs, access.writes]) {
        if (value === NONE) continue;
        const isInitial = value === initial[access.key];
        const sources = writerCounts[value]! + Number(isInitial);
        if (sources === 0) return { sentence: `no operation wrote ${show(values[value])}`, accesses: [access] };
        if (sources > 1) continue;
        const early = firstNeeded.get(value);
        if (value === access.writes && early !== undefined)
          return { sentence: `a process saw ${show(values[value])} before it wrote it`, accesses: [early, access] };
        if (early === undefined) firstNeeded.set(value, access);
        const last = lastSeen.get(access.key);
        lastSeen.set(access.key, { value, access });
        if (last === undefined || last.value === value) continue;
        if (isInitial) {
          const sentence = `a process saw the initial value ${show(values[value])} after ${show(values[last.value])}`;
          return { sentence, accesses: [last.access, access] };
        }
        edges.push({ from: last.value, to: value, first: last.access, second: access });
      }
    }
  }
  const cycle = findCycle(edges, values.length);
  if (cycle === undefined) return undefined;
  const order = [...cycle, cycle[0]!].map(({ from }) => values[from]!);
  return {
    sentence: `the processes saw values, each written only once, in contradictory orders: ${show(order)}`,
    accesses: [...new Set(cycle.flatMap(({ first, second }) => [first, second]))],
  };
}

/** Returns a cycle of the edges, the shortest through some value, or undefined if they are acyclic. */
function findCycle(edges: readonly Edge[], valueCount: number): Edge[] | undefined {
  const outgoing = Array.from({ length: valueCount }, (): Edge[] => []);
  const degrees = new Int32Array(valueCount);
  for (const edge of edges) {
    outgoing[edge.from]!.push(edge);
    degrees[edge.to]! += 1;
  }
  const sorted = [...degrees.keys()].filter((value) => degrees[value] === 0);
  for (const value of sorted) for (const { to } of outgoing[value]!) if (--degrees[to]! === 0) sorted.push(to);
  if (sorted.length === valueCount) return undefined;
  // Every value that the topological sort left over has a leftover predecessor, so walking backwards reaches a cycle.
  const predecessors = new Map(edges.filter(({ from }) => degrees[from]! > 0).map(({ from, to }) => [to, from]));
  const walked = new Set<number>();
  let start = degrees.findIndex((degree) => degree > 0);
  for (; !walked.has(start); start = predecessors.get(start)!) walked.add(start);
  const reachedBy = new Map<number, Edge>();
  const queue = [start];
  for (let i = 0; !reachedBy.has(start); i += 1) {
    for (const edge of outgoing[queue[i]!]!) {
      if (reachedBy.has(edge.to)) continue;
      reachedBy.set(edge.to, edge);
      queue.push(edge.to);
    }
  }
  const cycle = [reachedBy.get(start)!];
  while (cycle.at(-1)!.from !== start) cycle.push(reachedBy.get(cycle.at(-1)!.from)!);
  return cycle.reverse();
}
