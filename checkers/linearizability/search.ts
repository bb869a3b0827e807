/**
 * Searches for a linearization under any model, with Wing and Gong's algorithm and Lowe's cache, on frontiers (see
 * problem.ts).
 *
 * Sources: Wing and Gong, "Testing and verifying concurrent objects" (1993); Lowe, "Testing for linearizability"
 * (2017). By Lowe's just-in-time rule, operations are linearized only when a return requires it, in a burst that ends
 * with the returning operation. In addition:
 * - Pure operations are linearized as soon as they are legal, without branching.
 * - Among interchangeable open operations, the one that returns first is linearized first, and pending ones last.
 * - A blind write absorbs the other open blind writes, which then need no step of their own. An absorbed write stays
 *   available until its return, where the search tries both dropping it and applying it.
 * - Dominated configurations are pruned (nodes.ts).
 *
 * The search starts depth-first, which quickly finds a linearization of most valid histories. It then goes frontier by
 * frontier, where dominance prunes most, and a point without open operations costs one configuration per state. Both
 * phases share one table, so no work is lost. The first return that no configuration gets past does not depend on the
 * search order, and neither does the verdict.
 */
import { BudgetSpent, type Meter } from "../budget.ts";
import type { Model } from "./model.ts";
import { JUST_WROTE, NodeTable } from "./nodes.ts";
import { BLIND, Frontiers, type Problem, PURE } from "./problem.ts";
import { ILLEGAL, StateTable } from "./states.ts";

export type SearchResult<S> = {
  readonly kind: "found" | "impossible" | "spent";
  readonly nodes: NodeTable;
  readonly states: StateTable<S>;
  readonly frontiers: Frontiers;
  /** The node that got past the last return, or -1 if no linearization was found. */
  readonly goal: number;
  /** The highest number of returns that any partial linearization got past. */
  readonly furthest: number;
  readonly widest: number;
  /** The reason why the budget ran out, or an empty string if it did not. */
  readonly reason: string;
};

/** Expanding a node costs one budget step, plus one for every 64 (2^6) open operations. */
const LONG_STEP_SHIFT = 6;

/** The depth-first phase may expand this many nodes per operation of the history. */
const DEPTH_FIRST_FACTOR = 4;

export function searchLinearization<S>(problem: Problem, model: Model<S>, meter: Meter): SearchResult<S> {
  const states = new StateTable(model, problem.classes, meter);
  const nodes = new NodeTable(problem.words, meter);
  const frontiers = new Frontiers(problem, meter);
  const search = new Search(problem, states, nodes, frontiers, meter);
  let kind: SearchResult<S>["kind"];
  let reason = "";
  try {
    kind = search.run() ? "found" : "impossible";
  } catch (error) {
    if (!(error instanceof BudgetSpent)) throw error;
    kind = "spent";
    reason = error.message;
  }
  return {
    kind,
    nodes,
    states,
    frontiers,
    goal: search.goal,
    furthest: search.furthest,
    widest: search.widest,
    reason,
  };
}

class Search<S> {
  readonly #problem: Problem;
  readonly #states: StateTable<S>;
  readonly #nodes: NodeTable;
  readonly #frontiers: Frontiers;
  readonly #meter: Meter;
  readonly #bits: Int32Array;
  /** A scratch copy of the bit sets of the node that is being expanded. */
  readonly #base: Int32Array;
  /** Scratch bit sets for the branch that applies an absorbed write at its return instead of dropping it. */
  readonly #commit: Int32Array;
  /**
   * For each class of interchangeable operations, the number of the last expansion that tried it, so that an expansion
   * tries it only once.
   */
  readonly #triedIn: Int32Array;
  #expansions = 0;
  /** Newly created nodes that have yet to be expanded. */
  #fresh: number[] = [];
  goal = -1;
  furthest = 0;
  widest = 0;

  constructor(problem: Problem, states: StateTable<S>, nodes: NodeTable, frontiers: Frontiers, meter: Meter) {
    this.#problem = problem;
    this.#states = states;
    this.#nodes = nodes;
    this.#frontiers = frontiers;
    this.#meter = meter;
    this.#bits = new Int32Array(2 * problem.words);
    this.#base = new Int32Array(2 * problem.words);
    this.#commit = new Int32Array(2 * problem.words);
    this.#triedIn = new Int32Array(problem.classes.length).fill(-1);
  }

