/**
 * Byte arrays cut from larger blocks. An array above 64 bytes has its memory outside of the heap, and to allocate and
 * free it costs more than the disk operation that it is for.
 */

/** One array that stays keeps its whole block alive, so blocks are small. */
const BLOCK_BYTES = 65_536;

export class Slab {
  #block: ArrayBuffer | null = null;
  #used = 0;

  /** Zeros that are never handed out again. Their `buffer` is shared with other arrays. */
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
