/**
 * The list structure behind Fugue and RGA. Each element records its origins, the neighbours next to which it was
 * inserted. Deleted elements remain as tombstones without content.
 *
 * Fugue never interleaves concurrent runs, whether typed forwards or backwards (Weidner, Kleppmann 2023, "The art of
 * the fugue: minimizing interleaving in collaborative text editing"). This is the FugueMax variant, in the list form
 * known from Yjs with its ordering corrected. RGA avoids interleaving only for runs typed forwards (Roh et al. 2011,
 * "Replicated abstract data types").
 *
 * The list accepts operations and deltas in any order. Inserts that arrive before their origins wait in `#pending`, and
 * deletes that arrive before their elements wait in `#deleted`. A run of consecutive typing is one object, and all
 * lookups take O(log n).
 */
import { recognizeCopies } from "../../../sim/copies.ts";
import { compareText } from "../../kit/text.ts";
import type { Actor, Dot } from "../causal/clock.ts";
import { agrees, type ContentKind } from "./content.ts";
import { Copies, type Copy } from "./copies.ts";
import { DotContext } from "../causal/dot-context.ts";
import {
  continues,
  type DotRange,
  type ListInsert,
  type OriginOp,
  type OriginRule,
  type OriginRun,
} from "./origin-run.ts";
import { RunIndex } from "./run-index.ts";
import { type RunPosition, RunTree } from "./run-tree.ts";
import { type Span, spansIn } from "./span.ts";
import { type Violation, violation } from "../violation.ts";
import { validateCount } from "../arguments.ts";

/** The state of a Fugue or RGA list. */
export class OriginList<C> {
  static {
    recognizeCopies(OriginList, "OriginList");
  }

  readonly rule: OriginRule;
  readonly kind: ContentKind<C>;
  // Invariant: #tree and #index hold the same runs. For each actor a, they hold exactly the elements 1 to #counts[a].
  // Use them through the getters, which first load the runs of a decoded list.
  readonly #loadedTree: RunTree<OriginRun<C>> = new RunTree();
  readonly #loadedIndex: RunIndex<OriginRun<C>> = new RunIndex();
  // The actor table is optimized for memory, because a document may have thousands of short lists with one writer.
  // #numbers omits the first actor, and is created for the second. The first actor replaces the empty arrays, because a
  // push would reserve room for 17 entries.
  #actors: Actor[] = [];
  #numbers: Map<Actor, number> | null = null;
  #loadedCounts: number[] = [];
  /** The visible content of a decoded list whose runs are not loaded yet, and the function that loads them. */
  #deferred: { readonly content: C; load(): void } | null = null;
  // The dots of all deleted elements. Invariant: a run in #tree is live exactly when its dots are not in this set.
  readonly #deleted: DotContext = new DotContext();
  /**
   * For each actor, the inserts that wait for their dependencies: ascending, disjoint, and beyond #counts. Null until
   * an insert has to wait, to save memory in documents with thousands of lists.
   */
  #pending: Map<number, OriginRun<C>[]> | null = null;
  /** The largest RGA timestamp of any element in the list. */
  #stampMax = 0;
  #copies: Copies | null = null;

  constructor(rule: OriginRule, kind: ContentKind<C>) {
    this.rule = rule;
    this.kind = kind;
  }

  get #tree(): RunTree<OriginRun<C>> {
    if (this.#deferred !== null) this.#loadDeferred();
    return this.#loadedTree;
  }

  get #index(): RunIndex<OriginRun<C>> {
    if (this.#deferred !== null) this.#loadDeferred();
    return this.#loadedIndex;
  }

  get #counts(): number[] {
    if (this.#deferred !== null) this.#loadDeferred();
    return this.#loadedCounts;
  }

