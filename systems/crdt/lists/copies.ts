/**
 * Records which elements of a Fugue or RGA list are copies of deleted ones. An undo restores deleted elements by
 * inserting copies, and cursors follow these records from an element to its copy. The set only grows, and merges by
 * union.
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, type Dot, readDot, writeDot } from "../causal/clock.ts";
import { readMarker, writeMarker } from "../extensions.ts";
import { readPositive } from "./list-op-encoding.ts";
import type { DotRange } from "./origin-run.ts";

/** A range of elements that copy the equally long range which begins at `source`. */
export type Copy = DotRange & { readonly source: Dot };

export class Copies {
  /**
   * The copies, by the actor of the copied elements. Each array is in descending order of the source's counter, because
   * undos restore newer elements first, so most copies can be appended.
   */
  readonly #bySource: Map<Actor, Copy[]> = new Map();
  #lengthMax = 0;

  add(copy: Copy): void {
    const all = this.#bySource.get(copy.source.actor);
    if (all === undefined) this.#bySource.set(copy.source.actor, [copy]);
    else if (compare(all.at(-1)!, copy) > 0) all.push(copy);
    else {
      const at = countWhile(all, (other) => compare(other, copy) > 0);
      if (compare(all[at]!, copy) !== 0) all.splice(at, 0, copy);
    }
    this.#lengthMax = Math.max(this.#lengthMax, copy.length);
  }

  /** Returns the copies that were made of any of `count` consecutive elements, starting at the given dot. */
  of({ actor, counter }: Dot, count: number = 1): Copy[] {
    const all = this.#bySource.get(actor) ?? [];
    const found: Copy[] = [];
    for (let i = countWhile(all, ({ source }) => source.counter >= counter + count); i < all.length; i++) {
      const { source, length } = all[i]!;
      if (source.counter + this.#lengthMax <= counter) break;
      if (counter < source.counter + length) found.push(all[i]!);
    }
    return found.reverse();
  }

  /** Returns all copies, in an order that is the same on every replica. */
  toArray(): Copy[] {
    return [...this.#bySource.keys()].sort(compareText).flatMap((actor) => this.#bySource.get(actor)!.toReversed());
  }
}

/**
 * Encodes a list's records of elements that an undo has restored as copies: an extension marker (extensions.ts) with
 * their number, and then each record. Writes nothing if there are none.
 */
export function writeCopies(writer: ByteWriter, copies: readonly Copy[]): void {
  writeMarker(writer, copies.length);
  for (const copy of copies) {
    writeDot(writer, copy);
    writer.uint(copy.length);
    writeDot(writer, copy.source);
  }
}

export function readCopies(reader: ByteReader): Copy[] {
  const copies: Copy[] = [];
  for (let count = readMarker(reader, "the number of copies", reader.remaining); count > 0; count--) {
    const copy = { ...readDot(reader), length: readPositive(reader, "the length of a copy"), source: readDot(reader) };
    if (copies.length > 0 && compare(copies.at(-1)!, copy) >= 0) reader.fail("the copies are not ascending.");
    copies.push(copy);
  }
  return copies;
}

function compare(a: Copy, b: Copy): number {
  const bySource = compareText(a.source.actor, b.source.actor) || a.source.counter - b.source.counter;
  return bySource || compareText(a.actor, b.actor) || a.counter - b.counter || a.length - b.length;
}

/** Returns the length of the prefix for which `holds` is true, by binary search. */
function countWhile(sorted: readonly Copy[], holds: (copy: Copy) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(sorted[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
