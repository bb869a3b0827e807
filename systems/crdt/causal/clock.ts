/**
 * The version vector: for each actor, the number of its updates that are known. It also represents the set of dots
 * (actor, n) with 1 <= n <= get(actor), which is how a remove records the updates that it has seen.
 *
 * A dot (actor, counter) permanently identifies one update. An actor numbers its updates 1, 2, 3, … and never reuses a
 * number, so an actor that may have lost its state must take a new name. See Parker et al. 1983, "Detection of mutual
 * inconsistency in distributed systems".
 */
import type { Knob } from "../../kit/knob.ts";
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import type { DotContext } from "./dot-context.ts";
import { demandActor } from "../arguments.ts";

/** The name of a writer. No two replicas may write under the same name. */
export type Actor = string;
/** Identifies an update by its actor, and its number among that actor's updates. */
export type Dot = { readonly actor: Actor; readonly counter: number };

/** How two clocks relate: "before" means that the first is dominated by the second. */
export type ClockOrder = "equal" | "before" | "after" | "concurrent";

/**
 * Up to this many actors, a lookup scans linearly instead of using binary search, because testing strings for equality
 * is cheaper than ordering them.
 */
export const SCANNED_MAX: Knob = { value: 8 };

/**
 * A frozen empty array that all new clocks share, because most clocks of deferred removes stay empty. Adding the first
 * dot replaces it.
 */
const NO_DOTS = Object.freeze<Dot[]>([]) as Dot[];

/** A version vector: for each actor, the number of its updates that are known. */
export class Clock {
  // Invariant: strictly ascending by actor, and no counter is zero. Dot objects are immutable, so clocks and stores can
  // share them.
  #dots: Dot[] = NO_DOTS;
  /** The index of the last lookup. Actors are often looked up or added in ascending order, which then needs no search. */
  #cursor = 0;

  /** Returns the smallest clock that contains these dots. */
  static of(dots: Iterable<Dot>): Clock {
    const clock = new Clock();
    for (const dot of dots) clock.raiseTo(dot);
    return clock;
  }

  /** True if the clock has no entries. */
  get isEmpty(): boolean {
    return this.#dots.length === 0;
  }

  /** The number of actors in the clock. */
  get size(): number {
    return this.#dots.length;
  }

  /** Returns the actor's counter, or 0 for an unknown actor. */
  get(actor: Actor): number {
    const dots = this.#dots;
    if (dots.length <= SCANNED_MAX.value) {
      for (let i = 0; i < dots.length; i++) if (dots[i]!.actor === actor) return dots[i]!.counter;
      return 0;
    }
    const i = this.#find(actor);
    return i < dots.length && dots[i]!.actor === actor ? dots[i]!.counter : 0;
  }

  /** The entries, sorted by actor. Do not modify the array. It is valid only until the clock changes. */
  get entries(): readonly Dot[] {
    return this.#dots;
  }

  /** True if the actor's counter is at least `counter`. */
  has(actor: Actor, counter: number): boolean {
    return counter <= this.get(actor);
  }

  /** Raises the actor's counter to `counter` if it is lower. */
  raise(actor: Actor, counter: number): void {
    if (counter > this.get(actor)) this.raiseTo({ actor, counter });
  }

  /** Like `raise`, but stores the given dot object without copying it. */
  raiseTo(dot: Dot): void {
    if (dot.counter <= 0) return;
    const dots = this.#dots;
    if (dots.length === 0) {
      this.#dots = [dot];
      return;
    }
    const i = this.#find(dot.actor);
    if (i === dots.length) dots.push(dot);
    else if (dots[i]!.actor !== dot.actor) dots.splice(i, 0, dot);
    else if (dots[i]!.counter < dot.counter) dots[i] = dot;
  }

