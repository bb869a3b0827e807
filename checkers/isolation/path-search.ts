/**
 * Finds the shortest cycle through a given edge.
 *
 * The search is breadth-first over pairs (node, whether the last edge was an anti-dependency), so that it can forbid
 * two consecutive anti-dependencies. A path's length is its number of transactions; helper nodes do not count. Scratch
 * arrays are stamped with a round number instead of being cleared, so each search costs only what it visits.
 */
import type { Graph } from "./edges.ts";
import { ONWARD, RW, RW_PREDICATE } from "./types.ts";

const ANTI = RW | RW_PREDICATE;

/** One step of a cycle between transactions of the graph. */
export type Hop = { readonly from: number; readonly to: number; readonly label: number };

export type PathQuery = {
  readonly mask: number;
  /**
   * If true, the cycle must not have two consecutive anti-dependencies. Its last and first edges count as consecutive.
   */
  readonly isNonadjacent: boolean;
  /** Maximum number of transactions in the cycle. Longer cycles are not found. */
  readonly hopsMax: number;
};

export class PathSearch {
  readonly #graph: Graph;
  readonly #stamp: Int32Array;
  readonly #parentState: Int32Array;
  readonly #parentEdge: Int32Array;
  #round = 0;
  /** The total number of edges that all searches have examined. */
  steps = 0;

  constructor(graph: Graph) {
    this.#graph = graph;
    this.#stamp = new Int32Array(graph.nodes * 2);
    this.#parentState = new Int32Array(graph.nodes * 2);
    this.#parentEdge = new Int32Array(graph.nodes * 2);
  }

  /**
   * Returns the shortest cycle that starts with this edge out of the transaction `source`, or undefined if none matches
   * the query.
   */
  throughEdge(source: number, edge: number, query: PathQuery): readonly Hop[] | undefined {
    const { targets, labels } = this.#graph;
    this.#round += 1;
    const isAnti = (labels[edge]! & ANTI) !== 0;
    const first = targets[edge]! * 2 + (isAnti ? 1 : 0);
    this.#stamp[first] = this.#round;
    this.#parentState[first] = -1;
    this.#parentEdge[first] = edge;
    const end = this.#search(first, source, isAnti, query);
    return end < 0 ? undefined : this.#hops(source, end);
  }

  /**
   * Searches breadth-first from the state `first`. Returns the state in which it reached `source`, or -1 if it did not.
   */
  #search(first: number, source: number, startsAnti: boolean, query: PathQuery): number {
    let layer = [first];
    for (let hops = 1; layer.length > 0 && hops <= query.hopsMax; hops += 1) {
      const nextLayer: number[] = [];
      // `layer` grows during this loop, because helper nodes add no length and so join the current layer.
      for (let at = 0; at < layer.length; at += 1) {
        const end = this.#expand(layer[at]!, layer, nextLayer, { source, startsAnti, query });
        if (end >= 0) return end;
      }
      layer = nextLayer;
    }
    return -1;
  }

  #expand(
    state: number,
    layer: number[],
    nextLayer: number[],
    goal: { readonly source: number; readonly startsAnti: boolean; readonly query: PathQuery },
  ): number {
    const { starts, targets, labels, transactions } = this.#graph;
    const node = state >> 1;
    const wasAnti = state & 1;
    for (let edge = starts[node]!; edge < starts[node + 1]!; edge += 1) {
      this.steps += 1;
      const label = labels[edge]!;
      if ((label & goal.query.mask) === 0) continue;
      const isAnti = label === ONWARD ? wasAnti : (label & ANTI) !== 0 ? 1 : 0;
      if (goal.query.isNonadjacent && label !== ONWARD && isAnti === 1 && wasAnti === 1) continue;
      const target = targets[edge]!;
      const next = target * 2 + isAnti;
      if (this.#stamp[next] === this.#round) continue;
      this.#stamp[next] = this.#round;
      this.#parentState[next] = state;
      this.#parentEdge[next] = edge;
      if (target === goal.source) {
        if (goal.query.isNonadjacent && goal.startsAnti && isAnti === 1) continue;
        return next;
      }
      if (target < transactions) nextLayer.push(next);
      else layer.push(next);
    }
    return -1;
  }

  #hops(source: number, end: number): readonly Hop[] {
    const { targets, labels, transactions } = this.#graph;
    const edges: number[] = [];
    for (let state = end; state >= 0; state = this.#parentState[state]!) edges.push(this.#parentEdge[state]!);
    edges.reverse();
    const hops: Hop[] = [];
    let from = source;
    let label = 0;
    for (const edge of edges) {
      if (labels[edge] !== ONWARD) label = labels[edge]!;
      const to = targets[edge]!;
      if (to >= transactions) continue;
      hops.push({ from, to, label });
      from = to;
    }
    return hops;
  }
}
