/**
 * The causal context: the set of dots (update ids) that a state has seen, as intervals for each actor. It is also known
 * as a version vector with exceptions.
 *
 * A replica that gets every update in order holds one interval [1, n] for each actor. Deltas and reordered operations
 * leave gaps, which must be kept: a later merge would treat a dot that was claimed but never seen as removed. A plain
 * version vector would instead need the causal delta-merging condition of Almeida, Shoker, Baquero 2018, "Delta state
 * replicated data types".
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, Clock, type Dot, SCANNED_MAX } from "./clock.ts";
import { demandActor, refuse } from "../arguments.ts";

/** A causal context: a set of dots that may have gaps, stored as intervals per actor. */
export class DotContext {
  // Invariant: #actors is strictly ascending. #ranges[i] is [low, high, low, high, …] with low <= high, and each low is
  // at least two above the previous high, because adjacent intervals are merged.
  #actors: Actor[] = [];
  #ranges: number[][] = [];

  /** True if the context contains no dots. */
  get isEmpty(): boolean {
    return this.#actors.length === 0;
  }

  /** True if the context contains the dot (actor, counter). */
  has(actor: Actor, counter: number): boolean {
    const ranges = this.#rangesOf(actor);
    if (ranges === null) return false;
    if (counter <= ranges[1]!) return counter >= ranges[0]!;
    const i = firstEndingAt(ranges, counter);
    return i < ranges.length && ranges[i]! <= counter;
  }

  /** True if the context contains all of the actor's dots from `low` to `high`. */
  hasRange(actor: Actor, low: number, high: number): boolean {
    const ranges = this.#rangesOf(actor);
    if (ranges === null) return false;
    const i = firstEndingAt(ranges, high);
    return i < ranges.length && ranges[i]! <= low;
  }

  /** Returns the actor's intervals clipped to the range from `low` to `high`, as [low, high, low, high, …]. */
  within(actor: Actor, low: number, high: number): number[] {
    const ranges = this.#rangesOf(actor);
    const parts: number[] = [];
    if (ranges === null) return parts;
    for (let i = firstEndingAt(ranges, low); i < ranges.length && ranges[i]! <= high; i += 2) {
      parts.push(Math.max(low, ranges[i]!), Math.min(high, ranges[i + 1]!));
    }
    return parts;
  }

  /** True if the contexts share a dot. The cost is proportional to the number of intervals in `other`. */
  intersects(other: DotContext): boolean {
    for (let i = 0; i < other.#actors.length; i++) {
      const mine = this.#rangesOf(other.#actors[i]!);
      if (mine === null) continue;
      const theirs = other.#ranges[i]!;
      for (let j = 0; j < theirs.length; j += 2) {
        const k = firstEndingAt(mine, theirs[j]!);
        if (k < mine.length && mine[k]! <= theirs[j + 1]!) return true;
      }
    }
    return false;
  }

  /** True if the context has an actor that sorts at or after `actor`. */
  hasActorFrom(actor: Actor): boolean {
    return this.#find(actor) < this.#actors.length;
  }

  /** Returns the largest n such that the context contains the actor's dots 1 to n. */
  contiguous(actor: Actor): number {
    const ranges = this.#rangesOf(actor);
    return ranges !== null && ranges[0] === 1 ? ranges[1]! : 0;
  }

  /** Returns the actor's largest counter, or 0 if there is none. */
  max(actor: Actor): number {
    const ranges = this.#rangesOf(actor);
    return ranges === null ? 0 : ranges[ranges.length - 1]!;
  }

  /** Returns the actor's smallest counter, or Infinity if there is none. */
  min(actor: Actor): number {
    return this.#rangesOf(actor)?.[0] ?? Infinity;
  }

  /** Returns the dot for the actor's next update, without changing the context. */
  next(actor: Actor): Dot {
    return { actor: demandActor(actor), counter: this.max(actor) + 1 };
  }

  /** Adds one dot. Returns true if the actor's gapless prefix grew. */
  add(actor: Actor, counter: number): boolean {
    return this.addRange(actor, counter, counter);
  }

