/**
 * The page cache: one ring buffer that holds pages and recent deltas, and overwrites the oldest. It creates no garbage,
 * and its size is exact. An item's position is an ever-growing byte count, which shows whether the item has been
 * overwritten. Position 0 means no item.
 */
import { getU32, setU32 } from "../kit/bytes.ts";
import { isDelta, lengthAt } from "./record.ts";

/** Size of the link before each cached record: the distance back to the previous record of the same page, or 0. */
const LINK_BYTES = 4;
const ADMIT_EVERY = 16;

export class Cache {
  readonly buffer: ArrayBuffer;
  readonly #ring: Uint8Array;
  readonly #capacity: number;
  /** The position that corresponds to the ring's first byte in the current pass over the ring. */
  #lap: number;
  readonly #firstLap: number;
  #end: number;
  #lastDelta = 0;
  #refusals = 0;

  constructor(capacity: number) {
    this.buffer = new ArrayBuffer(capacity);
    this.#ring = new Uint8Array(this.buffer);
    this.#capacity = capacity;
    this.#lap = 2 * capacity;
    this.#firstLap = this.#lap;
    this.#end = this.#lap;
  }

  has(position: number): boolean {
    return this.#end - position <= this.#capacity;
  }

  /** True if the item is in the oldest quarter of the ring, and so will be overwritten soon. */
  isOld(position: number): boolean {
    return this.#end - position > 0.75 * this.#capacity;
  }

  /**
   * Decides whether to cache a leaf that was read from the log. While that would evict deltas, each of which costs a
   * separate disk read, only one leaf in `ADMIT_EVERY` is admitted. A frequently read leaf is still cached soon.
   */
  admitsLeaf(): boolean {
    return this.#lap === this.#firstLap || !this.has(this.#lastDelta) || ++this.#refusals % ADMIT_EVERY === 0;
  }

  /** Returns a view of the cached record at `position`. The next `add` may overwrite it. */
  get(position: number): Uint8Array {
    const at = this.#offset(position) + LINK_BYTES;
    return new Uint8Array(this.buffer, at, lengthAt(this.#ring, at));
  }

  previous(position: number): number {
    const distance = getU32(this.#ring, this.#offset(position));
    return distance === 0 ? 0 : position - distance;
  }

  /**
   * Copies a record into the cache and returns its position, or 0 if it is too large. `record` may be a view of the
   * ring.
   */
  add(record: Uint8Array, previous: number): number {
    const length = LINK_BYTES + record.length;
    if (length > this.#capacity / 4) return 0;
    if (this.#end + length > this.#lap + this.#capacity) {
      this.#lap += this.#capacity;
      this.#end = this.#lap;
    }
    const position = this.#end;
    const at = position - this.#lap;
    this.#end += length;
    if (isDelta(record)) this.#lastDelta = position;
    this.#ring.set(record, at + LINK_BYTES);
    setU32(this.#ring, at, this.has(previous) ? position - previous : 0);
    return position;
  }

  #offset(position: number): number {
    return position - this.#lap + (position < this.#lap ? this.#capacity : 0);
  }
}
