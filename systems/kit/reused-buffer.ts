/** Reuses the memory of large messages, because V8 runs a full garbage collection every few megabytes of new arrays. */
import type { Knob } from "./knob.ts";

/** Smaller arrays are cheap, and are not reused. */
export const REUSED_BYTES_MIN: Knob = { value: 16_384 };
export const KEPT_BYTES_MAX: Knob = { value: 8_388_608 };

export class ReusedBuffer {
  readonly #free: ArrayBufferLike[] = [];
  #freeBytes = 0;

  /** Returns an array with arbitrary contents. The next call of `take` or `borrow` may overwrite that array. */
  take(length: number): Uint8Array {
    const bytes = this.borrow(length);
    this.giveBack(bytes);
    return bytes;
  }

  /** Returns an array with arbitrary contents. Its whole buffer belongs to the caller until it calls `giveBack`. */
  borrow(length: number): Uint8Array {
    const buffer = length < REUSED_BYTES_MIN.value || length > KEPT_BYTES_MAX.value ? undefined : this.#free.pop();
    this.#freeBytes -= buffer?.byteLength ?? 0;
    return buffer && length <= buffer.byteLength ? new Uint8Array(buffer, 0, length) : new Uint8Array(length);
  }

  giveBack(bytes: Uint8Array): void {
    if (bytes.length < REUSED_BYTES_MIN.value || this.#freeBytes + bytes.buffer.byteLength > KEPT_BYTES_MAX.value)
      return;
    this.#free.push(bytes.buffer);
    this.#freeBytes += bytes.buffer.byteLength;
  }
}