  /** Adds the dots from `low` to `high`, inclusive. Returns true if the actor's gapless prefix grew. */
  addRange(actor: Actor, low: number, high: number): boolean {
    if (this.#actors.length === 0) {
      // Most contexts have only one actor. Assign one-element arrays, because with `push` V8 would reserve 17 elements.
      this.#actors = [actor];
      this.#ranges = [[low, high]];
      return low === 1;
    }
    const at = this.#find(actor);
    if (this.#actors[at] !== actor) {
      this.#actors.splice(at, 0, actor);
      this.#ranges.splice(at, 0, [low, high]);
      return low === 1;
    }
    const ranges = this.#ranges[at]!;
    const last = ranges.length - 1;
    if (low > ranges[last]! + 1) {
      ranges.push(low, high);
      return false;
    }
    if (low >= ranges[last - 1]!) {
      if (high <= ranges[last]!) return false;
      ranges[last] = high;
      return last === 1 && ranges[0] === 1;
    }
    if (low >= ranges[0]! && high <= ranges[1]!) return false;
    const before = ranges[0] === 1 ? ranges[1]! : 0;
    const first = firstEndingAt(ranges, low - 1);
    let end = first;
    let newLow = low;
    let newHigh = high;
    while (end < ranges.length && ranges[end]! <= high + 1) {
      newLow = Math.min(newLow, ranges[end]!);
      newHigh = Math.max(newHigh, ranges[end + 1]!);
      end += 2;
    }
    if (end - first !== 2) ranges.splice(first, end - first, newLow, newHigh);
    ranges[first] = newLow;
    ranges[first + 1] = newHigh;
    return ranges[0] === 1 && ranges[1]! > before;
  }

  /** Removes one dot, if the context has it. */
  delete(actor: Actor, counter: number): void {
    if (!this.has(actor, counter)) return;
    const at = this.#find(actor);
    const ranges = this.#ranges[at]!;
    const i = firstEndingAt(ranges, counter);
    if (ranges[i] === ranges[i + 1]) ranges.splice(i, 2);
    else if (ranges[i] === counter) ranges[i] = counter + 1;
    else if (ranges[i + 1] === counter) ranges[i + 1] = counter - 1;
    else ranges.splice(i + 1, 0, counter - 1, counter + 1);
    if (ranges.length > 0) return;
    this.#actors.splice(at, 1);
    this.#ranges.splice(at, 1);
  }

  /** Adds all dots of `other`. Returns true if any actor's gapless prefix grew. */
  merge(other: DotContext): boolean {
    let hasGrown = false;
    for (let i = 0; i < other.#actors.length; i++) {
      const actor = other.#actors[i]!;
      const ranges = other.#ranges[i]!;
      for (let j = 0; j < ranges.length; j += 2) if (this.addRange(actor, ranges[j]!, ranges[j + 1]!)) hasGrown = true;
    }
    return hasGrown;
  }

  /** Returns a new context with the dots that `other` lacks. */
  without(other: DotContext): DotContext {
    return this.#filtered(other, false);
  }

  /** Returns a new context with the dots that `other` has too. The cost depends on this context's intervals. */
  sharedWith(other: DotContext): DotContext {
    return this.#filtered(other, true);
  }

