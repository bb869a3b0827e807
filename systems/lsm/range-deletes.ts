/** Range deletes, indexed by key. */
import { compareRanges } from "../storage/compare.ts";
import { compareKeys, countLeading } from "./bytes.ts";

/** Hides the entries from `start` up to `end`, which is excluded, that have a lower sequence number. */
export type RangeDelete = { readonly start: Uint8Array; readonly end: Uint8Array; readonly sequence: number };

/** From `start` up to the next fragment, the same range deletes apply. Their sequence numbers ascend. */
type Fragment = { readonly start: Uint8Array; readonly sequences: number[] };

export class RangeDeletes {
  /** Oldest first. */
  readonly all: RangeDelete[] = [];
  readonly #fragments: Fragment[] = [];

  constructor(all: readonly RangeDelete[] = []) {
    for (const each of all) this.add(each);
  }

  /** It must be newer than all others. */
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

  /** Makes a fragment start at the key, and returns its position. */
  #split(key: Uint8Array): number {
    const fragments = this.#fragments;
    const at = countLeading(fragments, ({ start }) => compareKeys(start, key) < 0);
    if (at === fragments.length || compareKeys(fragments[at]!.start, key) !== 0)
      fragments.splice(at, 0, { start: key, sequences: at === 0 ? [] : [...fragments[at - 1]!.sequences] });
    return at;
  }
}
