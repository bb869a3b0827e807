/**
 * A run is a buffer of decoded entries from a memtable or table, in scan order. Within a key, the newest comes first.
 */
import { compareRanges } from "../../storage/compare.ts";
import { NO_BYTES, prefixOf } from "../bytes.ts";

/** A promise to wait for, or null if the work completed synchronously. */
export type Wait = Promise<void> | null;

/** A supplier of entries. `fill` replaces the run's contents with the next entries, or empties the run at the end. */
export type Source = { fill(run: Run): Wait };

/** The number of array slots per entry: keyStart, keyEnd, valueStart, valueEnd, kind and sequence. */
const FIELDS = 6;

export class Run {
  readonly source: Source;
  keys: Uint8Array = NO_BYTES;
  values: Uint8Array = NO_BYTES;
  count = 0;
  /** The index of the run's current entry, which the following fields describe. */
  at = 0;
  keyStart = 0;
  keyEnd = 0;
  prefix = 0;
  valueStart = 0;
  valueEnd = 0;
  kind = 0;
  sequence = 0;
  readonly #entries: number[] = [];

  constructor(source: Source) {
    this.source = source;
  }

  push(keyStart: number, keyEnd: number, valueStart: number, valueEnd: number, kind: number, sequence: number): void {
    const entries = this.#entries;
    const at = FIELDS * this.count++;
    entries[at] = keyStart;
    entries[at + 1] = keyEnd;
    entries[at + 2] = valueStart;
    entries[at + 3] = valueEnd;
    entries[at + 4] = kind;
    entries[at + 5] = sequence;
  }

  /** Makes the entry at `position` the current entry. Returns false if the run has no such entry. */
  moveTo(position: number): boolean {
    this.at = position;
    if (position >= this.count) return false;
    const entries = this.#entries;
    const at = FIELDS * position;
    this.keyStart = entries[at]! | 0;
    this.keyEnd = entries[at + 1]! | 0;
    this.valueStart = entries[at + 2]! | 0;
    this.valueEnd = entries[at + 3]! | 0;
    this.kind = entries[at + 4]! | 0;
    this.sequence = entries[at + 5]!;
    this.prefix = prefixOf(this.keys, this.keyStart, this.keyEnd);
    return true;
  }

  compareKey(key: Uint8Array): number {
    return compareRanges(this.keys, this.keyStart, this.keyEnd, key, 0, key.length);
  }

  reverse(first: number, end: number): void {
    const entries = this.#entries;
    for (let a = FIELDS * first, b = FIELDS * (end - 1); a < b; a += FIELDS, b -= FIELDS) {
      for (let i = 0; i < FIELDS; i++) {
        const field = entries[a + i]!;
        entries[a + i] = entries[b + i]!;
        entries[b + i] = field;
      }
    }
  }

  /**
   * Reverses the entries within each key. Entries collected backwards have the oldest first; this puts the newest
   * first.
   */
  reverseEachKey(): void {
    for (let first = 0, end = 1; end <= this.count; end++) {
      if (end < this.count && this.haveSameKey(first, end)) continue;
      this.reverse(first, end);
      first = end;
    }
  }

  haveSameKey(first: number, second: number): boolean {
    const { keys } = this;
    const entries = this.#entries;
    const a = FIELDS * first;
    const b = FIELDS * second;
    // Compare the last bytes first, because adjacent keys usually share a long prefix.
    if (keys[entries[a + 1]! - 1] !== keys[entries[b + 1]! - 1]) return false;
    return compareRanges(keys, entries[a]!, entries[a + 1]!, keys, entries[b]!, entries[b + 1]!) === 0;
  }
}

/** The keys from `start` up to `end`, which is excluded, and the direction in which to read them. */
export type Span = { readonly start: Uint8Array; readonly end: Uint8Array; readonly isReverse: boolean };

/** A span that covers every stored key. Keys begin with their family's number, and no family has the number 255. */
export const ALL_KEYS: Span = { start: NO_BYTES, end: Uint8Array.of(255), isReverse: false };
