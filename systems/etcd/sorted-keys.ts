/**
 * A sorted set of byte strings. It is stored in blocks, so that an insertion or deletion moves few keys even in a large
 * set.
 */
import type { Bytes } from "./bytes.ts";

const BLOCK_KEYS_MAX = 512;

export class SortedKeys {
  // Invariant: no block is empty, and keys are strictly ascending within and across blocks.
  readonly #blocks: Bytes[][] = [];

  /** A copy of all keys, in order. */
  get all(): readonly Bytes[] {
    return this.from("");
  }

  add(key: Bytes): void {
    const at = Math.min(this.#blockOf(key), this.#blocks.length - 1);
    const block = this.#blocks[at];
    if (block === undefined) {
      this.#blocks.push([key]);
      return;
    }
    const place = placeIn(block, key);
    if (block[place] === key) return;
    block.splice(place, 0, key);
    if (block.length > BLOCK_KEYS_MAX) this.#blocks.splice(at + 1, 0, block.splice(BLOCK_KEYS_MAX / 2));
  }

  delete(key: Bytes): void {
    const at = this.#blockOf(key);
    const block = this.#blocks[at] ?? [];
    const place = placeIn(block, key);
    if (block[place] !== key) return;
    block.splice(place, 1);
    if (block.length === 0) this.#blocks.splice(at, 1);
  }

  clear(): void {
    this.#blocks.length = 0;
  }

  /** Returns up to `limit` keys in the range [from, to), in order. If `to` is null, the range has no upper bound. */
  between(from: Bytes, to: Bytes | null, limit: number = Number.POSITIVE_INFINITY): readonly Bytes[] {
    const found: Bytes[] = [];
    for (let at = this.#blockOf(from); at < this.#blocks.length; at++) {
      const block = this.#blocks[at]!;
      const end = to === null ? block.length : placeIn(block, to);
      for (let place = placeIn(block, from); place < end && found.length < limit; place++) found.push(block[place]!);
      if (end < block.length || found.length >= limit) break;
    }
    return found;
  }

  from(from: Bytes): readonly Bytes[] {
    return this.between(from, null);
  }

  /**
   * Returns the index of the first block whose last key is at least `key`, or the number of blocks if there is none.
   */
  #blockOf(key: Bytes): number {
    return firstNot(this.#blocks.length, (at) => this.#blocks[at]!.at(-1)! < key);
  }
}

/** Returns the index of the first key in the block that is at least `key`, or the block's length if there is none. */
function placeIn(block: readonly Bytes[], key: Bytes): number {
  return firstNot(block.length, (place) => block[place]! < key);
}

/**
 * Binary search: returns the first index for which `isBefore` is false, or `length`. `isBefore` must be true for a
 * prefix of the indexes.
 */
function firstNot(length: number, isBefore: (place: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
