/**
 * The routing layer: trees, distances and reachability, computed on demand from the records of global membership.
 *
 * Trees are cached by root until an edge changes, so a refresh of an unchanged record keeps them. The same records give
 * the same trees at every node. Listeners learn of changes of the reachable set at a limited rate, but queries always
 * reflect the current records.
 */
import type { Host } from "../../../sim/host.ts";
import { Listeners } from "../listeners.ts";
import { equalViews } from "../gm/record.ts";
import type { Branch, GlobalMembership, ReachChange, RecordChange, Routes } from "../membership.ts";
import type { ReachRecord } from "../../../checkers/membership/record.ts";
import { Throttle } from "../throttle.ts";
import { makeBranch } from "./branch.ts";
import { Graph, type Tree } from "./graph.ts";
import type { RouteOptions } from "./options.ts";
import { Reach } from "./reach.ts";

export function startRoutes(host: Host, gm: GlobalMembership, options: RouteOptions): Routes {
  return new RouteTable(host, gm, options);
}

type RootedTree = { readonly tree: Tree; branch: Branch | null };

class RouteTable implements Routes {
  readonly #host: Host;
  readonly #gm: GlobalMembership;
  readonly #options: RouteOptions;
  readonly #listeners: Listeners<ReachChange>;
  readonly #throttle: Throttle;
  #graph: Graph = new Graph();
  #reach: Reach;
  /** The cached shortest-path trees of the current graph, by root. */
  readonly #trees: Map<string, RootedTree> = new Map();
  /**
   * The reachable set last reported to listeners, as a 1 for each reachable vertex of #graph. `#advertise` extends the
   * array as the graph grows.
   */
  #advertised: Uint8Array = new Uint8Array(0);
  #advertisedCount = 0;
  #isTimed = false;

  constructor(host: Host, gm: GlobalMembership, options: RouteOptions) {
    this.#host = host;
    this.#listeners = new Listeners(host);
    this.#gm = gm;
    this.#options = options;
    const { advertiseBurst: burst, advertiseUs: everyUs } = options;
    this.#throttle = new Throttle({ burst, everyUs }, host.clock.monotonicUs());
    for (const { node, activeView } of gm.records()) this.#graph.setNeighbours(node, activeView);
    this.#reach = new Reach(this.#graph, gm.self);
    gm.onChange((change) => this.#take(change));
    this.#advertiseSoon();
  }

  get self(): string {
    return this.#gm.self;
  }

  reachable(node: string): boolean {
    const vertex = this.#graph.idOf(node);
    return vertex !== undefined && this.#reach.has(vertex);
  }

  reachableNodes(): readonly string[] {
    return this.#names(this.#reach.order).sort(compareNames);
  }

  unreachableNodes(): readonly string[] {
    return this.#gm
      .records()
      .map(({ node }) => node)
      .filter((node) => !this.reachable(node));
  }

  pathTo(node: string, root: string = this.self): readonly string[] | null {
    const found = this.#find(node, root);
    if (found === null) return null;
    const { tree } = found;
    const path: string[] = [];
    for (let vertex = found.vertex; ; vertex = tree.parents[vertex]!) {
      path.push(this.#graph.nameOf(vertex));
      if (vertex === tree.root) return path.reverse();
    }
  }

  distance(node: string, root: string = this.self): number | null {
    const found = this.#find(node, root);
    return found === null ? null : found.tree.distances[found.vertex]!;
  }

  children(node: string, root: string = this.self): readonly string[] {
    const found = this.#find(node, root);
    if (found === null) return [];
    const { parents, order } = found.tree;
    return this.#names(order.filter((vertex) => parents[vertex] === found.vertex && vertex !== found.vertex));
  }

  tree(root: string = this.self): Branch | null {
    const rooted = this.#rooted(root);
    if (rooted === null) return null;
    rooted.branch ??= this.#branchOf(rooted.tree);
    return rooted.branch;
  }

  onReach(listener: (change: ReachChange) => void): void {
    this.#listeners.add(listener);
  }

  advertisedNodes(): readonly string[] {
    const names: string[] = [];
    this.#advertised.forEach((isReachable, vertex) => {
      if (isReachable === 1) names.push(this.#graph.nameOf(vertex));
    });
    return names.sort(compareNames);
  }

  #names(vertices: Int32Array): string[] {
    const names: string[] = [];
    for (let i = 0; i < vertices.length; i++) names.push(this.#graph.nameOf(vertices[i]!));
    return names;
  }

  #find(node: string, root: string): { readonly tree: Tree; readonly vertex: number } | null {
    const rooted = this.#rooted(root);
    const vertex = this.#graph.idOf(node);
    if (rooted === null || vertex === undefined || rooted.tree.distances[vertex]! < 0) return null;
    return { tree: rooted.tree, vertex };
  }

