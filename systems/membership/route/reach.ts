/**
 * Maintains the set of vertices reachable from one vertex as the graph changes, with little recomputation.
 *
 * Any spanning tree proves which vertices are reachable. It remains valid when an edge outside the tree is removed, or
 * when an added edge leads to no new vertex. Most changes of a well-connected overlay are of these kinds, and the tree
 * is rebuilt only after other changes.
 */
import type { Graph, Tree } from "./graph.ts";

export class Reach {
  readonly #graph: Graph;
  readonly #self: string;
  #tree: Tree | null = null;

  constructor(graph: Graph, self: string) {
    this.#graph = graph;
    this.#self = self;
  }

  /** True if the reachable set may have changed since its spanning tree was last built. */
  get isStale(): boolean {
    return this.#tree === null;
  }

  /** The reachable vertices. Empty if the root is not in the graph. */
  get order(): Int32Array {
    return this.#made()?.order ?? new Int32Array(0);
  }

  has(vertex: number): boolean {
    const tree = this.#made();
    return tree !== null && isReached(tree, vertex);
  }

  /**
   * Call after a node's outgoing edges were replaced in the graph. Discards the spanning tree if reachability may have
   * changed.
   */
  changed(node: string, before: readonly string[], after: readonly string[]): void {
    const tree = this.#tree;
    if (tree === null) return;
    const from = this.#graph.idOf(node)!; // setting its edges added the node
    if (!isReached(tree, from)) return;
    for (const peer of before) {
      const to = this.#graph.idOf(peer)!; // a former neighbour keeps its vertex
      if (tree.parents[to] === from && !after.includes(peer)) this.#tree = null;
    }
    for (const peer of after) if (!isReached(tree, this.#graph.idOf(peer)!)) this.#tree = null; // peer has a vertex
  }

  #made(): Tree | null {
    if (this.#tree !== null) return this.#tree;
    const root = this.#graph.idOf(this.#self);
    if (root !== undefined) this.#tree = this.#graph.tree(root);
    return this.#tree;
  }
}

/** True if the vertex is in the tree. A vertex that was added to the graph after the tree was built is not. */
function isReached({ parents }: Tree, vertex: number): boolean {
  return vertex < parents.length && parents[vertex]! !== -1;
}