  #filtered(other: DotContext, keepsShared: boolean): DotContext {
    const result = new DotContext();
    for (let at = 0; at < this.#actors.length; at++) {
      const actor = this.#actors[at]!;
      const ranges = this.#ranges[at]!;
      const theirs = other.#rangesOf(actor) ?? [];
      for (let i = 0; i < ranges.length; i += 2) {
        const high = ranges[i + 1]!;
        let from = ranges[i]!;
        for (let j = firstEndingAt(theirs, from); j < theirs.length && theirs[j]! <= high; j += 2) {
          if (keepsShared) result.addRange(actor, Math.max(from, theirs[j]!), Math.min(high, theirs[j + 1]!));
          else if (from < theirs[j]!) result.addRange(actor, from, theirs[j]! - 1);
          from = theirs[j + 1]! + 1;
        }
        if (!keepsShared && from <= high) result.addRange(actor, from, high);
      }
    }
    return result;
  }

  /** True if the context has more than `count` dots. The cost depends on `count`, and not on the context's size. */
  hasMoreThan(count: number): boolean {
    let rest = count;
    for (const ranges of this.#ranges)
      for (let i = 0; i < ranges.length; i += 2) if ((rest -= ranges[i + 1]! - ranges[i]! + 1) < 0) return true;
    return false;
  }

  /** True if the context contains every dot of the clock. */
  covers(clock: Clock): boolean {
    for (const dot of clock.entries) {
      if (this.contiguous(dot.actor) < dot.counter) return false;
    }
    return true;
  }

  /** Returns the number of dots. */
  count(): number {
    let total = 0;
    this.forEachRange((_actor, low, high) => {
      total += high - low + 1;
    });
    return total;
  }

  /** Returns the version vector formed by each actor's gapless prefix. */
  vector(): Clock {
    const clock = new Clock();
    this.forEachRange((actor, low, high) => {
      if (low === 1) clock.raise(actor, high);
    });
    return clock;
  }

  /** Visits the intervals by actor, then ascending. */
  forEachRange(visit: (actor: Actor, low: number, high: number) => void): void {
    for (let i = 0; i < this.#actors.length; i++) {
      const ranges = this.#ranges[i]!;
      for (let j = 0; j < ranges.length; j += 2) visit(this.#actors[i]!, ranges[j]!, ranges[j + 1]!);
    }
  }

  /** Returns an independent copy. */
  copy(): DotContext {
    const result = new DotContext();
    for (let i = 0; i < this.#actors.length; i++) {
      result.#actors.push(this.#actors[i]!);
      result.#ranges.push(this.#ranges[i]!.slice());
    }
    return result;
  }

  /** Encodes each actor's name, its number of intervals, and each interval as the gap before it and its length - 1. */
  write(writer: ByteWriter): void {
    writer.uint(this.#actors.length);
    for (let i = 0; i < this.#actors.length; i++) {
      const ranges = this.#ranges[i]!;
      writer.name(this.#actors[i]!);
      writer.uint(ranges.length / 2);
      let previous = -1;
      for (let j = 0; j < ranges.length; j += 2) {
        writer.uint(ranges[j]! - previous - 2);
        writer.uint(ranges[j + 1]! - ranges[j]!);
        previous = ranges[j + 1]!;
      }
    }
  }

  /** Decodes a context that `write` encoded. */
  static read(reader: ByteReader): DotContext {
    const result = new DotContext();
    const count = reader.count("the number of actors in a context", 4);
    for (let i = 0; i < count; i++) {
      const actor = reader.name("an actor of a context");
      if (i > 0 && compareText(result.#actors[i - 1]!, actor) >= 0)
        reader.fail("the actors of a context are not ascending.");
      const ranges: number[] = [];
      const rangeCount = reader.count("the number of intervals of an actor", 2);
      if (rangeCount === 0) reader.fail("an actor of a context has no interval.");
      let previous = -1;
      for (let j = 0; j < rangeCount; j++) {
        const low = previous + 2 + reader.uint("the start of an interval");
        const high = low + reader.uint("the length of an interval");
        if (!Number.isSafeInteger(high)) reader.fail("an interval of a context ends beyond 2^53 - 1.");
        ranges.push(low, high);
        previous = high;
      }
      result.#actors.push(actor);
      result.#ranges.push(ranges.slice());
    }
    // Copy the arrays to free their unused capacity, which wastes memory in a table that has a context for each row.
    result.#actors = result.#actors.slice();
    result.#ranges = result.#ranges.slice();
    return result;
  }

  #rangesOf(actor: Actor): number[] | null {
    const actors = this.#actors;
    if (actors.length <= SCANNED_MAX.value) {
      for (let i = 0; i < actors.length; i++) if (actors[i] === actor) return this.#ranges[i]!;
      return null;
    }
    const i = this.#find(actor);
    return this.#actors[i] === actor ? this.#ranges[i]! : null;
  }

  #find(actor: Actor): number {
    const actors = this.#actors;
    let low = 0;
    let high = actors.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareText(actors[middle]!, actor) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * Returns the index in `ranges` of the low bound of the first interval that ends at or after `counter`, or
 * `ranges.length` if there is none.
 */
function firstEndingAt(ranges: readonly number[], counter: number): number {
  let low = 0;
  let high = ranges.length / 2;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ranges[middle * 2 + 1]! < counter) low = middle + 1;
    else high = middle;
  }
  return low * 2;
}

/**
 * Returns `seen.next(actor)`, the dot of the actor's next update. Throws CrdtError "out-of-range" if `seen` is not a
 * context, because callers easily pass the whole state by mistake.
 */
export function nextDot(seen: DotContext, actor: Actor): Dot {
  return typeof seen?.next === "function" ? seen.next(actor) : refuse(seen, "a context: pass state.seen");
}
