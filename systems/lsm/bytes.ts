/** Operations on ranges of byte arrays. Hot paths pass offsets, because a subarray is an allocation. */
import { compareRanges } from "../storage/compare.ts";
import { copyRange } from "../storage/slab.ts";

export const NO_BYTES: Uint8Array = new Uint8Array(0);
/** The size of the pooled buffers (slabs) from which small copies are allocated. */
export const POOL_BYTES = 8_192;

export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  return compareRanges(a, 0, a.length, b, 0, b.length);
}

/**
 * Returns a key's first four bytes as an integer. If the results for two keys differ, they have the same order as the
 * keys.
 */
export function prefixOf(bytes: Uint8Array, start: number, end: number): number {
  let prefix = 0;
  for (let at = start; at < start + 4; at++) prefix = (prefix << 8) | (at < end ? bytes[at]! : 0);
  return prefix ^ 0x80000000;
}

/**
 * Binary search: returns the number of leading items for which `holds` is true. It must be false for all later items.
 */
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
export class GrowableBuffer {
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

  /** Returns the contents without copying. The view is valid until the buffer next changes. */
  view(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }
}
