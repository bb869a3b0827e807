/**
 * The directed graph of neighbours, as the membership records list them, and its breadth-first trees.
 *
 * As in lashup, an edge leads from a node to each member of its active view, and a path needs edges in only one
 * direction. A dead node becomes unreachable when its last neighbour drops it, although its own last record still lists
 * them all. Vertices are small integers and edges are stored in a typed array, so that a thousand simulated nodes can
 * each keep a graph of a thousand.
 */

export type Tree = {
  readonly root: number;
  /** The reachable vertices in breadth-first order: by distance, then by parent, then by name. */
  readonly order: Int32Array;
  /**
   * Each vertex's predecessor on its path from the root. The root is its own parent, and an unreachable vertex has -1.
   */
  readonly parents: Int32Array;
  /** Each vertex's number of hops from the root, or -1 if it is unreachable. */
  readonly distances: Int32Array;
};

const DEGREE_FIRST = 2;
const VERTICES_FIRST = 4;

export class Graph {
  readonly #ids: Map<string, number> = new Map();
  readonly #names: string[] = [];
  // The adjacency lists. Invariant: the #degrees[v] neighbours of vertex v start at index v * #stride, in the order in
  // which they were given.
  #edges: Int32Array = new Int32Array(VERTICES_FIRST * DEGREE_FIRST);
  #degrees: Int32Array = new Int32Array(VERTICES_FIRST);
  #stride: number = DEGREE_FIRST;

  /** The number of vertices, including nodes that appear only as another node's neighbour. */
  get size(): number {
    return this.#names.length;
  }

  nameOf(vertex: number): string {
    return this.#names[vertex]!;
  }

  idOf(name: string): number | undefined {
    return this.#ids.get(name);
  }

  /** Replaces a node's outgoing edges. `neighbours` must be sorted, because their order determines the trees. */
  setNeighbours(node: string, neighbours: readonly string[]): void {
    const vertex = this.#vertex(node);
    for (const neighbour of neighbours) this.#vertex(neighbour);
    if (neighbours.length > this.#stride) this.#resize(this.#degrees.length, neighbours.length);
    this.#degrees[vertex] = neighbours.length;
    neighbours.forEach((neighbour, i) => {
      this.#edges[vertex * this.#stride + i] = this.#ids.get(neighbour)!; // the vertex was created above
    });
  }

  /** Returns the breadth-first tree of shortest paths from `root`. Ties are broken by the order of names. */
  tree(root: number): Tree {
    const count = this.#names.length;
    const parents = new Int32Array(count).fill(-1);
    const distances = new Int32Array(count).fill(-1);
    const order = new Int32Array(count);
    order[0] = root;
    parents[root] = root;
    distances[root] = 0;
    let reached = 1;
    for (let next = 0; next < reached; next++) {
      const vertex = order[next]!;
      const start = vertex * this.#stride;
      const end = start + this.#degrees[vertex]!;
      for (let edge = start; edge < end; edge++) {
        const neighbour = this.#edges[edge]!;
        if (parents[neighbour] !== -1) continue;
        parents[neighbour] = vertex;
        distances[neighbour] = distances[vertex]! + 1;
        order[reached++] = neighbour;
      }
    }
    return { root, order: order.slice(0, reached), parents, distances };
  }

  #vertex(name: string): number {
    const known = this.#ids.get(name);
    if (known !== undefined) return known;
    const vertex = this.#names.length;
    if (vertex >= this.#degrees.length) this.#resize(vertex * 2, this.#stride);
    this.#ids.set(name, vertex);
    this.#names.push(name);
    return vertex;
  }

  #resize(vertices: number, stride: number): void {
    const edges = new Int32Array(vertices * stride);
    for (let vertex = 0; vertex < this.#names.length; vertex++) {
      const start = vertex * this.#stride;
      edges.set(this.#edges.subarray(start, start + this.#degrees[vertex]!), vertex * stride);
    }
    const degrees = new Int32Array(vertices);
    degrees.set(this.#degrees.subarray(0, this.#names.length));
    this.#edges = edges;
    this.#degrees = degrees;
    this.#stride = stride;
  }
}