  #loadDeferred(): void {
    const { load } = this.#deferred!;
    this.#deferred = null;
    load();
  }

  /** The number of visible elements. */
  get length(): number {
    return this.#deferred === null ? this.#tree.live : this.kind.lengthOf(this.#deferred.content);
  }

  get deleted(): DotContext {
    return this.#deleted;
  }

  /** The elements that a document's undo has inserted as copies of deleted ones. Null if there are none. */
  get copies(): Copies | null {
    return this.#copies;
  }

  /** Records that elements are copies of others. Known records are ignored. */
  addCopies(copies: readonly Copy[] = []): void {
    for (const copy of copies) this.#addCopy(copy);
  }

  #addCopy(copy: Copy): void {
    (this.#copies ??= new Copies()).add(copy);
  }

  read(): C {
    if (this.#deferred !== null) return this.kind.slice(this.#deferred.content, 0, this.length);
    const parts: C[] = [];
    for (const run of this.#tree.toArray()) if (run.content !== null) parts.push(run.content);
    return this.kind.join(parts);
  }

  /** Returns content that holds only the visible element at `position`, which must be in range. */
  elementAt(position: number): C {
    const { run, offset } = this.#tree.locate(position);
    return this.kind.slice(run.content!, offset, offset + 1);
  }

  /** Returns the number of runs, to which the list's memory use is proportional. */
  runCount(): number {
    let count = 0;
    for (const _run of this.#tree) count += 1;
    return count;
  }

  /** Prepares an insert before the visible element at `position`, or at the end. The position must be in range. */
  prepareInsert(actor: Actor, position: number, content: C): ListInsert<C> {
    return this.#prepareBehind(actor, position === 0 ? null : this.#tree.locate(position - 1), content);
  }

  /** Prepares an insert directly after an element, which may be deleted but must have arrived. */
  prepareInsertAfter(actor: Actor, left: Dot, content: C): ListInsert<C> {
    const run = this.#index.find(this.#numberOf(left.actor)!, left.counter)!;
    return this.#prepareBehind(actor, { run, offset: left.counter - run.counter }, content);
  }

  #prepareBehind(actor: Actor, left: RunPosition<OriginRun<C>> | null, content: C): ListInsert<C> {
    // The new insert's timestamp must exceed those of all existing elements, so first finish the lazy loading of a
    // decoded list.
    if (this.#deferred !== null) this.#loadDeferred();
    const dot = { actor, counter: this.#nextCounter(actor) };
    let right: Dot | null = null;
    if (this.rule === "fugue") {
      const isInside = left !== null && left.offset + 1 < left.run.length;
      const after = left === null ? this.#tree.first() : this.#tree.next(left.run);
      if (isInside) right = this.#dot(left.run.actor, left.run.counter + left.offset + 1);
      else if (after !== null) right = this.#dot(after.actor, after.counter);
    }
    return {
      kind: "insert",
      dot,
      left: left === null ? null : this.#dot(left.run.actor, left.run.counter + left.offset),
      right,
      stamp: this.rule === "rga" ? this.#stampMax + 1 : 0,
      content,
    };
  }

  /** Returns the dots of `count` visible elements starting at `position`. The range must be within the list. */
  rangesAt(position: number, count: number): DotRange[] {
    const ranges: DotRange[] = [];
    if (count === 0) return ranges;
    const start = this.#tree.locate(position);
    let run: OriginRun<C> | null = start.run;
    let { offset } = start;
    let rest = count;
    while (rest > 0 && run !== null) {
      if (run.isLive) {
        const taken = Math.min(rest, run.length - offset);
        const last = ranges.at(-1);
        const range = { actor: this.#actors[run.actor]!, counter: run.counter + offset, length: taken };
        if (last !== undefined && last.actor === range.actor && last.counter + last.length === range.counter) {
          ranges[ranges.length - 1] = { ...last, length: last.length + taken };
        } else ranges.push(range);
        rest -= taken;
        offset = 0;
      }
      run = this.#tree.next(run);
    }
    return ranges;
  }

  /**
   * Returns the visible position of an element, or the position where it would be if it was deleted. Returns null if
   * the element has not arrived.
   */
  positionOf(dot: Dot): number | null {
    const actor = this.#numberOf(dot.actor);
    const run = actor === undefined ? undefined : this.#index.find(actor, dot.counter);
    if (run === undefined) return null;
    return this.#tree.positionOf(run) + (run.isLive ? dot.counter - run.counter : 0);
  }

  /**
   * Returns the positions and content of the elements in a range of dots, in dot order. Elements that have not arrived
   * are omitted. If `needsPosition` is false and there is only one span, its position is 0.
   */
  spansOf(range: DotRange, needsPosition?: boolean): Span<C>[] {
    const actor = this.#numberOf(range.actor);
    return spansIn({ kind: this.kind, tree: this.#tree, index: this.#index, actor }, range, needsPosition);
  }

  apply(op: OriginOp<C>): void {
    if (op.kind === "delete") {
      for (const range of op.ranges) this.#delete(range.actor, range.counter, range.counter + range.length - 1);
      return;
    }
    const piece: OriginRun<C> = {
      actor: this.#number(op.dot.actor),
      counter: op.dot.counter,
      length: this.kind.lengthOf(op.content),
      leftActor: op.left === null ? -1 : this.#number(op.left.actor),
      leftCounter: op.left?.counter ?? 0,
      rightActor: op.right === null ? -1 : this.#number(op.right.actor),
      rightCounter: op.right?.counter ?? 0,
      stamp: op.stamp,
      content: op.content,
      isLive: true,
      leaf: null,
    };
    if (op.isCopy) {
      const source = { actor: op.left!.actor, counter: op.left!.counter - piece.length + 1 };
      this.#addCopy({ actor: op.dot.actor, counter: op.dot.counter, length: piece.length, source });
    }
    if (this.#isReady(piece)) {
      this.#integrate(piece);
      if (this.#pending?.size) this.#drain();
    } else if (this.#addPending(piece)) this.#drain();
  }

  validateOp(op: OriginOp<C>): Violation | null {
    if (op.kind === "delete") return this.#validateDelete(op.ranges);
    const { dot, left, right } = op;
    const length = this.kind.lengthOf(op.content);
    this.kind.check(op.content);
    if (length === 0 || validateCount(dot.actor, dot.counter) !== null)
      return violation("out-of-range", "an insert holds no element, or its dot is out of range.");
    if (op.stamp + length > STAMP_MAX) return violation("out-of-range", `the stamp ${op.stamp} is above 2^52.`);
    if (this.rule === "rga" ? right !== null || op.stamp < 1 : op.stamp !== 0) {
      return violation("inconsistent", `the insert does not belong to a list of rule ${this.rule}.`);
    }
    const count = this.countOf(dot.actor);
    if (dot.counter > count + 1) {
      return violation("missing-dots", `insert ${dot.counter} of "${dot.actor}" came before ${count + 1}.`);
    }
    if (dot.counter <= count) return this.#validateKnown(op);
    for (const origin of [left, right]) {
      if (origin !== null && origin.counter > this.countOf(origin.actor)) {
        return violation("missing-dots", `the neighbour ${origin.counter} of "${origin.actor}" has not arrived.`);
      }
    }
    if (left !== null && right !== null && this.#compareDots(left, right) >= 0) {
      return violation("inconsistent", "the left neighbour of an insert does not come before the right one.");
    }
    if (this.rule === "rga" && left !== null && this.#stampOf(left) >= op.stamp) {
      return violation("inconsistent", "the stamp of an insert is not above that of its left neighbour.");
    }
    return null;
  }

  merge(other: OriginList<C>): void {
    const numbers = other.#actors.map((actor) => this.#number(actor));
    other.#deleted.forEachRange((actor, low, high) => {
      if (!this.#deleted.hasRange(actor, low, high)) this.#delete(actor, low, high);
    });
    let isChanged = false;
    for (let actor = 0; actor < other.#actors.length; actor++) {
      const have = this.#counts[numbers[actor]!]!;
      const news = other.#index.overlapping(actor, have + 1, other.#counts[actor]!);
      for (const run of [...news, ...(other.#pending?.get(actor) ?? [])]) {
        isChanged = this.#addPending(translate(run, numbers)) || isChanged;
      }
    }
    if (isChanged) this.#drain();
    this.addCopies(other.#copies?.toArray());
  }

  /** Returns an independent list with the same runs. */
  copy(): OriginList<C> {
    const list = new OriginList(this.rule, this.kind);
    for (const actor of this.#actors) list.#number(actor);
    list.#deleted.merge(this.#deleted);
    list.addCopies(this.#copies?.toArray());
    for (const run of this.#tree.toArray()) list.load(this.#cut(run, 0, run.length, run.isLive));
    for (const runs of this.#pending?.values() ?? []) for (const run of runs) list.#addPending(run);
    return list;
  }

  /**
   * Returns a delta with each actor's elements from the counter `firstOf(actor)` on. It has the deletes of those
   * elements, and those in `deletes`, or all others if it is true.
   */
  since(firstOf: (actor: Actor) => number, deletes: DotContext | boolean): OriginList<C> {
    const delta = new OriginList(this.rule, this.kind);
    for (const actor of this.#actors) delta.#number(actor);
    if (deletes !== false) delta.#deleted.merge(deletes === true ? this.#deleted : deletes);
    for (const [number, actor] of this.#actors.entries()) {
      const first = firstOf(actor);
      for (const run of this.#index.overlapping(number, first, Infinity)) {
        const piece = this.#cut(run, Math.max(0, first - run.counter), run.length, run.isLive);
        if (!piece.isLive) delta.#deleted.addRange(actor, piece.counter, piece.counter + piece.length - 1);
        delta.#addPending(piece);
      }
    }
    delta.addCopies(this.#copies?.toArray().filter(({ actor, counter, length }) => counter + length > firstOf(actor)));
    delta.#drain();
    return delta;
  }

  validateMerge(other: OriginList<C>): Violation | null {
    if (this.#actors.length === 0) return null;
    const numbers = other.#actors.map((name) => this.#numberOf(name) ?? UNKNOWN);
    for (const runs of [other.#tree, other.pending()]) {
      for (const run of runs) {
        const found = this.#validateRun(translate(run, numbers), other.#actors[run.actor]!);
        if (found !== null) return found;
      }
    }
    return null;
  }

  /**
   * Returns a violation if a run from another list contradicts this list, or else null. The run's actors must already
   * be translated to this list's numbers.
   */
  #validateRun(theirs: OriginRun<C>, actor: Actor): Violation | null {
    const mine = this.#index.find(theirs.actor, theirs.counter);
    if (mine !== undefined) {
      const isSame = isSameOrigin(mine, theirs) && this.#hasSameContent(theirs.actor, theirs.counter, theirs.content);
      return isSame ? null : spentTwice(actor, theirs.counter);
    }
    const isPlaced = (origin: number, counter: number): boolean => origin >= 0 && counter <= this.#counts[origin]!;
    const { leftActor, leftCounter, rightActor, rightCounter } = theirs;
    if (!isPlaced(leftActor, leftCounter) || !isPlaced(rightActor, rightCounter)) return null;
    if (this.#compareOrigins(leftActor, leftCounter, rightActor, rightCounter, 1) < 0) return null;
    return violation("inconsistent", "the left neighbour of an insert does not come before the right one.");
  }

  /** The runs in document order, split where elements were deleted. */
  runs(): Iterable<OriginRun<C>> {
    return this.#tree.toArray();
  }

  actors(): readonly Actor[] {
    return this.#actors;
  }

  pending(): readonly OriginRun<C>[] {
    return [...(this.#pending?.values() ?? [])].flat();
  }

  /** Returns the actor's index in the actor table, adding the actor if it is new. */
  actorNumber(actor: Actor): number {
    return this.#number(actor);
  }

  /** Appends a decoded run of elements to the end of the list. The runs must be loaded in the list's order. */
  load(run: OriginRun<C>): void {
    this.#tree.insertAfter(this.#tree.last(), run);
    this.#index.insert(run);
    this.#counts[run.actor] = this.#counts[run.actor]! + run.length;
    this.#stampMax = Math.max(this.#stampMax, run.stamp + run.length - 1);
  }

  /**
   * Makes a decoded list load lazily, because many lists are only read. `content` is the visible content. The callback
   * `load` adds the list's runs, and is called when more than that content is first needed.
   */
  loadLater(content: C, load: () => void): void {
    this.#deferred = { content, load };
  }

  /** Adds a pending run while decoding. Returns false if the run need not wait, or its elements are already present. */
  loadPending(run: OriginRun<C>): boolean {
    return run.counter > this.#counts[run.actor]! && !this.#isReady(run) && this.#addPending(run);
  }

  #isReady(piece: OriginRun<C>): boolean {
    return (
      this.#counts[piece.actor]! + 1 === piece.counter &&
      (piece.leftActor < 0 || piece.leftCounter <= this.#counts[piece.leftActor]!) &&
      (piece.rightActor < 0 || piece.rightCounter <= this.#counts[piece.rightActor]!)
    );
  }

  /**
   * Inserts a run whose origins have arrived, and turns any of its already deleted elements into tombstones. It copies
   * `piece` instead of keeping it.
   */
  #integrate(piece: OriginRun<C>): void {
    const left = piece.leftActor < 0 ? null : this.#endAt(piece.leftActor, piece.leftCounter);
    let after = this.rule === "fugue" ? this.#placeFugue(piece, left) : this.#placeRga(piece, left);
    this.#counts[piece.actor] = this.#counts[piece.actor]! + piece.length;
    this.#stampMax = Math.max(this.#stampMax, piece.stamp + piece.length - 1);
    const gone = this.#deleted.within(this.#actors[piece.actor]!, piece.counter, piece.counter + piece.length - 1);
    let offset = 0;
    for (let i = 0; i < gone.length; i += 2) {
      const low = gone[i]! - piece.counter;
      const high = gone[i + 1]! - piece.counter + 1;
      if (low > offset) after = this.#place(after, this.#cut(piece, offset, low, true));
      after = this.#place(after, this.#cut(piece, low, high, false));
      offset = high;
    }
    if (offset < piece.length) this.#place(after, this.#cut(piece, offset, piece.length, true));
  }

  /**
   * Inserts `run` after the run `after`, or appends it to `after` if it continues that run. Returns the run that now
   * ends with the new elements.
   */
  #place(after: OriginRun<C> | null, run: OriginRun<C>): OriginRun<C> {
    if (after !== null && after.isLive === run.isLive && continues(after, run, this.rule)) {
      after.length += run.length;
      if (run.content !== null && after.content !== null) {
        after.content = this.kind.append(after.content, run.content);
        this.#tree.changeLive(after, run.length);
      }
      return after;
    }
    this.#tree.insertAfter(after, run);
    this.#index.insert(run);
    return run;
  }

  /**
   * Returns the run after which FugueMax places `piece`, or null for the start of the list. Only concurrent inserts lie
   * between its two origins, and the scan compares it with each. A run with the same left origin is ordered by right
   * origin (the nearer one last), then by actor. A run whose left origin is further left ends the scan, and descendants
   * of other runs are skipped.
   */
  #placeFugue(piece: OriginRun<C>, left: OriginRun<C> | null): OriginRun<C> | null {
    let after = left;
    let previous = left;
    let isScanning = false;
    let other = left === null ? this.#tree.first() : this.#tree.next(left);
    for (;;) {
      if (!isScanning) after = previous;
      if (other === null || (other.actor === piece.rightActor && other.counter === piece.rightCounter)) return after;
      const byLeft = this.#compareOrigins(other.leftActor, other.leftCounter, piece.leftActor, piece.leftCounter, -1);
      if (byLeft < 0) return after;
      if (byLeft === 0) {
        const byRight = this.#compareOrigins(
          other.rightActor,
          other.rightCounter,
          piece.rightActor,
          piece.rightCounter,
          1,
        );
        if (byRight === 0 && this.#isActorBefore(piece, other)) return after;
        isScanning = byRight < 0;
      }
      previous = other;
      other = this.#tree.next(other);
    }
  }

  /**
   * Returns the run after which RGA places `piece`, or null for the start of the list. It starts at the left origin,
   * and skips all runs with a greater timestamp. Actor names break ties.
   */
  #placeRga(piece: OriginRun<C>, left: OriginRun<C> | null): OriginRun<C> | null {
    let after = left;
    for (;;) {
      const other: OriginRun<C> | null = after === null ? this.#tree.first() : this.#tree.next(after);
      if (other === null || other.stamp < piece.stamp) return after;
      if (other.stamp === piece.stamp && this.#isActorBefore(other, piece)) return after;
      after = other;
    }
  }

  /**
   * True if the actor of run `a` sorts before that of run `b`. This breaks ties between concurrent inserts at the same
   * position.
   */
  #isActorBefore(a: OriginRun<C>, b: OriginRun<C>): boolean {
    return compareText(this.#actors[a.actor]!, this.#actors[b.actor]!) < 0; // A run's actor is always in the table.
  }

  /**
   * Compares the document positions of two origin elements. A missing origin (actor -1) stands for the start of the
   * list if `none` is -1, and for its end if `none` is 1.
   */
  #compareOrigins(actorA: number, counterA: number, actorB: number, counterB: number, none: 1 | -1): number {
    if (actorA === actorB && counterA === counterB) return 0;
    if (actorA < 0) return none;
    if (actorB < 0) return -none;
    const a = this.#index.find(actorA, counterA)!; // Both origins have arrived, or their runs would be waiting.
    const b = this.#index.find(actorB, counterB)!;
    return a === b ? counterA - counterB : this.#tree.compare(a, b);
  }

  #compareDots(a: Dot, b: Dot): number {
    return this.#compareOrigins(this.#numberOf(a.actor)!, a.counter, this.#numberOf(b.actor)!, b.counter, 1);
  }

  /** Returns the run that ends with the element (actor, counter), splitting the run that contains it if necessary. */
  #endAt(actor: number, counter: number): OriginRun<C> {
    const run = this.#index.find(actor, counter)!; // The caller checked that the element has arrived.
    const offset = counter - run.counter + 1;
    if (offset < run.length) this.#split(run, offset);
    return run;
  }

  /** Splits a run in two at `offset`, and returns the second part. */
  #split(run: OriginRun<C>, offset: number): OriginRun<C> {
    const right = this.#cut(run, offset, run.length, run.isLive);
    if (run.content !== null) {
      run.content = this.kind.slice(run.content, 0, offset);
      this.#tree.changeLive(run, offset - run.length);
    }
    run.length = offset;
    this.#tree.insertAfter(run, right);
    this.#index.insert(right);
    return right;
  }

  /** Returns a new run with the elements of `run` from offset `from` up to but excluding `to`. */
  #cut(run: OriginRun<C>, from: number, to: number, isLive: boolean): OriginRun<C> {
    return {
      actor: run.actor,
      counter: run.counter + from,
      length: to - from,
      leftActor: from === 0 ? run.leftActor : run.actor,
      leftCounter: from === 0 ? run.leftCounter : run.counter + from - 1,
      rightActor: run.rightActor,
      rightCounter: run.rightCounter,
      stamp: this.rule === "rga" ? run.stamp + from : 0,
      content: isLive && run.content !== null ? this.kind.slice(run.content, from, to) : null,
      isLive,
      leaf: null,
    };
  }

  #delete(actor: Actor, low: number, high: number): void {
    this.#deleted.addRange(actor, low, high);
    const number = this.#numberOf(actor);
    if (number === undefined) return;
    for (const found of this.#index.overlapping(number, low, high)) {
      if (!found.isLive) continue;
      let run = found;
      if (run.counter < low) run = this.#split(run, low - run.counter);
      if (run.counter + run.length - 1 > high) this.#split(run, high - run.counter + 1);
      run.content = null;
      run.isLive = false;
      this.#tree.changeLive(run, -run.length);
      const next = this.#tree.next(run);
      if (next !== null) this.#absorb(run, next);
      const previous = this.#tree.previous(run);
      if (previous !== null) this.#absorb(previous, run);
    }
  }

  /** Merges `next` into `run` if both are tombstones and `next` continues `run`. */
  #absorb(run: OriginRun<C>, next: OriginRun<C>): void {
    if (run.isLive || next.isLive || !continues(run, next, this.rule)) return;
    this.#tree.remove(next);
    this.#index.remove(next);
    run.length += next.length;
  }

  /**
   * Adds to the waiting inserts those parts of `piece` that are neither in the list nor already waiting. Returns false
   * if there are no such parts.
   */
  #addPending(piece: OriginRun<C>): boolean {
    const waiting = this.#pending?.get(piece.actor) ?? [];
    const end = piece.counter + piece.length;
    let from = Math.max(piece.counter, this.#counts[piece.actor]! + 1);
    let slot = firstEndingAfter(waiting, from);
    let isKept = false;
    while (from < end) {
      const other = waiting[slot];
      const to = other === undefined ? end : Math.min(end, other.counter);
      if (to > from) {
        waiting.splice(slot++, 0, this.#cut(piece, from - piece.counter, to - piece.counter, piece.isLive));
        isKept = true;
      }
      from = other === undefined ? end : other.counter + other.length;
      slot += 1;
    }
    if (!isKept) return false;
    this.#pending ??= new Map();
    this.#pending.set(piece.actor, waiting);
    return true;
  }

  /**
   * Inserts all waiting runs whose dependencies have arrived. It follows each run to the origin that it waits for,
   * because repeated passes over all actors would take quadratic time. Inserted runs are removed from the queues once,
   * at the end, because the search may alternate between actors.
   */
  #drain(): void {
    const placed = new Map<number, number>();
    /**
     * The actors that are on the stack of goals, or whose next waiting run cannot be inserted. A dependency on such an
     * actor ends the search.
     */
    const blocked = new Set<number>();
    for (const first of this.#pending?.keys() ?? []) {
      const goals: (readonly [actor: number, count: number])[] = [[first, Infinity]];
      for (;;) {
        const [actor, count] = goals.at(-1)!; // The first goal is Infinity, so the stack never empties.
        const at = placed.get(actor) ?? 0;
        const run = this.#pending?.get(actor)?.[at];
        blocked.add(actor);
        if (this.#counts[actor]! >= count) blocked.delete(goals.pop()![0]);
        else if (run?.counter !== this.#counts[actor]! + 1) break;
        else if (this.#isReady(run)) {
          this.#integrate(run);
          placed.set(actor, at + 1);
        } else {
          const lacksLeft = run.leftActor >= 0 && run.leftCounter > this.#counts[run.leftActor]!;
          goals.push(lacksLeft ? [run.leftActor, run.leftCounter] : [run.rightActor, run.rightCounter]);
          if (blocked.has(goals.at(-1)![0])) break;
        }
      }
    }
    for (const [actor, count] of placed) {
      const waiting = this.#pending!.get(actor)!; // `placed` lists only actors that had waiting runs.
      if (count === waiting.length) this.#pending!.delete(actor);
      else waiting.splice(0, count);
    }
  }

  #numberOf(actor: Actor): number | undefined {
    return this.#actors.length > 0 && actor === this.#actors[0] ? 0 : this.#numbers?.get(actor);
  }

  #number(actor: Actor): number {
    const known = this.#numberOf(actor);
    if (known !== undefined) return known;
    const number = this.#actors.length;
    if (number === 0) {
      this.#actors = [actor];
      this.#loadedCounts = [0];
    } else {
      (this.#numbers ??= new Map()).set(actor, number);
      this.#actors.push(actor);
      this.#counts.push(0);
    }
    return number;
  }

  #dot(actor: number, counter: number): Dot {
    return { actor: this.#actors[actor]!, counter };
  }

  /** Returns how many of the actor's elements have arrived, including deleted ones. */
  countOf(actor: Actor): number {
    const number = this.#numberOf(actor);
    return number === undefined ? 0 : this.#counts[number]!;
  }

  /**
   * Returns the counter for the actor's next element. It is above all of the actor's known dots, including those of
   * waiting inserts and of deletes, so that no dot is reused.
   */
  #nextCounter(actor: Actor): number {
    const last = this.#pending?.get(this.#numberOf(actor) ?? -1)?.at(-1);
    const waiting = last === undefined ? 0 : last.counter + last.length - 1;
    return Math.max(this.countOf(actor), waiting, this.#deleted.max(actor)) + 1;
  }

  #stampOf(dot: Dot): number {
    // The lookup succeeds, because the caller has checked that the element has arrived.
    const run = this.#index.find(this.#numberOf(dot.actor)!, dot.counter)!;
    return run.stamp + dot.counter - run.counter;
  }

  #validateDelete(ranges: readonly DotRange[]): Violation | null {
    for (const range of ranges) {
      if (range.counter < 1 || range.length < 1)
        return violation("out-of-range", "a deleted range is empty or not positive.");
      const end = range.counter + range.length - 1;
      if (end > this.countOf(range.actor)) {
        return violation("missing-dots", `the delete of ${end} of "${range.actor}" came before its insert.`);
      }
    }
    return null;
  }

  /**
   * Validates an insert whose dot is already in the list. Returns a violation unless it has the same origins and
   * content as the existing element.
   */
  #validateKnown(op: ListInsert<C>): Violation | null {
    // The lookup succeeds, because the caller has checked that the list already has this dot.
    const known = this.#index.find(this.#numberOf(op.dot.actor)!, op.dot.counter)!;
    const isFirst = known.counter === op.dot.counter;
    const left = isFirst
      ? this.#origin(known.leftActor, known.leftCounter)
      : this.#dot(known.actor, op.dot.counter - 1);
    const right = this.#origin(known.rightActor, known.rightCounter);
    const isSame = isSameDot(left, op.left) && isSameDot(right, op.right);
    if (isSame && this.#hasSameContent(known.actor, op.dot.counter, op.content)) return null;
    return spentTwice(op.dot.actor, op.dot.counter);
  }

  #origin(actor: number, counter: number): Dot | null {
    return actor < 0 ? null : this.#dot(actor, counter);
  }

  /**
   * True if `content` matches this list's elements for the actor's dots from `counter` on. Elements that either side
   * has deleted are ignored.
   */
  #hasSameContent(actor: number, counter: number, content: C | null): boolean {
    if (content === null) return true;
    const known = this.#index.overlapping(actor, counter, counter + this.kind.lengthOf(content) - 1);
    return agrees(this.kind, known, counter, content);
  }
}

/**
 * The upper limit of an RGA timestamp, 2^52. Encodings hold differences of timestamps and counters, which must stay
 * below 2^52.
 */
const STAMP_MAX = 4_503_599_627_370_496;

/**
 * A placeholder actor number for an actor that is not in this list's table. It differs from -1, which means that there
 * is no origin.
 */
const UNKNOWN = -2;

function spentTwice(actor: Actor, counter: number): Violation {
  return violation("double-spent-dot", `dot ${counter} of "${actor}" names two different inserts.`);
}

/** Returns a copy of the run for use in another list. `numbers` maps the run's actor numbers to those of that list. */
function translate<C>(run: OriginRun<C>, numbers: readonly number[]): OriginRun<C> {
  return {
    ...run,
    actor: numbers[run.actor]!,
    leftActor: run.leftActor < 0 ? -1 : numbers[run.leftActor]!,
    rightActor: run.rightActor < 0 ? -1 : numbers[run.rightActor]!,
    leaf: null,
  };
}

/**
 * True if the first element of `theirs` has the same origins and timestamp as the element with the same dot in `mine`.
 */
function isSameOrigin(mine: OriginRun<unknown>, theirs: OriginRun<unknown>): boolean {
  const isFirst = mine.counter === theirs.counter;
  const leftActor = isFirst ? mine.leftActor : mine.actor;
  const leftCounter = isFirst ? mine.leftCounter : theirs.counter - 1;
  return (
    leftActor === theirs.leftActor &&
    leftCounter === theirs.leftCounter &&
    mine.rightActor === theirs.rightActor &&
    mine.rightCounter === theirs.rightCounter &&
    mine.stamp + (theirs.stamp === 0 ? 0 : theirs.counter - mine.counter) === theirs.stamp
  );
}

/** Returns the index of the first run whose last counter is at least `counter`, or `runs.length` if there is none. */
function firstEndingAfter(runs: readonly OriginRun<unknown>[], counter: number): number {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (runs[middle]!.counter + runs[middle]!.length <= counter) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isSameDot(a: Dot | null, b: Dot | null): boolean {
  return a === b || (a !== null && b !== null && a.counter === b.counter && a.actor === b.actor);
}
