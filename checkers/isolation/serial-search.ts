/**
 * Searches for an order of the transactions in which every read sees the last write before it.
 *
 * For serializability, each transaction is one node. For snapshot isolation it is two: it does all reads at its start
 * and all writes at its commit, and no two writers of a key overlap (Adya's G-SI; Cerone, Bernardi and Gotsman, CONCUR
 * 2015).
 *
 * Nodes are placed from first to last, each after all its forced predecessors. A version may be overwritten only after
 * all its readers are placed, so the set of placed nodes determines the current versions. That set is the whole search
 * state, and dead ends are memoized. Read-only nodes, and writes that no remaining transaction reads, are placed as
 * early as possible, because they cannot rule out a solution. The other nodes are tried in order of completion. Both
 * problems are NP-complete, so the search has a budget, within which it is exhaustive.
 */
import type { Meter } from "../budget.ts";
import type { SerialProblem } from "./serial-problem.ts";
import type { SerialRelation } from "./serial-relation.ts";
import type { Moments } from "./serial-question.ts";

/**
 * A choice point of the backtracking search: the alternative nodes to place, and the trail length (`mark`) to return to
 * before each.
 */
type Frame = { readonly mark: number; readonly moves: readonly number[]; next: number; readonly key: string };

/**
 * Returns a valid order of the transactions' starts and commits, or undefined if none exists. Throws BudgetSpent if the
 * budget runs out.
 */
export function searchSerialOrder(relation: SerialRelation, meter: Meter): Moments | undefined {
  return new SerialSearch(relation, meter).run();
}

class SerialSearch {
  readonly #problem: SerialProblem;
  readonly #relation: SerialRelation;
  readonly #meter: Meter;
  readonly #isSnapshot: boolean;
  readonly #starts: Int32Array;
  readonly #targets: Int32Array;
  /** For each node, the number of its forced predecessors that are not yet placed in the order. */
  readonly #waiting: Int32Array;
  readonly #placed: Uint8Array;
  /** The set of placed nodes as a bit set, from which the memoization key is built. */
  readonly #bits: Uint16Array;
  // Invariant: the words of `#bits` before `#firstWord` are all ones, and those from `#endWord` on are zero.
  #firstWord = 0;
  #endWord = 0;
  /** The unplaced nodes whose forced predecessors are all placed, sorted by priority. */
  readonly #ready: number[] = [];
  readonly #priority: Int32Array;
  readonly #current: Int32Array;
  /**
   * For each version, the number of unplaced transactions that read it. The initial versions come last, one per key.
   */
  readonly #readersLeft: Int32Array;
  /** For each key, the number of its writers that have started but not committed. */
  readonly #locks: Int32Array;
  readonly #trail: number[] = [];
  /** A stack of the versions that placed commits overwrote, to restore them on backtracking. */
  readonly #overwritten: number[] = [];
  readonly #dead = new Set<string>();

