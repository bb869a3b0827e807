/**
 * The cache: one ring of bytes that holds pages and recent deltas, and overwrites the oldest. It creates no garbage,
 * and its size is exact. A position counts the bytes written so far, so an overwritten item is recognized; 0 is none.
 */
import { getU32, setU32 } from "../kit/bytes.ts";
import { isDelta, lengthAt } from "./record.ts";

/** Each record is preceded by the distance to the item that it follows in its chain, or 0. */
const LINK_BYTES = 4;
const ADMIT_EVERY = 16;

export class Cache {
  readonly buffer: ArrayBuffer;
  readonly #ring: Uint8Array;
  readonly #capacity: number;
  /** The position of the ring's first byte in the current lap. */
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

  /** Whether the item will be overwritten soon. */
  isOld(position: number): boolean {
    return this.#end - position > 0.75 * this.#capacity;
  }

  /**
   * Whether a leaf that was read from the log should be added. While that would push out deltas, each of which costs a
   * read of its own, only every few are: a leaf that is in demand still gets in soon.
   */
  admitsLeaf(): boolean {
    return this.#lap === this.#firstLap || !this.has(this.#lastDelta) || ++this.#refusals % ADMIT_EVERY === 0;
  }

  /** A view of a record, which the next `add` may overwrite. */
  get(position: number): Uint8Array {
    const at = this.#offset(position) + LINK_BYTES;
    return new Uint8Array(this.buffer, at, lengthAt(this.#ring, at));
  }

  previous(position: number): number {
    const distance = getU32(this.#ring, this.#offset(position));
    return distance === 0 ? 0 : position - distance;
  }

  /** Returns the position of the record, which may be a view of the ring, or 0 if it is too large. */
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
