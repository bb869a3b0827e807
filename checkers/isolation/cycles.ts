/**
 * Finds the types of cycle anomaly in one strongly connected component, and a short cycle of each type.
 *
 * Existence is decided for each type, the most severe first, by computing strongly connected components:
 * - G0 and G1c use the graph restricted to dependency edges.
 * - G-single and G-nonadjacent use a product graph with the nodes (transaction, whether the last edge was an
 *   anti-dependency), in which no path has two consecutive anti-dependencies.
 * - G2 uses the graph with all edges.
 *
 * Only then is a cycle searched for, through an edge that is known to lie on one. Each step takes linear time, except
 * for distinguishing G-single from G-nonadjacent (single-search.ts), which has a budget.
 *
 * The -process and -realtime variants may also use process and real-time edges. A variant is searched for only if it
 * would rule out a model that the cycles already found in the component do not.
 */
import { type Components, findComponents } from "./components.ts";
import type { Graph } from "./edges.ts";
import { impliedAnomalies, impossibleModels } from "./lattice.ts";
import { type Hop, PathSearch } from "./path-search.ts";
import { type Candidate, findClosing } from "./single-search.ts";
import { ONWARD, PROCESS, REALTIME, RW, RW_PREDICATE, WR, WW } from "./types.ts";

export type FoundCycle = { readonly type: string; readonly hops: readonly Hop[] };

export type ComponentReport = {
  readonly cycles: readonly FoundCycle[];
  /**
   * Anomalies named "<model>-cycle-exists": a cycle that violates the model is proven to exist, but the search found no
   * example.
   */
  readonly existence: readonly string[];
  /** False if a search exhausted its budget. Anomaly types that were not reported may then be present. */
  readonly isComplete: boolean;
};

export type CycleLimits = {
  /**
   * Maximum number of edges that one search examines to distinguish G-single from G-nonadjacent cycles in a component.
   */
  readonly stepsMax: number;
};

const ANTI = RW | RW_PREDICATE;
/**
 * The number of candidate edges that are tried for a short cycle of one type, before the step limit may end the search.
 */
const TRIES_MIN = 24;
/**
 * Maximum number of edges examined in search of a shorter cycle of one type, once TRIES_MIN candidates have been tried.
 */
const SHORTEN_STEPS_MAX = 4_000_000;

const VARIANTS: readonly (readonly [suffix: string, order: number, existence: string])[] = [
  ["", 0, "snapshot-isolation-cycle-exists"],
  ["-process", PROCESS, "strong-session-snapshot-isolation-cycle-exists"],
  ["-realtime", PROCESS | REALTIME, "strong-snapshot-isolation-cycle-exists"],
];

export function findCycles(graph: Graph, limits: CycleLimits): ComponentReport {
  const search = new ComponentSearch(graph, limits);
  const present = labelsPresent(graph);
  for (const [suffix, order, existence] of VARIANTS) {
    // A -process or -realtime variant can add a cycle only if the graph has an edge of that kind, so skip it otherwise.
    const own = suffix === "-realtime" ? REALTIME : order;
    if (own !== 0 && (present & own) === 0) continue;
    search.findVariant(suffix, order, existence, present);
  }
  return search.report();
}

function labelsPresent(graph: Graph): number {
  let present = 0;
  for (const label of graph.labels) present |= label;
  return present;
}

class ComponentSearch {
  readonly #graph: Graph;
  readonly #limits: CycleLimits;
  readonly #paths: PathSearch;
  readonly #cycles: FoundCycle[] = [];
  readonly #existence: string[] = [];
  #isComplete = true;

  constructor(graph: Graph, limits: CycleLimits) {
    this.#graph = graph;
    this.#limits = limits;
    this.#paths = new PathSearch(graph);
  }

