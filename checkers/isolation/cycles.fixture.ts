/** Graphs of transactions from plain edges, and what must hold however large they are. */
import { expect, it } from "vitest";
import { findCycles } from "./cycles.ts";
import { EdgeList, type Graph } from "./edges.ts";
import { RW, WW } from "./types.ts";

export type Edge = readonly [from: number, to: number, label: number];

export function graphOf(nodes: number, edges: readonly Edge[]): Graph {
  const list = new EdgeList(nodes);
  for (const [from, to, label] of edges) list.add(from, to, label);
  return list.pack();
}

export function typesOf(nodes: number, edges: readonly Edge[]): string[] {
  return findCycles(graphOf(nodes, edges), { stepsMax: 1_000_000 }).cycles.map(({ type }) => type);
}

export function testLargeComponents(size: number): void {
  it(`a ring of ${size} anti-dependencies is G2-item, and one among dependencies makes it G-single`, () => {
    const ring: Edge[] = [];
    for (let i = 0; i < size; i += 1) ring.push([i, (i + 1) % size, RW]);
    expect(typesOf(size, ring)).toEqual(["G2-item"]);
    const single = ring.map(([from, to], i): Edge => [from, to, i === 7 ? RW : WW]);
    expect(typesOf(size, single)).toEqual(["G-single-item"]);
  });

  it(`one G-single in a sea of G2-item is found among ${size} transactions`, () => {
    const edges: Edge[] = [];
    for (let i = 0; i + 1 < size; i += 1) edges.push([i, i + 1, WW]);
    // Anti-dependencies that lead forward close nothing; pairs of them at each end lead back by two steps in a row.
    for (let i = 0; i + 3 < size; i += 3) edges.push([i + 1, i + 2, RW]);
    for (let i = size; i < size + 1000; i += 1) edges.push([i - size + size / 2, i, RW], [i, i - size + 10, RW]);
    expect(typesOf(size + 1000, edges)).toEqual(["G2-item"]);
    expect(typesOf(size + 1000, [...edges, [size - 1, 0, RW]])).toEqual(["G-single-item"]);
  });
}
