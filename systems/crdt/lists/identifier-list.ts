/**
 * A list CRDT in which each element has a position identifier, so that a deleted element needs no tombstone.
 *
 * Elements are sorted by identifier, and a dot that was seen but is not live was deleted. There are two costs, as in
 * Logoot, LSEQ and rust-crdt's List: identifiers grow with each edit nested inside another edit, and concurrent runs at
 * the same position can interleave. Use Fugue if that matters.
 */
import type { Actor } from "../causal/clock.ts";
import { agrees, type ContentKind } from "./content.ts";
import { DotContext } from "../causal/dot-context.ts";
import { compareLevels, LEVEL, type Level, type Path, placeBetween } from "./identifier.ts";
import {
  continuesIdentifiers,
  doubleSpent,
  type IdentifierInsert,
  type IdentifierOp,
  type IdentifierRun,
  isSamePlace,
  translate,
} from "./identifier-run.ts";
import type { DotRange } from "./origin-run.ts";
import { RunIndex } from "./run-index.ts";
import { RunTree } from "./run-tree.ts";
import { type Span, spansIn } from "./span.ts";
import { type Violation, violation } from "../violation.ts";
import { validateCount } from "../arguments.ts";

/**
 * The largest magnitude of an identifier's digit, 2^51. Encodings hold differences of digits, which must stay below
 * 2^52.
 */
const DIGIT_MAX = 2_251_799_813_685_248;

/** The state of a list ordered by identifier paths. */
export class IdentifierList<C> {
  readonly kind: ContentKind<C>;
  readonly seen: DotContext = new DotContext();
  // Invariants: #tree is strictly ascending by identifier, every run is also in #index, and every live dot is in
  // `seen`.
  readonly #tree: RunTree<IdentifierRun<C>> = new RunTree();
  readonly #index: RunIndex<IdentifierRun<C>> = new RunIndex();
  readonly #actors: Actor[] = [];
  readonly #numbers: Map<Actor, number> = new Map();
  /**
   * True if elements were deleted before the first run. It plays the role of a run's `hasGhosts` for the start of the
   * list.
   */
  #hasGhostsFirst = false;
  /**
   * The counter of the last element that the local writer inserted. It moves back when the writer deletes that element,
   * as with a backspace. An insert directly after this element continues the same run.
   */
  #tail = 0;
  #writer = -1;

  constructor(kind: ContentKind<C>) {
    this.kind = kind;
  }

  get length(): number {
    return this.#tree.live;
  }

