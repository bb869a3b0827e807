/**
 * A page as packed bytes: a BASE record, or the result of applying deltas to one. After the record header:
 *
 *     u8 level (0: leaf)   u32 tree   u32 right sibling   u32 count   u16 low length   u16 high length
 *     low   high   count + 1 u32 offsets   the entries, in order (u16 key length, key, value)
 *
 * The page covers the keys from `low` up to `high`; without a right sibling it has no upper bound. The value of an
 * index entry is the u32 id of a child, and the first key of an index page is `low`. A tree is named by its root.
 */
import { compareRanges } from "../storage/compare.ts";
import { getU32 } from "../kit/bytes.ts";
import type { Entry } from "../storage/store.ts";
import { getU16 } from "./record.ts";

export const LEVEL_AT = 13;
export const TREE_AT = 14;
export const RIGHT_AT = 18;
export const COUNT_AT = 22;
export const LOW_LENGTH_AT = 26;
export const HIGH_LENGTH_AT = 28;
export const LOW_AT = 30;

export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  return compareRanges(a, 0, a.length, b, 0, b.length);
}

export class Page {
  readonly id: number;
  /** The page's version: the log address of its newest record when it was read. Addresses never repeat. */
  readonly stamp: number;
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The number of records that had to be read from the log, rather than the cache, to load this page. */
  readonly reads: number;
  readonly #highAt: number;
  readonly #offsetsAt: number;

  constructor(id: number, stamp: number, bytes: Uint8Array, reads: number = 0) {
    this.id = id;
    this.stamp = stamp;
    this.bytes = bytes;
    this.count = getU32(bytes, COUNT_AT);
    this.reads = reads;
    this.#highAt = LOW_AT + getU16(bytes, LOW_LENGTH_AT);
    this.#offsetsAt = this.#highAt + getU16(bytes, HIGH_LENGTH_AT);
  }

  get level(): number {
    return this.bytes[LEVEL_AT]!;
  }

  get tree(): number {
    return getU32(this.bytes, TREE_AT);
  }

  /** The page id of the right sibling, or 0 if there is none. */
  get right(): number {
    return getU32(this.bytes, RIGHT_AT);
  }

  get low(): Uint8Array {
    return this.bytes.subarray(LOW_AT, this.#highAt);
  }

  get high(): Uint8Array {
    return this.bytes.subarray(this.#highAt, this.#offsetsAt);
  }

  /** The size in bytes of the page's entries and their offsets. */
  get size(): number {
    return this.sizeOf(0, this.count);
  }

  sizeOf(from: number, to: number): number {
    return this.offset(to) - this.offset(from) + 4 * (to - from);
  }

  /** Returns the byte offset at which an entry begins. For `index === count`, returns the end of the last entry. */
  offset(index: number): number {
    return getU32(this.bytes, this.#offsetsAt + 4 * index);
  }

  key(index: number): Uint8Array {
    const at = this.offset(index);
    return this.bytes.subarray(at + 2, at + 2 + getU16(this.bytes, at));
  }

  value(index: number): Uint8Array {
    const at = this.offset(index);
    return this.bytes.subarray(at + 2 + getU16(this.bytes, at), this.offset(index + 1));
  }

  child(index: number): number {
    return getU32(this.bytes, this.offset(index + 1) - 4);
  }

  /**
   * Returns the index of the entry whose key is key[start, end), or the complement (~) of its insertion point if
   * absent.
   */
  search(key: Uint8Array, start: number = 0, end: number = key.length): number {
    const { bytes } = this;
    let from = 0;
    let to = this.count;
    while (from < to) {
      const middle = (from + to) >>> 1;
      const at = this.offset(middle) + 2;
      const order = compareRanges(bytes, at, at + getU16(bytes, at - 2), key, start, end);
      if (order === 0) return middle;
      if (order < 0) from = middle + 1;
      else to = middle;
    }
    return ~from;
  }

  /** Returns the index of the last entry whose key is at most `key`, or -1 if there is none. */
  floor(key: Uint8Array): number {
    const index = this.search(key);
    return index >= 0 ? index : ~index - 1;
  }

  /** Returns the number of entries whose key is less than `key`. */
  rank(key: Uint8Array): number {
    const index = this.search(key);
    return index >= 0 ? index : ~index;
  }

  /** Whether the keys ascend within the page's range, and an index page begins with `low`. */
  hasOrderedKeys(): boolean {
    const { bytes, count } = this;
    if (count === 0) return this.level === 0;
    let start = LOW_AT;
    let end = this.#highAt;
    for (let i = 0; i < count; i++) {
      const at = this.offset(i) + 2;
      const keyEnd = at + getU16(bytes, at - 2);
      const order = compareRanges(bytes, start, end, bytes, at, keyEnd);
      if (i > 0 ? order >= 0 : order > 0 || (order < 0 && this.level > 0)) return false;
      start = at;
      end = keyEnd;
    }
    return this.right === 0 || compareRanges(bytes, start, end, bytes, this.#highAt, this.#offsetsAt) < 0;
  }

  /** Returns copies of the entries [from, to). All copies share one new buffer. */
  copyEntries(from: number, to: number): Entry[] {
    const entries: Entry[] = [];
    const start = this.offset(from);
    const { buffer } = new Uint8Array(this.bytes.subarray(start, this.offset(to)));
    for (let i = from; i < to; i++) {
      const keyAt = this.offset(i) + 2;
      const valueAt = keyAt + getU16(this.bytes, keyAt - 2);
      const key = new Uint8Array(buffer, keyAt - start, valueAt - keyAt);
      entries.push([key, new Uint8Array(buffer, valueAt - start, this.offset(i + 1) - valueAt)]);
    }
    return entries;
  }

  /** Returns the key's value as a view into the page (not a copy), or undefined if the key is absent. */
  lookUp(key: Uint8Array): Uint8Array | undefined {
    const index = this.search(key);
    return index < 0 ? undefined : this.value(index);
  }
}
