/** A buffer that is reused for large messages, because allocating a large array costs far more than filling it. */

/** Only sizes in this range reuse the buffer. Smaller arrays are cheap, and larger ones would pin too much memory. */
const REUSED_BYTES_MIN = 16_384;
const REUSED_BYTES_MAX = 8_388_608;

export class ReusedBuffer {
  #bytes: Uint8Array | null = null;

  /** Returns an array of zeros. The next call may overwrite that array. */
  take(length: number): Uint8Array {
    if (length < REUSED_BYTES_MIN || length > REUSED_BYTES_MAX) return new Uint8Array(length);
    if (this.#bytes !== null && length <= this.#bytes.length) return this.#bytes.subarray(0, length).fill(0);
    this.#bytes = new Uint8Array(length);
    return this.#bytes;
  }
}
