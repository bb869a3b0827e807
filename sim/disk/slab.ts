/**
 * A slab allocator that cuts byte arrays from larger blocks. V8 keeps arrays above 64 bytes outside the heap, and
 * allocating and freeing one costs more than simulating the disk operation that needs it.
 */

/** Size of a block. It is small because a single live array keeps its whole block from being collected. */
const BLOCK_BYTES = 65_536;

export class Slab {
  #block: ArrayBuffer | null = null;
  #used = 0;

  /** Returns a zero-filled array whose memory is never reused. Its `buffer` may be shared with other arrays. */
  take(length: number): Uint8Array {
    if (length > BLOCK_BYTES / 4) return new Uint8Array(length);
    if (this.#block === null || this.#used + length > BLOCK_BYTES) {
      this.#block = new ArrayBuffer(BLOCK_BYTES);
      this.#used = 0;
    }
    this.#used += length;
    return new Uint8Array(this.#block, this.#used - length, length);
  }
}
