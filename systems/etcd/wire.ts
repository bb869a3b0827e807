/** Reads and writes the primitives of the Protocol Buffers wire format, using byte strings. */
import { DecodeError } from "../kit/decode-error.ts";
import type { Bytes } from "./bytes.ts";

export const VARINT = 0;
const FIXED64 = 1;
export const LENGTH = 2;
const FIXED32 = 5;

const INT64_MAX = 0x7fff_ffff_ffff_ffffn;
const VARINT_BYTES_MAX = 10;
/** Number of varint bytes that always fit exactly in a JavaScript number: 7 bits each, 49 in all. */
const EXACT_BYTES = 7;
/** Maximum nesting depth of messages. It allows 128 nested transactions, but cannot overflow the stack. */
const DEPTH_MAX = 300;

/** Encodes an integer from 0 to 2^53 - 1 as a varint. */
export function varint(value: number): Bytes {
  if (value < 128) return String.fromCharCode(value);
  return String.fromCharCode((value % 128) | 128) + varint(Math.floor(value / 128));
}

/**
 * Encodes a 64-bit integer, given as a number or a decimal string, as a varint. A negative one takes ten bytes, in
 * two's complement.
 */
export function varint64(value: number | string): Bytes {
  const rounded = Number(value);
  if (rounded >= 0 && rounded <= Number.MAX_SAFE_INTEGER) return varint(rounded);
  let bytes = "";
  // Clamp large numbers: the largest int64 rounds up to 2^63 as a number, which would wrap around to the smallest.
  let rest = typeof value === "number" && value > INT64_MAX ? INT64_MAX : BigInt.asUintN(64, BigInt(value));
  for (; rest > 127n; rest >>= 7n) bytes += String.fromCharCode(Number(rest & 127n) | 128);
  return bytes + varint(Number(rest));
}

/**
 * Reads the fields of one message. Its methods throw DecodeError for malformed input, and use `what` to name the field
 * in that error.
 */
export class WireReader {
  readonly #bytes: Bytes;
  readonly #end: number;
  readonly #depth: number;
  #at: number;

  constructor(bytes: Bytes, start: number = 0, end: number = bytes.length, depth: number = 0) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
    this.#depth = depth;
  }

  get hasMore(): boolean {
    return this.#at < this.#end;
  }

  fail(message: string): never {
    throw new DecodeError(this.#at, message);
  }

  /**
   * Reads a varint as a signed 64-bit integer. Returns a number for up to 49 bits, which is the usual case, and
   * otherwise a bigint.
   */
  integer(what: string): number | bigint {
    if (this.#at < this.#end && this.#bytes.charCodeAt(this.#at) < 128) return this.#bytes.charCodeAt(this.#at++);
    let value = 0;
    let scale = 1;
    for (let i = 0; i < EXACT_BYTES; i++) {
      const byte = this.#byte(what);
      value += (byte & 127) * scale;
      if (byte < 128) return value < 0x4000_0000 ? value | 0 : value;
      scale *= 128;
    }
    let long = BigInt(value);
    for (let i = EXACT_BYTES; i < VARINT_BYTES_MAX; i++) {
      const byte = this.#byte(what);
      long |= BigInt(byte & 127) << BigInt(7 * i);
      if (byte < 128) return BigInt.asIntN(64, long);
    }
    return this.fail(`${what} is longer than 64 bits.`);
  }

  bytes(what: string): Bytes {
    const start = this.#take(Number(this.integer(what)), what);
    return this.#bytes.slice(start, this.#at);
  }

  /** Returns a reader for the next nested message or packed list, and skips over it. */
  inner(what: string): WireReader {
    if (this.#depth === DEPTH_MAX) this.fail(`${what} lies within more than ${DEPTH_MAX} messages.`);
    const start = this.#take(Number(this.integer(what)), what);
    return new WireReader(this.#bytes, start, this.#at, this.#depth + 1);
  }

  skip(wire: number): void {
    const what = "an unknown field";
    if (wire === VARINT) this.integer(what);
    else if (wire === LENGTH) this.bytes(what);
    else if (wire === FIXED64 || wire === FIXED32) this.#take(wire === FIXED64 ? 8 : 4, what);
    else this.fail(`wire type ${wire} is unknown.`);
  }

  #byte(what: string): number {
    return this.#bytes.charCodeAt(this.#take(1, what));
  }

  /** Consumes `count` bytes and returns the offset of the first. Throws DecodeError if the input is too short. */
  #take(count: number, what: string): number {
    const start = this.#at;
    if (count < 0 || count > this.#end - start) this.fail(`the input ends inside ${what}.`);
    this.#at = start + count;
    return start;
  }
}