  read(): C {
    const parts: C[] = [];
    for (const run of this.#tree) parts.push(run.content);
    return this.kind.join(parts);
  }

  runCount(): number {
    let count = 0;
    for (const _run of this.#tree) count += 1;
    return count;
  }

  runs(): Iterable<IdentifierRun<C>> {
    return this.#tree;
  }

  actors(): readonly Actor[] {
    return this.#actors;
  }

  /** Returns the actor's index in the actor table, adding the actor if it is new. */
  actorNumber(actor: Actor): number {
    let number = this.#numbers.get(actor);
    if (number === undefined) {
      number = this.#actors.length;
      this.#numbers.set(actor, number);
      this.#actors.push(actor);
    }
    return number;
  }

  /** Appends a run while decoding. The caller must have checked the order and the dots. */
  load(run: IdentifierRun<C>): void {
    this.#tree.insertAfter(this.#tree.last(), run);
    this.#index.insert(run);
  }

  /** Prepares an insert before the element at `position`, or at the end. The position must be in range. */
  prepareInsert(actor: Actor, position: number, content: C): IdentifierInsert<C> {
    this.#writer = this.actorNumber(actor);
    const count = this.kind.lengthOf(content);
    const low = position === 0 ? null : this.#pathAt(position - 1);
    const high = position === this.length ? null : this.#pathAt(position);
    const deletionGapTime = this.#hasGhostsAt(position) ? this.#time() : null;
    const continuesOwnRun = low !== null && low.at(-2) === this.#writer && low.at(-1) === this.#tail;
    const { prefix, digit } = placeBetween({ low, high, count, deletionGapTime, continuesOwnRun });
    const levels: Level[] = [];
    for (let i = 0; i < prefix.length; i += LEVEL) {
      levels.push({ digit: prefix[i]!, actor: this.#actors[prefix[i + 1]!]!, counter: prefix[i + 2]! });
    }
    return { kind: "insert", dot: this.seen.next(actor), prefix: levels, digit, content };
  }

  /** Returns the dots of `count` elements starting at `position`. The range must be within the list. */
  rangesAt(position: number, count: number): DotRange[] {
    const ranges: DotRange[] = [];
    if (count === 0) return ranges;
    const start = this.#tree.locate(position);
    let run: IdentifierRun<C> | null = start.run;
    let { offset } = start;
    let rest = count;
    while (rest > 0 && run !== null) {
      const length = Math.min(rest, run.length - offset);
      ranges.push({ actor: this.#actors[run.actor]!, counter: run.counter + offset, length });
      rest -= length;
      offset = 0;
      run = this.#tree.next(run);
    }
    return ranges;
  }

  /**
   * Returns the positions and content of the elements in a range of dots, in dot order. Elements that are not live are
   * omitted.
   */
  spansOf(range: DotRange): Span<C>[] {
    const actor = this.#numbers.get(range.actor);
    return spansIn({ kind: this.kind, tree: this.#tree, index: this.#index, actor }, range);
  }

  /**
   * True if elements were deleted from the gap at `position`. Text that its own writer removed by backspacing does not
   * count.
   */
  #hasGhostsAt(position: number): boolean {
    if (position === 0) return this.#hasGhostsFirst;
    const { run, offset } = this.#tree.locate(position - 1);
    return offset === run.length - 1 && run.hasGhosts;
  }

  /** Returns a Lamport timestamp: one more than the largest counter of any actor that this list has seen. */
  #time(): number {
    let time = 0;
    this.seen.forEachRange((_actor, _low, high) => {
      time = Math.max(time, high);
    });
    return time + 1;
  }

  apply(op: IdentifierOp<C>): void {
    if (op.kind === "delete") {
      for (const range of op.ranges) {
        const high = range.counter + range.length - 1;
        const actor = this.#numbers.get(range.actor);
        this.seen.addRange(range.actor, range.counter, high);
        if (actor !== undefined) this.#removeRange(actor, range.counter, high);
      }
      return;
    }
    const prefix: number[] = [];
    for (const level of op.prefix) prefix.push(level.digit, this.actorNumber(level.actor), level.counter);
    this.#insertUnseen({
      actor: this.actorNumber(op.dot.actor),
      counter: op.dot.counter,
      length: this.kind.lengthOf(op.content),
      prefix,
      digit: op.digit,
      content: op.content,
      isLive: true,
      hasGhosts: false,
      leaf: null,
    });
    this.seen.addRange(op.dot.actor, op.dot.counter, op.dot.counter + this.kind.lengthOf(op.content) - 1);
  }

  validateOp(op: IdentifierOp<C>): Violation | null {
    if (op.kind === "delete") return this.#validateDelete(op.ranges);
    const { dot } = op;
    this.kind.check(op.content);
    const length = this.kind.lengthOf(op.content);
    const digits = [op.digit + length, ...op.prefix.map((level) => level.digit)];
    const isInRange = (digit: number): boolean => Number.isInteger(digit) && Math.abs(digit) <= DIGIT_MAX;
    if (length === 0 || validateCount(dot.actor, dot.counter) !== null || !digits.every(isInRange)) {
      return violation("out-of-range", "an insert holds no element, or its dot or a digit is out of range.");
    }
    const have = this.seen.contiguous(dot.actor);
    if (dot.counter > have + 1) {
      return violation("missing-dots", `insert ${dot.counter} of "${dot.actor}" came before ${have + 1}.`);
    }
    for (const level of op.prefix) {
      if (!this.seen.has(level.actor, level.counter)) {
        return violation(
          "missing-dots",
          `the element ${level.counter} of "${level.actor}" in the identifier has not arrived.`,
        );
      }
    }
    const actor = this.#numbers.get(dot.actor);
    const known = actor === undefined ? undefined : this.#index.find(actor, dot.counter);
    if (known === undefined) return null;
    const path = op.prefix.flatMap((level) => [level.digit, this.#numbers.get(level.actor) ?? -1, level.counter]);
    const isSame =
      isSamePlace(known, dot.counter, path, op.digit) && this.#hasSameContent(known.actor, dot.counter, op.content);
    return isSame ? null : doubleSpent(dot.actor, dot.counter);
  }

  merge(other: IdentifierList<C>): void {
    const numbers = other.#actors.map((actor) => this.actorNumber(actor));
    other.seen.forEachRange((actor, low, high) => {
      const theirNumber = other.#numbers.get(actor);
      const theirs = theirNumber === undefined ? [] : other.#index.overlapping(theirNumber, low, high);
      this.#removeAllBut(this.#numbers.get(actor), low, high, theirs);
    });
    if (this.seen.isEmpty) this.#copyRuns(other, numbers);
    else this.#insertNews(other, numbers);
    this.seen.merge(other.seen);
  }

  /**
   * Inserts the live elements of `other` whose dots this list has never seen. `numbers` maps the actor numbers of
   * `other` to those of this list.
   */
  #insertNews(other: IdentifierList<C>, numbers: readonly number[]): void {
    other.seen.forEachRange((actor, low, high) => {
      const number = other.#numbers.get(actor);
      if (number === undefined || this.seen.hasRange(actor, low, high)) return;
      const news = [
        low,
        ...this.seen.within(actor, low, high).map((bound, i) => (i % 2 === 0 ? bound - 1 : bound + 1)),
        high,
      ];
      for (let i = 0; i < news.length; i += 2) {
        const from = news[i]!;
        const to = news[i + 1]!;
        for (const run of from > to ? [] : other.#index.overlapping(number, from, to)) {
          const start = Math.max(0, from - run.counter);
          this.#insertRun(this.#cut(translate(run, numbers), start, Math.min(run.length, to - run.counter + 1)));
        }
      }
    });
  }

  #copyRuns(other: IdentifierList<C>, numbers: readonly number[]): void {
    for (const run of other.#tree) {
      this.load({ ...translate(run, numbers), content: this.kind.slice(run.content, 0, run.length) });
    }
  }

  validateMerge(other: IdentifierList<C>): Violation | null {
    const numbers = other.#actors.map((actor) => this.#numbers.get(actor) ?? -1);
    for (const run of other.#tree) {
      const known = this.#index.find(numbers[run.actor]!, run.counter);
      if (known === undefined) continue;
      const path = run.prefix.map((part, i) => (i % LEVEL === 1 ? numbers[part]! : part));
      const isSame =
        isSamePlace(known, run.counter, path, run.digit) && this.#hasSameContent(known.actor, run.counter, run.content);
      if (!isSame) return doubleSpent(other.#actors[run.actor]!, run.counter);
    }
    return null;
  }

  /** True if `content` matches the live elements that this list holds for the actor's dots from `counter` on. */
  #hasSameContent(actor: number, counter: number, content: C): boolean {
    const known = this.#index.overlapping(actor, counter, counter + this.kind.lengthOf(content) - 1);
    return agrees(this.kind, known, counter, content);
  }

  /**
   * Inserts those elements of `run` whose dots this list has not seen. It copies the run, and the caller must add the
   * dots to `seen`.
   */
  #insertUnseen(run: IdentifierRun<C>): void {
    const actor = this.#actors[run.actor]!;
    const end = run.counter + run.length - 1;
    if (this.seen.hasRange(actor, run.counter, end)) return;
    const known = this.seen.within(actor, run.counter, end);
    let from = 0;
    for (let i = 0; i < known.length; i += 2) {
      this.#insertRun(this.#cut(run, from, known[i]! - run.counter));
      from = known[i + 1]! - run.counter + 1;
    }
    this.#insertRun(this.#cut(run, from, run.length));
  }

  /**
   * Inserts a run at its sorted position. Existing elements may sort between its elements, so it is inserted in as many
   * pieces as needed.
   */
  #insertRun(run: IdentifierRun<C>): void {
    let rest = run;
    while (rest.length > 0) {
      const first = rest;
      const after = this.#tree.lastBefore((other) => this.#compare(other, 0, first, 0) < 0);
      if (after !== null) {
        const before = countBelow(after.length, (offset) => this.#compare(after, offset, first, 0) < 0);
        if (before < after.length) this.#split(after, before);
      }
      const next = after === null ? this.#tree.first() : this.#tree.next(after);
      const fitting =
        next === null ? rest.length : countBelow(rest.length, (offset) => this.#compare(first, offset, next, 0) < 0);
      if (fitting === 0) throw new Error("internal error: two live elements have the same identifier");
      this.#place(after, this.#cut(rest, 0, fitting));
      rest = this.#cut(rest, fitting, rest.length);
    }
  }

  #place(after: IdentifierRun<C> | null, run: IdentifierRun<C>): void {
    if (run.actor === this.#writer) this.#tail = run.counter + run.length - 1;
    if (after !== null && continuesIdentifiers(after, run)) {
      after.length += run.length;
      after.content = this.kind.append(after.content, run.content);
      this.#tree.changeLive(after, run.length);
      return;
    }
    this.#tree.insertAfter(after, run);
    this.#index.insert(run);
  }

  /**
   * Compares the identifiers of two elements, each given by a run and an offset. Returns a negative number if the first
   * sorts earlier.
   */
  #compare(a: IdentifierRun<C>, offsetA: number, b: IdentifierRun<C>, offsetB: number): number {
    const p = a.prefix;
    const q = b.prefix;
    if (p !== q) {
      const length = Math.min(p.length, q.length);
      for (let i = 0; i < length; i += LEVEL) {
        const order = compareLevels(p[i]!, p[i + 1]!, p[i + 2]!, q[i]!, q[i + 1]!, q[i + 2]!, this.#actors);
        if (order !== 0) return order;
      }
      if (p.length !== q.length) return this.#compareUneven(a, offsetA, b, offsetB);
    }
    if (a.digit + offsetA !== b.digit + offsetB) return a.digit + offsetA - b.digit - offsetB;
    return compareLevels(
      a.digit + offsetA,
      a.actor,
      a.counter + offsetA,
      b.digit + offsetB,
      b.actor,
      b.counter + offsetB,
      this.#actors,
    );
  }

  /**
   * Compares two elements when one run's prefix is a proper prefix of the other's. It compares the last level of the
   * shorter identifier with the same level of the longer one. If they are equal, the shorter identifier sorts first.
   */
  #compareUneven(a: IdentifierRun<C>, offsetA: number, b: IdentifierRun<C>, offsetB: number): number {
    if (a.prefix.length > b.prefix.length) return -this.#compareUneven(b, offsetB, a, offsetA);
    const at = a.prefix.length;
    const digit = b.prefix[at]!;
    const actor = b.prefix[at + 1]!;
    const counter = b.prefix[at + 2]!;
    const order = compareLevels(a.digit + offsetA, a.actor, a.counter + offsetA, digit, actor, counter, this.#actors);
    return order === 0 ? -1 : order;
  }

  #pathAt(position: number): Path {
    const { run, offset } = this.#tree.locate(position);
    return [...run.prefix, run.digit + offset, run.actor, run.counter + offset];
  }

  /**
   * Removes the actor's elements with counters from `low` to `high`, except those that are still live in the other
   * list. `theirs` has that list's runs, ascending by counter.
   */
  #removeAllBut(actor: number | undefined, low: number, high: number, theirs: readonly IdentifierRun<C>[]): void {
    if (actor === undefined) return;
    const gaps: number[] = [];
    let from = low;
    for (const run of theirs) {
      if (run.counter > from) gaps.push(from, run.counter - 1);
      from = run.counter + run.length;
    }
    if (from <= high) gaps.push(from, high);
    const mine = this.#index.overlapping(actor, low, high);
    let at = 0;
    for (const run of mine) {
      const end = run.counter + run.length - 1;
      while (at < gaps.length && gaps[at + 1]! < run.counter) at += 2;
      for (let i = at; i < gaps.length && gaps[i]! <= end; i += 2)
        this.#removeRange(actor, Math.max(gaps[i]!, run.counter), Math.min(gaps[i + 1]!, end));
    }
  }

  #removeRange(actor: number, low: number, high: number): void {
    for (const found of this.#index.overlapping(actor, low, high)) {
      let run = found;
      if (run.counter < low) run = this.#split(run, low - run.counter);
      if (run.counter + run.length - 1 > high) this.#split(run, high - run.counter + 1);
      this.#noteGhosts(run);
      this.#tree.remove(run);
      this.#index.remove(run);
    }
  }

  #noteGhosts(run: IdentifierRun<C>): void {
    const end = run.counter + run.length - 1;
    if (run.actor === this.#writer && end === this.#tail) {
      this.#tail = run.counter - 1;
      if (!run.hasGhosts) return;
    }
    const previous = this.#tree.previous(run);
    if (previous === null) this.#hasGhostsFirst = true;
    else previous.hasGhosts = true;
  }

