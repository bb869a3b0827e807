/** Operations on ranges of byte arrays. Hot paths pass offsets, because a subarray is an allocation. */
import { compareRanges } from "../storage/compare.ts";

export const NO_BYTES: Uint8Array = new Uint8Array(0);
/** A loop copies fewer bytes faster than `set` with a subarray does. */
const LOOP_BYTES_MAX = 40;
const POOL_BYTES = 8_192;

export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  return compareRanges(a, 0, a.length, b, 0, b.length);
}

/** The first four bytes as an integer. If those of two keys differ, they compare as the keys do. */
export function prefixOf(bytes: Uint8Array, start: number, end: number): number {
  let prefix = 0;
  for (let at = start; at < start + 4; at++) prefix = (prefix << 8) | (at < end ? bytes[at]! : 0);
  return prefix ^ 0x80000000;
}

export function copyRange(from: Uint8Array, start: number, end: number, to: Uint8Array, at: number): void {
  if (end - start > LOOP_BYTES_MAX) to.set(from.subarray(start, end), at);
  else for (let i = start, j = at; i < end; i++, j++) to[j] = from[i]!;
}

/** The number of leading items that satisfy a condition which is true up to some item, and false from there on. */
export function countLeading<T>(items: readonly T[], holds: (item: T) => boolean): number {
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A buffer that grows. Growing replaces `bytes`, and leaves the old array unchanged. */
export class Growing {
  bytes: Uint8Array;
  length = 0;

  constructor(capacity: number = 64) {
    this.bytes = new Uint8Array(capacity);
  }

  /** Makes room for `count` more bytes. */
  reserve(count: number): Uint8Array {
    if (this.length + count > this.bytes.length) {
      const grown = new Uint8Array(Math.max(this.length + count, 2 * this.bytes.length));
      grown.set(this.bytes);
      this.bytes = grown;
    }
    return this.bytes;
  }

  append(from: Uint8Array, start: number, end: number): void {
    copyRange(from, start, end, this.reserve(end - start), this.length);
    this.length += end - start;
  }

  assign(from: Uint8Array, start: number, end: number): void {
    this.length = 0;
    this.append(from, start, end);
  }

  equals(other: Uint8Array, start: number, end: number): boolean {
    return compareRanges(this.bytes, 0, this.length, other, start, end) === 0;
  }

  /** The contents, valid until the next change. */
  view(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }
}

/** Makes small copies as views of shared buffers, as Node's Buffer does: an ArrayBuffer each costs far more. */
export class Pool {
  #buffer = new ArrayBuffer(0);
  #bytes = NO_BYTES;
  #used = 0;

  copy(from: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start;
    if (length > POOL_BYTES / 4) return from.slice(start, end);
    if (this.#used + length >= this.#bytes.length) {
      this.#buffer = new ArrayBuffer(POOL_BYTES);
      this.#bytes = new Uint8Array(this.#buffer);
      this.#used = 0;
    }
    const copy = new Uint8Array(this.#buffer, this.#used, length);
    copyRange(from, start, end, this.#bytes, this.#used);
    this.#used += length;
    return copy;
  }
}
