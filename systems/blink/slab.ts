/** Cuts small arrays from a shared buffer, as Node's `Buffer` does, because allocating a buffer is slow. */
export class Slab {
  readonly #bytes: number;
  #buffer = new ArrayBuffer(0);
  #free = 0;

  constructor(bytes: number) {
    this.#bytes = bytes;
  }

  /** Zeroed bytes that no other array covers. */
  allocate(length: number): Uint8Array {
    if (length > this.#bytes / 4) return new Uint8Array(length);
    if (length > this.#free) {
      this.#buffer = new ArrayBuffer(this.#bytes);
      this.#free = this.#bytes;
    }
    this.#free -= length;
    return new Uint8Array(this.#buffer, this.#free, length);
  }

  copy(bytes: Uint8Array): Uint8Array {
    const copy = this.allocate(bytes.length);
    copy.set(bytes);
    return copy;
  }
}