  constructor(relation: SerialRelation, meter: Meter) {
    const { problem, nodes } = relation;
    this.#problem = problem;
    this.#relation = relation;
    this.#meter = meter;
    this.#isSnapshot = relation.question.isSnapshot;
    const { starts, targets } = relation.successors();
    this.#starts = starts;
    this.#targets = targets;
    this.#waiting = new Int32Array(nodes);
    for (const target of targets) this.#waiting[target]! += 1;
    this.#placed = new Uint8Array(nodes);
    this.#bits = new Uint16Array((nodes >> 4) + 1);
    this.#priority = this.#priorities();
    this.#current = new Int32Array(problem.keys);
    this.#readersLeft = new Int32Array(problem.versions + problem.keys);
    this.#locks = new Int32Array(problem.keys);
    for (const { reads } of problem.transactions) {
      for (const { key, version } of reads) this.#readersLeft[this.#slot(key, version)]! += 1;
    }
    for (let node = 0; node < nodes; node += 1) if (this.#waiting[node] === 0) this.#insert(node);
  }

  run(): Moments | undefined {
    const frames: Frame[] = [];
    for (;;) {
      this.#placeFree();
      this.#dropAlternatives(frames.at(-1));
      if (this.#trail.length === this.#placed.length) return this.#moments();
      const key = this.#stateKey();
      if (!this.#dead.has(key)) frames.push({ mark: this.#trail.length, moves: this.#moves(), next: 0, key });
      if (!this.#advance(frames)) return undefined;
    }
  }

  /**
   * Prunes the remaining alternatives of a choice point if all readers of the chosen transaction's writes are already
   * placed, because that choice cannot have ruled out a solution.
   */
  #dropAlternatives(frame: Frame | undefined): void {
    const node = frame?.moves[frame.next - 1];
    if (frame === undefined || node === undefined) return;
    const commit = this.#isStart(node) ? node + 1 : node;
    if (this.#placed[commit] === 1 && !this.#hasReadersLeft(commit)) frame.next = frame.moves.length;
  }

  /**
   * Backtracks to the latest choice point with an untried node, and places that node. Returns false if none is left.
   */
  #advance(frames: Frame[]): boolean {
    for (let frame = frames.at(-1); frame !== undefined; frame = frames.at(-1)) {
      this.#takeBackTo(frame.mark);
      const node = frame.moves[frame.next];
      if (node !== undefined) {
        frame.next += 1;
        this.#place(node);
        return true;
      }
      this.#meter.hold(frame.key.length * 2 + 40);
      this.#dead.add(frame.key);
      frames.pop();
    }
    return false;
  }

  /**
   * Returns the priority of each node; the lowest is tried first. Nodes are sorted by completion time, with all commits
   * before all starts, so that started transactions finish first.
   */
  #priorities(): Int32Array {
    const { transactions } = this.#problem;
    const order = this.#relation.byRank
      .map((_, rank) => rank)
      .toSorted((a, b) => {
        const left = this.#ofRank(a).completedAt;
        const right = this.#ofRank(b).completedAt;
        return left < right ? -1 : left > right ? 1 : a - b;
      });
    const priority = new Int32Array(this.#placed.length);
    for (const [place, rank] of order.entries()) {
      if (!this.#isSnapshot) priority[rank] = place;
      else {
        priority[2 * rank + 1] = place;
        priority[2 * rank] = place + transactions.length;
      }
    }
    return priority;
  }

  #ofRank(rank: number): SerialProblem["transactions"][number] {
    return this.#problem.transactions[this.#relation.byRank[rank]!]!;
  }

  #of(node: number): SerialProblem["transactions"][number] {
    return this.#ofRank(this.#isSnapshot ? node >> 1 : node);
  }

  /**
   * Returns the index of a version in `#readersLeft`. Version 0 means "initial" for every key, so it gets one slot per
   * key.
   */
  #slot(key: number, version: number): number {
    return version === 0 ? this.#problem.versions + key : version;
  }

  /** Returns the index at which the node is, or would be inserted, in the sorted list `#ready`. */
  #placeOf(node: number): number {
    const ready = this.#ready;
    let low = 0;
    let high = ready.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#priority[ready[middle]!]! < this.#priority[node]!) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #insert(node: number): void {
    this.#meter.spend(this.#ready.length >> 6);
    this.#ready.splice(this.#placeOf(node), 0, node);
  }