  #rooted(root: string): RootedTree | null {
    const kept = this.#trees.get(root);
    if (kept !== undefined) return kept;
    const vertex = this.#graph.idOf(root);
    if (vertex === undefined) return null;
    if (this.#trees.size >= this.#options.treesMax) this.#trees.delete(this.#trees.keys().next().value!); // not empty
    const rooted: RootedTree = { tree: this.#graph.tree(vertex), branch: null };
    this.#trees.set(root, rooted);
    return rooted;
  }

  /**
   * Converts a tree into nested branches, from the leaves up: in reverse breadth-first order, every vertex comes after
   * its children.
   */
  #branchOf({ order, parents, root }: Tree): Branch {
    const children: Branch[][] = [];
    const childrenOf = (vertex: number): Branch[] => (children[vertex] ??= []);
    for (let i = order.length - 1; i > 0; i--) {
      const vertex = order[i]!;
      childrenOf(parents[vertex]!).push(makeBranch(this.#graph.nameOf(vertex), childrenOf(vertex).reverse()));
    }
    return makeBranch(this.#graph.nameOf(root), childrenOf(root).reverse());
  }

  #take({ before, after }: RecordChange): void {
    const { node } = after ?? before!; // a change has `before` or `after`
    const oldView = before?.activeView ?? [];
    const view = after?.activeView ?? [];
    if (before !== null && after !== null && equalViews(oldView, view)) return;
    this.#graph.setNeighbours(node, view);
    this.#trees.clear();
    this.#reach.changed(node, oldView, view);
    if (this.#reach.isStale || this.#hasStrays) this.#advertiseSoon();
  }

  get #hasStrays(): boolean {
    return this.#graph.size > 2 * this.#gm.size + this.#options.straysMax;
  }

  /**
   * Rebuilds the graph without the nodes that no record mentions any more. Listeners must already have been notified of
   * the current reachable set.
   */
  #forgetStrays(): void {
    const reached = this.reachableNodes();
    this.#graph = new Graph();
    for (const { node, activeView } of this.#gm.records()) this.#graph.setNeighbours(node, activeView);
    this.#reach = new Reach(this.#graph, this.self);
    this.#trees.clear();
    this.#advertised = new Uint8Array(this.#graph.size);
    for (const name of reached) this.#advertised[this.#graph.idOf(name)!] = 1; // some record names every reachable node
  }

  #advertiseSoon(): void {
    if (this.#isTimed) return;
    this.#isTimed = true;
    const delayUs = this.#throttle.take(this.#host.clock.monotonicUs());
    this.#host.timers.after(
      delayUs,
      () => {
        this.#isTimed = false;
        this.#advertise();
        // Prune the nodes that no record mentions, unless a listener has just changed the graph. That change must be
        // reported to the listeners first.
        if (this.#hasStrays && !this.#isTimed) this.#forgetStrays();
      },
      { sync: true },
    );
  }

  #advertise(): void {
    const { order } = this.#reach;
    if (this.#advertised.length < this.#graph.size) {
      const longer = new Uint8Array(2 * this.#graph.size);
      longer.set(this.#advertised);
      this.#advertised = longer;
    }
    if (order.length === this.#advertisedCount && order.every((vertex) => this.#advertised[vertex] === 1)) return;
    const { added, removed } = this.#difference(order);
    this.#host.observe(
      "membership.reach",
      (): ReachRecord => ({
        host: this.self,
        incarnation: this.#host.boot.incarnation,
        reachable: this.reachableNodes(),
      }),
    );
    this.#listeners.notify({ added, removed });
  }

  /**
   * Returns the difference between the last reported reachable set and the current one, and records the current set as
   * reported.
   */
  #difference(order: Int32Array): ReachChange {
    const now = new Uint8Array(this.#advertised.length);
    for (const vertex of order) now[vertex] = 1;
    const added: string[] = [];
    const removed: string[] = [];
    for (let vertex = 0; vertex < this.#graph.size; vertex++) {
      if (now[vertex] === this.#advertised[vertex]) continue;
      (now[vertex] === 1 ? added : removed).push(this.#graph.nameOf(vertex));
    }
    this.#advertised = now;
    this.#advertisedCount = order.length;
    return { added: added.sort(compareNames), removed: removed.sort(compareNames) };
  }
}

function compareNames(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
