/**
 * Allocates small byte arrays from larger shared buffers, like Node's `Buffer` pool, because creating a buffer is slow.
 */

/** Up to this many bytes, a loop copies faster than `set` with a subarray. */
const LOOP_BYTES_MAX = 40;

export function copyRange(from: Uint8Array, start: number, end: number, to: Uint8Array, at: number): void {
  if (end - start > LOOP_BYTES_MAX) to.set(end - start === from.length ? from : from.subarray(start, end), at);
  else for (let i = start, j = at; i < end; i++, j++) to[j] = from[i]!;
}

export class Slab {
  readonly #blockBytes: number;
  #buffer = new ArrayBuffer(0);
  /** A view of the whole buffer. Its length becomes 0 if a caller transfers the buffer to another thread. */
  #block = new Uint8Array(0);
  #used = 0;

  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes;
  }

  /** Returns `length` zeroed bytes, which overlap no other allocation. */
  allocate(length: number): Uint8Array {
    if (length > this.#blockBytes / 4) return new Uint8Array(length);
    if (this.#used + length >= this.#block.length) {
      this.#buffer = new ArrayBuffer(this.#blockBytes);
      this.#block = new Uint8Array(this.#buffer);
      this.#used = 0;
    }
    this.#used += length;
    return new Uint8Array(this.#buffer, this.#used - length, length);
  }

  copy(from: Uint8Array, start: number = 0, end: number = from.length): Uint8Array {
    const copy = this.allocate(end - start);
    copyRange(from, start, end, copy, 0);
    return copy;
  }
}