  #split(run: IdentifierRun<C>, offset: number): IdentifierRun<C> {
    const right = this.#cut(run, offset, run.length);
    run.content = this.kind.slice(run.content, 0, offset);
    this.#tree.changeLive(run, offset - run.length);
    run.length = offset;
    right.hasGhosts = run.hasGhosts;
    run.hasGhosts = false;
    this.#tree.insertAfter(run, right);
    this.#index.insert(right);
    return right;
  }

  /**
   * Returns a new run with the elements of `run` from offset `from` up to but excluding `to`. Its length is 0 if that
   * range is empty.
   */
  #cut(run: IdentifierRun<C>, from: number, to: number): IdentifierRun<C> {
    return {
      actor: run.actor,
      counter: run.counter + from,
      length: Math.max(0, to - from),
      prefix: run.prefix,
      digit: run.digit + from,
      content: this.kind.slice(run.content, from, to),
      isLive: true,
      hasGhosts: false,
      leaf: null,
    };
  }

  #validateDelete(ranges: readonly DotRange[]): Violation | null {
    for (const range of ranges) {
      if (range.counter < 1 || range.length < 1)
        return violation("out-of-range", "a deleted range is empty or not positive.");
      const end = range.counter + range.length - 1;
      if (!this.seen.hasRange(range.actor, range.counter, end)) {
        return violation("missing-dots", `the delete of ${end} of "${range.actor}" came before its insert.`);
      }
    }
    return null;
  }
}

/**
 * Returns the number of offsets below `length` for which `holds` is true, by binary search. `holds` must be true up to
 * some offset and false from there on.
 */
function countBelow(length: number, holds: (offset: number) => boolean): number {
  if (length > 0 && holds(length - 1)) return length;
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
