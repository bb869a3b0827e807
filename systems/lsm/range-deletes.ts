/** Range deletes, indexed by key. */
import { compareRanges } from "../storage/compare.ts";
import { compareKeys, countLeading } from "./bytes.ts";

/** A range tombstone: hides the entries from `start` (inclusive) to `end` (exclusive) with lower sequence numbers. */
export type RangeDelete = { readonly start: Uint8Array; readonly end: Uint8Array; readonly sequence: number };

/**
 * A key range, from `start` to the next fragment's start, with the ascending sequence numbers of the deletes covering
 * it.
 */
type Fragment = { readonly start: Uint8Array; readonly sequences: number[] };

export class RangeDeletes {
  /** All range deletes, oldest first. */
  readonly all: RangeDelete[] = [];
  readonly #fragments: Fragment[] = [];

  constructor(all: readonly RangeDelete[] = []) {
    for (const each of all) this.add(each);
  }

  /** Adds a range delete, which must be newer than all those added before. */
  add(range: RangeDelete): void {
    this.all.push(range);
    const first = this.#split(range.start);
    const end = this.#split(range.end);
    for (let i = first; i < end; i++) this.#fragments[i]!.sequences.push(range.sequence);
  }

  /** The sequence number of the newest range delete up to `sequenceMax` that covers a key; 0 if there is none. */
  covering(key: Uint8Array, start: number, end: number, sequenceMax: number): number {
    return this.all.length === 0 ? 0 : this.#search(key, start, end, sequenceMax);
  }

  #search(key: Uint8Array, start: number, end: number, sequenceMax: number): number {
    const count = countLeading(
      this.#fragments,
      (fragment) => compareRanges(fragment.start, 0, fragment.start.length, key, start, end) <= 0,
    );
    return count === 0 ? 0 : (this.#fragments[count - 1]!.sequences.findLast((each) => each <= sequenceMax) ?? 0);
  }

  /** Ensures that a fragment starts at `key`, splitting one if necessary, and returns its index. */
  #split(key: Uint8Array): number {
    const fragments = this.#fragments;
    const at = countLeading(fragments, ({ start }) => compareKeys(start, key) < 0);
    if (at === fragments.length || compareKeys(fragments[at]!.start, key) !== 0)
      fragments.splice(at, 0, { start: key, sequences: at === 0 ? [] : [...fragments[at - 1]!.sequences] });
    return at;
  }
}