  /** Removes the actor's entry. */
  delete(actor: Actor): void {
    const i = this.#find(actor);
    if (this.#dots[i]?.actor === actor) this.#dots.splice(i, 1);
  }

  /** Merges `other` into this clock, by taking the maximum of each actor's counters. */
  merge(other: Clock): void {
    for (let i = 0; i < other.#dots.length; i++) {
      const dot = other.#dots[i]!;
      // Fast path: merged clocks usually have the same actors, so the entries at index `i` match.
      if (i >= this.#dots.length || this.#dots[i]!.actor !== dot.actor) this.raiseTo(dot);
      else if (this.#dots[i]!.counter < dot.counter) this.#dots[i] = dot;
    }
  }

  /** Keeps only the entries for which `keeps` returns true. */
  retain(keeps: (actor: Actor, counter: number) => boolean): void {
    const dots = this.#dots;
    let kept = 0;
    for (let i = 0; i < dots.length; i++) {
      const dot = dots[i]!;
      if (keeps(dot.actor, dot.counter)) dots[kept++] = dot;
    }
    truncate(dots, kept);
  }

  /** Drops each entry whose counter is covered by the other clock (reset-remove). */
  resetRemove(other: Clock): void {
    const dots = this.#dots;
    if (dots.length === 0 || other.isEmpty) return;
    let kept = 0;
    for (let i = 0; i < dots.length; i++) {
      const dot = dots[i]!;
      if (dot.counter > other.get(dot.actor)) dots[kept++] = dot;
    }
    truncate(dots, kept);
  }

  /**
   * Merges two clocks of live (not removed) dots, given the causal context of each side. A dot stays if both clocks
   * hold it, or if one holds it and the other side has never seen it. Each clock holds only an actor's newest dot.
   */
  joinLive(seen: DotContext, theirs: Clock, theirsSeen: DotContext): void {
    if (this.equals(theirs)) return;
    const dots = this.#dots;
    let kept = 0;
    for (let i = 0; i < dots.length; i++) {
      const dot = dots[i]!;
      if (theirs.get(dot.actor) === dot.counter || !theirsSeen.has(dot.actor, dot.counter)) dots[kept++] = dot;
    }
    truncate(dots, kept);
    for (const dot of theirs.#dots) if (!seen.has(dot.actor, dot.counter)) this.raiseTo(dot);
  }

  /** True when every dot of the other clock is in this one. */
  covers(other: Clock): boolean {
    const dots = other.#dots;
    for (let i = 0; i < dots.length; i++) if (dots[i]!.counter > this.get(dots[i]!.actor)) return false;
    return true;
  }

  /** True if both clocks have the same entries. */
  equals(other: Clock): boolean {
    const { length } = this.#dots;
    if (length !== other.#dots.length) return false;
    for (let i = 0; i < length; i++) {
      const mine = this.#dots[i]!;
      const theirs = other.#dots[i]!;
      if (mine !== theirs && (mine.counter !== theirs.counter || mine.actor !== theirs.actor)) return false;
    }
    return true;
  }

  /** True if the predicate is true for any entry. */
  some(holds: (actor: Actor, counter: number) => boolean): boolean {
    for (let i = 0; i < this.#dots.length; i++) if (holds(this.#dots[i]!.actor, this.#dots[i]!.counter)) return true;
    return false;
  }

  /** Returns the causal order of this clock and the other. */
  compare(other: Clock): ClockOrder {
    const isAfter = this.covers(other);
    const isBefore = other.covers(this);
    if (isAfter) return isBefore ? "equal" : "after";
    return isBefore ? "before" : "concurrent";
  }

  /** Returns the pointwise minimum, which is the greatest clock that both clocks cover. */
  greatestLowerBound(other: Clock): Clock {
    const result = new Clock();
    for (const { actor, counter } of this.#dots) result.raise(actor, Math.min(counter, other.get(actor)));
    return result;
  }

  /** Returns a new clock with only the entries whose actor and counter are the same in both clocks. */
  intersection(other: Clock): Clock {
    const result = this.copy();
    result.retain((actor, counter) => other.get(actor) === counter);
    return result;
  }

  /** Returns the dot for the actor's next update, without changing the clock. */
  next(actor: Actor): Dot {
    return { actor: demandActor(actor), counter: this.get(actor) + 1 };
  }

  /** Returns an independent copy. */
  copy(): Clock {
    const result = new Clock();
    if (this.#dots.length > 0) result.#dots = this.#dots.slice();
    return result;
  }

  /** Visits the entries in the order of actors. */
  forEach(visit: (actor: Actor, counter: number) => void): void {
    for (let i = 0; i < this.#dots.length; i++) visit(this.#dots[i]!.actor, this.#dots[i]!.counter);
  }

  /** Returns the entries in a new array. */
  dots(): Dot[] {
    return this.#dots.slice();
  }

  /** Encodes the clock. */
  write(writer: ByteWriter): void {
    writer.uint(this.#dots.length);
    for (let i = 0; i < this.#dots.length; i++) writeDot(writer, this.#dots[i]!);
  }

  /** Decodes a clock that `write` encoded. */
  static read(reader: ByteReader): Clock {
    const result = new Clock();
    const count = reader.count("the number of actors in a clock", 2);
    if (count === 0) return result;
    const dots: Dot[] = [];
    for (let i = 0; i < count; i++) {
      const actor = reader.name("an actor of a clock");
      if (i > 0 && compareText(dots[i - 1]!.actor, actor) >= 0) reader.fail("the actors of a clock are not ascending.");
      const counter = reader.uint("a counter of a clock");
      if (counter === 0) reader.fail("a clock holds a counter of zero.");
      dots.push({ actor, counter });
    }
    // Store an exact-size copy, because `push` leaves unused capacity, which wastes memory in a state with many clocks.
    result.#dots = dots.slice();
    return result;
  }

  /** Returns the index of the actor's entry, or the index at which it would be inserted. */
  #find(actor: Actor): number {
    const dots = this.#dots;
    let low = 0;
    let high = dots.length;
    if (high > SCANNED_MAX.value) {
      if (dots[this.#cursor]?.actor === actor) return this.#cursor;
      if (dots[this.#cursor + 1]?.actor === actor) return ++this.#cursor;
      if (compareText(dots[high - 1]!.actor, actor) < 0) return high;
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareText(dots[middle]!.actor, actor) < 0) low = middle + 1;
      else high = middle;
    }
    this.#cursor = low;
    return low;
  }
}

/** Shortens the array to `length`. It pops, because a few pops are cheaper than assigning to `length`. */
export function truncate(array: unknown[], length: number): void {
  while (array.length > length) array.pop();
}

export function writeDot(writer: ByteWriter, dot: Dot): void {
  writer.name(dot.actor);
  writer.uint(dot.counter);
}

export function readDot(reader: ByteReader): Dot {
  const actor = reader.name("the actor of a dot");
  const counter = reader.uint("the counter of a dot");
  if (counter === 0) reader.fail("a dot has a counter of zero.");
  return { actor, counter };
}
