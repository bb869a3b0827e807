/**
 * Reads and writes a Go program's WebAssembly memory. A view is valid only until Go runs again, as growth detaches it.
 */
import { Slab } from "../../../../sim/disk/slab.ts";

export const WORD = 0x1_0000_0000;
const VECTOR_BYTES = 16;

/** The address and the length of a buffer. */
export type Span = readonly [address: number, length: number];

export class Memory {
  readonly #source: { readonly buffer: ArrayBuffer };
  #bytes: Uint8Array;
  #view: DataView;
  /** Supplies the buffers for copied data. Allocating a new array each time would cost more than a short write. */
  readonly #slab = new Slab();

  constructor(source: { readonly buffer: ArrayBuffer }) {
    this.#source = source;
    this.#bytes = new Uint8Array(source.buffer);
    this.#view = new DataView(source.buffer);
  }

  get view(): DataView {
    if (this.#bytes.length === 0) this.#attach();
    return this.#view;
  }

  bytes(address: number, length: number): Uint8Array {
    if (this.#bytes.length === 0) this.#attach();
    return this.#bytes.subarray(address, address + length);
  }

  int32(address: number): number {
    return this.view.getInt32(address, true);
  }

  setInt32(address: number, value: number): void {
    this.view.setInt32(address, value, true);
  }

  int64(address: number): number {
    const { view } = this;
    return view.getUint32(address, true) + view.getInt32(address + 4, true) * WORD;
  }

  setInt64(address: number, value: number): void {
    const { view } = this;
    view.setUint32(address, value >>> 0, true);
    view.setInt32(address + 4, Math.floor(value / WORD), true);
  }

  /**
   * Zeroes a struct of `length` bytes, and sets its leading 64-bit fields. Returns 0, for use as a system call's
   * result.
   */
  setFields(address: number, length: number, fields: readonly number[]): number {
    this.bytes(address, length).fill(0);
    for (const [i, field] of fields.entries()) this.setInt64(address + 8 * i, field);
    return 0;
  }

  /** Returns a view of the NUL-terminated string at `address`, without the NUL. */
  string(address: number): Buffer {
    const { buffer } = this.view;
    return Buffer.from(buffer, address, this.#bytes.indexOf(0, address) - address);
  }

  /** Reads an array of `count` `struct iovec` as pairs of address and length. */
  spans(address: number, count: number): Span[] {
    const at = (i: number): number => address + i * VECTOR_BYTES;
    return Array.from({ length: count }, (_, i) => [this.int64(at(i)), this.int64(at(i) + 8)]);
  }

  /** Returns a concatenated copy of the bytes in the given memory ranges. */
  gather(spans: readonly Span[]): Uint8Array {
    const all = this.#slab.take(lengthOf(spans));
    let done = 0;
    for (const [address, length] of spans) {
      all.set(this.bytes(address, length), done);
      done += length;
    }
    return all;
  }

  /** Copies `bytes` into the given memory ranges in order, and returns the number of bytes that fit. */
  scatter(spans: readonly Span[], bytes: Uint8Array): number {
    let done = 0;
    for (const [address, length] of spans) {
      const part = bytes.length - done > length || done > 0 ? bytes.subarray(done, done + length) : bytes;
      this.bytes(address, length).set(part);
      done += part.length;
    }
    return done;
  }

  #attach(): void {
    this.#bytes = new Uint8Array(this.#source.buffer);
    this.#view = new DataView(this.#source.buffer);
  }
}

export function lengthOf(spans: readonly Span[]): number {
  return spans.reduce((sum, [, length]) => sum + length, 0);
}