  report(): ComponentReport {
    return { cycles: this.#cycles, existence: this.#existence, isComplete: this.#isComplete };
  }

  findVariant(suffix: string, order: number, existence: string, present: number): void {
    const dependencies = WW | WR | order | ONWARD;
    if (this.#isWanted(`G0${suffix}`)) this.#findThrough(WW, WW | order | ONWARD);
    if (this.#isWanted(`G1c${suffix}`)) this.#findThrough(WR, dependencies);
    this.#findSnapshotAnomalies(suffix, RW, dependencies, existence);
    if (this.#isWanted(`G2-item${suffix}`)) this.#findThrough(RW, dependencies | RW);
    if ((present & RW_PREDICATE) === 0) return;
    this.#findSnapshotAnomalies(suffix, ANTI, dependencies, existence);
    if (this.#isWanted(`G2${suffix}`)) this.#findThrough(RW_PREDICATE, dependencies | ANTI);
  }

  /**
   * True if this anomaly type is worth searching for. False if a cycle already found implies it, or if it is a -process
   * or -realtime variant that would rule out no further model.
   */
  #isWanted(type: string): boolean {
    const types = this.#cycles.map((cycle) => cycle.type);
    if (impliedAnomalies(types).has(type)) return false;
    if (!type.endsWith("-process") && !type.endsWith("-realtime")) return true;
    const ruledOut = impossibleModels([...types, ...this.#existence]);
    return [...impossibleModels([type])].some((model) => !ruledOut.has(model));
  }

  /**
   * Records a short cycle, if there is one, that uses only labels in `mask` and has an edge with a label in `wanted`.
   */
  #findThrough(wanted: number, mask: number): void {
    const components = findComponents(this.#graph, mask);
    const candidates = edgesInside(this.#graph, components, wanted);
    this.#addShortest(candidates, mask, false);
  }

  #findSnapshotAnomalies(suffix: string, anti: number, dependencies: number, existence: string): void {
    const item = anti === RW ? "-item" : "";
    const isSingleWanted = this.#isWanted(`G-single${item}${suffix}`);
    if (!isSingleWanted && !this.#isWanted(`G-nonadjacent${item}${suffix}`)) return;
    const candidates = this.#nonadjacentEdges(dependencies, anti);
    if (candidates.length === 0) return;
    const found = this.#cycles.length;
    const single = findClosing(this.#graph, findComponents(this.#graph, dependencies), dependencies, candidates, {
      stepsMax: this.#limits.stepsMax,
      wanted: TRIES_MIN,
    });
    // Among equally short cycles, the search reports the one with the earliest reading transaction. Later transactions
    // often only repeat the same wrong read.
    const closing = single.closing.toSorted((left, right) => left.source - right.source);
    if (isSingleWanted) this.#addShortest(closing, dependencies, true);
    if (!single.isComplete) this.#isComplete = false;
    if (this.#cycles.length > found) return; // G-single implies G-nonadjacent
    if (single.closing.length > 0) return;
    this.#addShortest(candidates, dependencies | anti, true);
    if (this.#cycles.length === found && this.#isWanted(existence)) this.#existence.push(existence);
  }

  /**
   * Returns the anti-dependency edges that lie on a closed walk without two consecutive anti-dependencies. Such edges
   * lie within a strongly connected component of the product graph.
   */
  #nonadjacentEdges(dependencies: number, anti: number): readonly Candidate[] {
    const product = productGraph(this.#graph, dependencies, anti);
    const components = findComponents(product, 0xff);
    const candidates: Candidate[] = [];
    const { starts, targets, labels, transactions } = this.#graph;
    for (let source = 0; source < transactions; source += 1) {
      for (let edge = starts[source]!; edge < starts[source + 1]!; edge += 1) {
        if ((labels[edge]! & anti) === 0) continue;
        if (components.of[source * 2] === components.of[targets[edge]! * 2 + 1]) candidates.push({ source, edge });
      }
    }
    return candidates;
  }

  /**
   * Records the shortest cycle found through one of the candidate edges, unless a cycle of the same type is already
   * recorded.
   */
  #addShortest(candidates: readonly Candidate[], mask: number, isNonadjacent: boolean): void {
    let best: readonly Hop[] | undefined;
    const stepsBefore = this.#paths.steps;
    for (let i = 0; i < candidates.length; i += 1) {
      const { source, edge } = candidates[i]!;
      const hopsMax = best === undefined ? Number.POSITIVE_INFINITY : best.length - 1;
      const hops = this.#paths.throughEdge(source, edge, { mask, isNonadjacent, hopsMax });
      if (hops !== undefined && isSimple(hops)) best = hops;
      if (best?.length === 2) break;
      if (i >= TRIES_MIN && this.#paths.steps - stepsBefore > SHORTEN_STEPS_MAX) break;
    }
    if (best === undefined) return;
    const type = classify(best);
    if (!this.#cycles.some((cycle) => cycle.type === type)) this.#cycles.push({ type, hops: best });
  }
}

/**
 * Returns the edges with a label in `wanted` that start at a transaction and stay within its strongly connected
 * component.
 */
function edgesInside(graph: Graph, components: Components, wanted: number): readonly Candidate[] {
  const candidates: Candidate[] = [];
  for (let source = 0; source < graph.transactions; source += 1) {
    for (let edge = graph.starts[source]!; edge < graph.starts[source + 1]!; edge += 1) {
      if ((graph.labels[edge]! & wanted) === 0) continue;
      if (components.of[source] === components.of[graph.targets[edge]!]) candidates.push({ source, edge });
    }
  }
  return candidates;
}

/**
 * Builds a graph in which no path has two consecutive anti-dependencies. Each node n becomes node 2n + 1 when reached
 * by an anti-dependency, and node 2n otherwise.
 */
function productGraph(graph: Graph, dependencies: number, anti: number): Graph {
  const starts = new Int32Array(graph.nodes * 2 + 1);
  const targets = new Int32Array(graph.targets.length * 2);
  const labels = new Uint8Array(graph.targets.length * 2).fill(1);
  let count = 0;
  for (let state = 0; state < graph.nodes * 2; state += 1) {
    const node = state >> 1;
    for (let edge = graph.starts[node]!; edge < graph.starts[node + 1]!; edge += 1) {
      const label = graph.labels[edge]!;
      const isAnti = (label & anti) !== 0;
      if (!isAnti && (label & dependencies) === 0) continue;
      if (isAnti && (state & 1) === 1) continue;
      targets[count] = graph.targets[edge]! * 2 + (label === ONWARD ? state & 1 : isAnti ? 1 : 0);
      count += 1;
    }
    starts[state + 1] = count;
  }
  return { nodes: graph.nodes * 2, transactions: graph.nodes * 2, starts, targets, labels };
}

function isSimple(hops: readonly Hop[]): boolean {
  return new Set(hops.map((hop) => hop.from)).size === hops.length;
}

/** Returns the anomaly type of a cycle (Adya 1999, with Elle's names for the types between G-single and G2). */
export function classify(hops: readonly Hop[]): string {
  const antis = hops.filter((hop) => (hop.label & ANTI) !== 0);
  const hasAdjacent = hops.some(
    (hop, i) => (hop.label & ANTI) !== 0 && (hops[(i + 1) % hops.length]!.label & ANTI) !== 0 && hops.length > 1,
  );
  const item = antis.some((hop) => hop.label === RW_PREDICATE) ? "" : "-item";
  const labels = hops.reduce((all, hop) => all | hop.label, 0);
  const suffix = (labels & REALTIME) !== 0 ? "-realtime" : (labels & PROCESS) !== 0 ? "-process" : "";
  if (antis.length === 0) return `${(labels & WR) !== 0 ? "G1c" : "G0"}${suffix}`;
  if (antis.length === 1) return `G-single${item}${suffix}`;
  return `${hasAdjacent ? "G2" : "G-nonadjacent"}${item}${suffix}`;
}
