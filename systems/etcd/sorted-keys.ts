/** A set of byte strings in their order. It is kept in blocks, so that a change moves few keys however many there are. */
import type { Bytes } from "./bytes.ts";

const BLOCK_KEYS_MAX = 512;

export class SortedKeys {
  // Invariant: no block is empty; keys ascend within and across blocks, each once.
  readonly #blocks: Bytes[][] = [];

  /** A copy. */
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

  /** Those from `from` on and before `to`, at most `limit`. Without `to` the range has no end. */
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

  /** The first block whose last key is not before this one. */
  #blockOf(key: Bytes): number {
    return firstNot(this.#blocks.length, (at) => this.#blocks[at]!.at(-1)! < key);
  }
}

/** Of the first key that is not before this one. */
function placeIn(block: readonly Bytes[], key: Bytes): number {
  return firstNot(block.length, (place) => block[place]! < key);
}

/** `isBefore` holds for a prefix of 0 to length - 1; returns the length of that prefix. */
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