  #remove(node: number): void {
    this.#ready.splice(this.#placeOf(node), 1);
  }

  /** Greedily places every ready node that cannot rule out a solution, and so needs no choice point. */
  #placeFree(): void {
    for (let i = 0; i < this.#ready.length; ) {
      const node = this.#ready[i]!;
      this.#meter.spend(1);
      // After placing a node, rescan from the start, because any other node may have become placeable.
      if (this.#placeWhenFree(node)) i = 0;
      else i += 1;
    }
  }

  #placeWhenFree(node: number): boolean {
    if (!this.#canPlace(node)) return false;
    if (this.#isStart(node)) {
      const { writes } = this.#of(node);
      if (writes.length > 0 && !this.#canEndAtOnce(node)) return false;
      this.#place(node);
      if (writes.length > 0) this.#place(node + 1);
      return true;
    }
    if (this.#hasReadersLeft(node)) return false;
    this.#place(node);
    return true;
  }

  /**
   * True if a transaction could commit immediately after this start node: no other unplaced transaction reads a version
   * that it overwrites or creates, and the commit has no other unplaced predecessor.
   */
  #canEndAtOnce(node: number): boolean {
    if (this.#waiting[node + 1] !== 1 || this.#hasReadersLeft(node)) return false;
    const { reads, writes } = this.#of(node);
    return writes.every(({ key }) => {
      const left = this.#readersLeft[this.#slot(key, this.#current[key]!)]!;
      return left === (reads.some((read) => read.key === key) ? 1 : 0);
    });
  }

  #hasReadersLeft(node: number): boolean {
    return this.#of(node).writes.some(({ version }) => this.#readersLeft[version]! > 0);
  }

  /** True if the node is the start of a transaction with a separate commit node, as under snapshot isolation. */
  #isStart(node: number): boolean {
    return this.#isSnapshot && (node & 1) === 0;
  }

  #moves(): number[] {
    this.#meter.spend(this.#ready.length);
    return this.#ready.filter((node) => this.#canPlace(node));
  }

  /**
   * True if a ready node may be placed next. A start must not overlap another writer of its keys, and a commit must not
   * overwrite a version that another transaction has yet to read.
   */
  #canPlace(node: number): boolean {
    const { reads, writes } = this.#of(node);
    if (this.#isStart(node)) return writes.every(({ key }) => this.#locks[key] === 0);
    return writes.every(({ key }) => {
      const left = this.#readersLeft[this.#slot(key, this.#current[key]!)]!;
      return left === (!this.#isSnapshot && reads.some((read) => read.key === key) ? 1 : 0);
    });
  }

  #place(node: number): void {
    const { reads, writes } = this.#of(node);
    const isStart = this.#isStart(node);
    this.#remove(node);
    if (isStart || !this.#isSnapshot)
      for (const { key, version } of reads) this.#readersLeft[this.#slot(key, version)]! -= 1;
    for (const { key, version } of writes) {
      if (isStart) this.#locks[key]! += 1;
      else {
        if (this.#isSnapshot) this.#locks[key]! -= 1;
        this.#overwritten.push(this.#current[key]!);
        this.#current[key] = version;
      }
    }
    this.#placed[node] = 1;
    this.#bits[node >> 4]! |= 1 << (node & 15);
    this.#endWord = Math.max(this.#endWord, (node >> 4) + 1);
    this.#trail.push(node);
    this.#meter.spend(1 + this.#starts[node + 1]! - this.#starts[node]!);
    for (let edge = this.#starts[node]!; edge < this.#starts[node + 1]!; edge += 1) {
      const target = this.#targets[edge]!;
      this.#waiting[target]! -= 1;
      if (this.#waiting[target] === 0) this.#insert(target);
    }
  }

  #takeBackTo(mark: number): void {
    while (this.#trail.length > mark) this.#takeBack(this.#trail.pop()!);
  }

  #takeBack(node: number): void {
    const { reads, writes } = this.#of(node);
    const isStart = this.#isStart(node);
    for (let edge = this.#starts[node + 1]! - 1; edge >= this.#starts[node]!; edge -= 1) {
      const target = this.#targets[edge]!;
      if (this.#waiting[target] === 0) this.#remove(target);
      this.#waiting[target]! += 1;
    }
    this.#bits[node >> 4]! &= ~(1 << (node & 15));
    this.#firstWord = Math.min(this.#firstWord, node >> 4);
    this.#placed[node] = 0;
    for (let i = writes.length - 1; i >= 0; i -= 1) {
      const { key } = writes[i]!;
      if (isStart) this.#locks[key]! -= 1;
      else {
        this.#current[key] = this.#overwritten.pop()!;
        if (this.#isSnapshot) this.#locks[key]! += 1;
      }
    }
    if (isStart || !this.#isSnapshot)
      for (const { key, version } of reads) this.#readersLeft[this.#slot(key, version)]! += 1;
    this.#insert(node);
  }

  /**
   * Encodes the set of placed nodes as a memoization key. Leading full words and trailing empty words are omitted to
   * keep it short.
   */
  #stateKey(): string {
    const bits = this.#bits;
    while (bits[this.#firstWord] === 0xffff) this.#firstWord += 1;
    while (this.#endWord > this.#firstWord && bits[this.#endWord - 1] === 0) this.#endWord -= 1;
    const first = this.#firstWord;
    const end = this.#endWord;
    this.#meter.spend(1 + ((end - first) >> 2));
    let key = `${first} `;
    for (let word = first; word < end; word += 4096)
      key += String.fromCharCode(...bits.subarray(word, Math.min(end, word + 4096)));
    return key;
  }

  #moments(): Moments {
    const { byRank } = this.#relation;
    return this.#trail.flatMap((node) =>
      this.#isSnapshot ? [2 * byRank[node >> 1]! + (node & 1)] : [2 * byRank[node]!, 2 * byRank[node]! + 1],
    );
  }
}
