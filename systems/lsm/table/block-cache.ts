/**
 * The block cache: one ring buffer, in which new blocks overwrite the oldest. A block that is read shortly before it
 * would be overwritten is copied to the front, which approximates LRU. Blocks need no objects, and eviction takes no
 * work: a block's position counts all bytes ever added, so it shows whether the block has been overwritten.
 */
import type { TableIndex } from "./table.ts";

export class BlockCache {
  /** The ring buffer. A block in it is valid only until the next `add` or `find`. */
  readonly bytes: Uint8Array;
  /**
   * The position at which the next block is added. It starts above the capacity, so that position 0 means "not cached".
   */
  #front: number;

  constructor(capacity: number) {
    this.bytes = new Uint8Array(capacity);
    this.#front = capacity + 1;
  }

  /** Where the block starts in `bytes`; -1 if it is not cached. */
  find(index: TableIndex, block: number): number {
    const capacity = this.bytes.length;
    const position = index.cachePositions[block]!;
    const age = this.#front - position;
    if (age > capacity) return -1;
    const start = position % capacity;
    if (8 * age <= 7 * capacity) return start;
    const moved = this.#allocate(index, block);
    this.bytes.copyWithin(moved, start, start + index.lengthOf(block));
    return moved;
  }

  /** Adds a verified block, unless it would displace more than a quarter of the cache. */
  add(index: TableIndex, block: number, bytes: Uint8Array): void {
    if (4 * bytes.length <= this.bytes.length) this.bytes.set(bytes, this.#allocate(index, block));
  }

  #allocate(index: TableIndex, block: number): number {
    const capacity = this.bytes.length;
    const length = index.lengthOf(block);
    const rest = capacity - (this.#front % capacity);
    const position = length > rest ? this.#front + rest : this.#front;
    index.cachePositions[block] = position;
    this.#front = position + length;
    return position % capacity;
  }
}
