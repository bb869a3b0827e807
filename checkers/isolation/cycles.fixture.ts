/** Graphs of transactions from plain edges. */
import { findCycles } from "./cycles.ts";
import { EdgeList, type Graph } from "./edges.ts";

export type Edge = readonly [from: number, to: number, label: number];

export function graphOf(nodes: number, edges: readonly Edge[]): Graph {
  const list = new EdgeList(nodes);
  for (const [from, to, label] of edges) list.add(from, to, label);
  return list.pack();
}

export function typesOf(nodes: number, edges: readonly Edge[]): string[] {
  return findCycles(graphOf(nodes, edges), { stepsMax: 1_000_000 }).cycles.map(({ type }) => type);
}