  run(): boolean {
    this.#open(0, 0);
    this.#settle(0, 0, 0, -1, -1);
    const stack = this.#fresh;
    const depthFirstMax = this.#problem.operations.length * DEPTH_FIRST_FACTOR;
    while (this.goal < 0 && stack.length > 0 && this.#expansions < depthFirstMax) this.#expand(stack.pop()!);
    if (this.goal >= 0 || stack.length === 0) return this.goal >= 0;
    return this.#sweep(stack);
  }

  /**
   * Continues the search breadth-first, one frontier at a time, expanding nodes in order of creation. Returns true if
   * it finds a linearization.
   */
  #sweep(pending: readonly number[]): boolean {
    const heads = new Int32Array(this.#problem.returns + 1).fill(-1);
    const tails = new Int32Array(this.#problem.returns + 1).fill(-1);
    const enqueue = (node: number): void => {
      const at = this.#nodes.frontierOf(node);
      if (tails[at]! < 0) heads[at] = node;
      else this.#nodes.setNextInQueue(tails[at]!, node);
      tails[at] = node;
    };
    for (const node of pending) enqueue(node);
    this.#fresh = [];
    for (let at = 0; at < this.#problem.returns; at += 1) {
      let width = 0;
      for (let node = heads[at]!; node >= 0; node = this.#nodes.nextInQueue(node)) {
        if (this.#nodes.isDone(node)) continue;
        width += 1;
        this.#expand(node);
        if (this.goal >= 0) return true;
        for (const made of this.#fresh) enqueue(made);
        this.#fresh.length = 0;
      }
      if (width > this.widest) this.widest = width;
    }
    return false;
  }

  #expand(node: number): void {
    const nodes = this.#nodes;
    if (nodes.isDone(node)) return;
    nodes.markExpanded(node);
    this.#expansions += 1;
    const { classOf, kindOf, slotOf, words } = this.#problem;
    const at = nodes.frontierOf(node);
    const state = nodes.stateOf(node);
    const hasJustWritten = nodes.hasJustWritten(node);
    const { candidates } = this.#frontiers.at(at);
    // Charge more if many operations are open, as with crashed clients or in a shrunk history.
    this.#meter.spend(1 + (candidates.length >>> LONG_STEP_SHIFT));
    nodes.readBits(node, this.#base);
    const base = this.#base;
    // The new nodes are reversed afterwards, so that the depth-first phase, which pops from the end, tries the first
    // candidate first.
    const firstFresh = this.#fresh.length;
    for (let i = 0; i < candidates.length; i += 1) {
      const operation = candidates[i]!;
      const slot = slotOf[operation]!;
      if ((base[slot >>> 5]! & (1 << (slot & 31))) === 0) continue;
      const operationClass = classOf[operation]!;
      if (this.#triedIn[operationClass] === this.#expansions) continue;
      this.#triedIn[operationClass] = this.#expansions;
      const isBlind = kindOf[operation] === BLIND;
      if (isBlind && hasJustWritten) continue;
      const code = this.#states.step(state, operationClass);
      if (code === ILLEGAL) continue;
      if (code >= 0) this.#linearize(node, at, operation, isBlind, code, base, words);
      else for (const next of this.#states.list(code)) this.#linearize(node, at, operation, isBlind, next, base, words);
      if (this.goal >= 0) return;
    }
    reverseFrom(this.#fresh, firstFresh);
  }

  #linearize(
    node: number,
    at: number,
    operation: number,
    isBlind: boolean,
    state: number,
    base: Int32Array,
    words: number,
  ): void {
    const { slotOf, returning } = this.#problem;
    const bits = this.#bits;
    bits.set(base);
    const slot = slotOf[operation]!;
    const bit = 1 << (slot & 31);
    bits[slot >>> 5]! &= ~bit;
    bits[words + (slot >>> 5)]! &= ~bit;
    if (isBlind) {
      const { blindMask } = this.#frontiers.at(at);
      const returningSlot = slotOf[returning[at]!]!;
      const returningRequired = bits[words + (returningSlot >>> 5)]! & (1 << (returningSlot & 31));
      for (let word = 0; word < words; word += 1) bits[words + word]! &= ~blindMask[word]!;
      // Restore the returning operation's required bit: it must end this burst of steps, so another write of the burst
      // cannot absorb it.
      if (returning[at] !== operation) bits[words + (returningSlot >>> 5)]! |= returningRequired;
    }
    const wasSeen = this.#readEagerly(at, state);
    this.#settle(at, state, isBlind && !wasSeen ? JUST_WROTE : 0, node, operation);
  }

  /** Linearizes every open pure (read-only) operation that is legal in this state. Returns true if there was any. */
  #readEagerly(at: number, state: number): boolean {
    const { classOf, slotOf, words } = this.#problem;
    const { pure } = this.#frontiers.at(at);
    const bits = this.#bits;
    let isAny = false;
    for (let i = 0; i < pure.length; i += 1) {
      const slot = slotOf[pure[i]!]!;
      const word = words + (slot >>> 5);
      const bit = 1 << (slot & 31);
      if ((bits[word]! & bit) === 0) continue;
      if (this.#states.step(state, classOf[pure[i]!]!) === ILLEGAL) continue;
      bits[word]! &= ~bit;
      isAny = true;
    }
    return isAny;
  }

  /**
   * Advances past each return whose operation is no longer required, and then stores the configuration in `#bits` as a
   * node.
   */
  #settle(from: number, state: number, flagsAtStart: number, parent: number, operation: number): void {
    const { returns, returning, slotOf, words } = this.#problem;
    const bits = this.#bits;
    let flags = flagsAtStart;
    let at = from;
    for (; at < returns; at += 1) {
      const slot = slotOf[returning[at]!]!;
      const word = slot >>> 5;
      const bit = 1 << (slot & 31);
      if ((bits[words + word]! & bit) !== 0) break;
      if ((bits[word]! & bit) !== 0) {
        // The returning write was absorbed by another, but is still available. Branch: apply it now, or drop it.
        this.#commit.set(bits);
        this.#commit[words + word]! |= bit;
        this.#keep(at, state, this.#commit, flags, parent, operation);
        bits[word]! &= ~bit;
      }
      flags = 0;
      this.#open(at + 1, state);
    }
    this.#keep(at, state, bits, flags, parent, operation);
  }

  #keep(at: number, state: number, bits: Int32Array, flags: number, parent: number, operation: number): void {
    if (at > this.furthest) this.furthest = at;
    const isGoal = at === this.#problem.returns;
    if (isGoal && this.goal >= 0) return;
    const node = this.#nodes.add(at, state, bits, this.#frontiers.at(at).exactMask, flags, parent, operation);
    if (node < 0) return;
    if (isGoal) this.goal = node;
    else this.#fresh.push(node);
  }

  /**
   * Sets the bits in `#bits` of the operations that open at this frontier. A pure operation that is already legal needs
   * none.
   */
  #open(frontier: number, state: number): void {
    const { openingStart, returns, returnsAt, kindOf, classOf, slotOf, words } = this.#problem;
    const bits = this.#bits;
    const end = openingStart[frontier + 1]!;
    for (let operation = openingStart[frontier]!; operation < end; operation += 1) {
      const slot = slotOf[operation]!;
      const word = slot >>> 5;
      const bit = 1 << (slot & 31);
      if (kindOf[operation] === PURE) {
        if (this.#states.step(state, classOf[operation]!) === ILLEGAL) bits[words + word]! |= bit;
        continue;
      }
      bits[word]! |= bit;
      if (returnsAt[operation]! < returns) bits[words + word]! |= bit;
    }
  }
}

function reverseFrom(items: number[], from: number): void {
  for (let low = from, high = items.length - 1; low < high; low += 1, high -= 1) {
    const item = items[low]!;
    items[low] = items[high]!;
    items[high] = item;
  }
}
