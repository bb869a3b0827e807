/**
 * Binary encoding of messages, files and states: a writer with a growing buffer, and a reader that validates all input.
 *
 * Integers have two encodings. `uint` and `int` use LEB128 (7 bits per byte, least significant first) up to 2^53 - 1,
 * and `int` adds zigzag encoding for the sign. `u16` to `u64` have a fixed width and are big-endian. The reader
 * requires the shortest form of every LEB128 number, and rejects trailing bytes. Each value thus has exactly one
 * encoding, so values can be compared by their bytes.
 */
import { DecodeError } from "./decode-error.ts";
import { NameTable } from "./name-table.ts";
import { sizeOfUint } from "./sizes.ts";
import { readText, utf8Length, writeText } from "./text.ts";

/**
 * Initial size of a writer's buffer. V8 allocates typed arrays of up to 64 bytes on its heap, which is cheap unless
 * their `buffer` property is accessed.
 */
const LENGTH_FIRST = 64;
/** `rawOrView` copies unless the bytes fill this fraction of their buffer. */
const VIEW_SHARE_MIN = 0.9;
const VARINT_BYTES_MAX = 8;
const U32_RADIX = 4_294_967_296;
const U48_MAX = 281_474_976_710_655;

/**
 * Reusable argument arrays for `String.fromCharCode`, one for each length up to 128. `byteStringOf` overwrites an array
 * before each use, so no state carries over.
 */
const CODES: readonly number[][] = Array.from({ length: 129 }, (_, length) => Array.from({ length }, () => 0));

/** A range of an encoding whose CRC-32 is known, so that the checksum of the whole need not read it (checksum.ts). */
export type CheckedPart = { readonly offset: number; readonly length: number; readonly checksum: number };

export class ByteWriter {
  /** The written parts whose checksums are known, in order, if there are any. */
  checkedParts: CheckedPart[] | undefined = undefined;
  #bytes: Uint8Array;
  /** A view of the buffer for writing floats. It is created on first use, because most encodings contain no float. */
  #view: DataView | null = null;
  #length = 0;
  #names: NameTable | null = null;

  /** `first` is the initial capacity in bytes, or a buffer to write into. The buffer grows as needed. */
  constructor(first: number | Uint8Array = LENGTH_FIRST) {
    this.#bytes = typeof first === "number" ? new Uint8Array(first) : first;
  }

  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  u16(value: number): void {
    const at = this.#take(2);
    this.#bytes[at] = value >>> 8;
    this.#bytes[at + 1] = value;
  }

  u32(value: number): void {
    const at = this.#take(4);
    setU32(this.#bytes, at, value);
  }

  /**
   * Writes an unsigned integer below 2^48 in 6 bytes, enough for any index, term or uptime in microseconds. Throws
   * RangeError if it is out of range.
   */
  u48(value: number): void {
    if (!(value >= 0 && value <= U48_MAX)) throw new RangeError(`${value} does not fit into 48 bits.`);
    const at = this.#take(6);
    const high = value < U32_RADIX ? 0 : Math.floor(value / U32_RADIX);
    this.#bytes[at] = high >>> 8;
    this.#bytes[at + 1] = high;
    setU32(this.#bytes, at + 2, value | 0);
  }

  /**
   * Writes an unsigned integer up to 2^53 - 1 in 8 bytes, such as a wall-clock time in microseconds. Throws RangeError
   * if it is out of range.
   */
  u64(value: number): void {
    if (!(value >= 0 && value <= Number.MAX_SAFE_INTEGER)) throw new RangeError(`${value} does not fit into 53 bits.`);
    this.u32(Math.floor(value / U32_RADIX));
    this.u32(value >>> 0);
  }

  /** Writes an integer from 0 to 2^53 - 1 as LEB128. Throws RangeError for a larger number. */
  uint(value: number): void {
    if (value < 128) this.byte(value);
    else this.#longUint(value);
  }

  #longUint(value: number): void {
    if (value > Number.MAX_SAFE_INTEGER) throw new RangeError(`${value} does not fit into 53 bits.`);
    if (this.#length + VARINT_BYTES_MAX > this.#bytes.length) this.#reserve(sizeOfUint(value));
    let rest = value;
    while (rest >= 0x80000000) {
      this.#bytes[this.#length++] = (rest & 127) | 128;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 128) {
      this.#bytes[this.#length++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    this.#bytes[this.#length++] = rest;
  }

  /** Writes a signed integer of magnitude below 2^52 as zigzag LEB128. Throws RangeError for any other value. */
  int(value: number): void {
    if (!Number.isInteger(value)) throw new RangeError(`${value} is not an integer.`);
    this.uint(value < 0 ? -value * 2 - 1 : value * 2);
  }

  float(value: number): void {
    this.#reserve(8);
    this.#view ??= new DataView(this.#bytes.buffer, this.#bytes.byteOffset);
    this.#view.setFloat64(this.#length, value);
    this.#length += 8;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Writes one byte for each character, without a length prefix. */
  byteString(value: string): void {
    const at = this.#take(value.length);
    const bytes = this.#bytes;
    for (let i = 0; i < value.length; i++) bytes[at + i] = value.charCodeAt(i);
  }

  /** Skips `count` bytes, which keep their contents. Those are zeros, unless the caller has supplied the buffer. */
  skip(count: number): void {
    this.#take(count);
  }

  blob(bytes: Uint8Array): void {
    this.uint(bytes.length);
    this.raw(bytes);
  }

  /** Writes a string as its UTF-8 length in LEB128, followed by its UTF-8 bytes. */
  text(value: string): void {
    const size = utf8Length(value);
    this.uint(size);
    this.#text(value, size);
  }

  /** Writes a string as its UTF-8 length in 4 bytes, followed by its UTF-8 bytes. */
  text32(value: string): void {
    const size = utf8Length(value);
    this.u32(size);
    this.#text(value, size);
  }

  /**
   * Writes a string that is likely to recur, such as the name of a replica. Only its first occurrence includes the
   * text. Later occurrences are only its number, in order of first appearance.
   */
  name(value: string): void {
    this.#names ??= new NameTable();
    const known = this.#names.numberOf(value);
    this.uint(known < 0 ? this.#names.size : known);
    if (known >= 0) return;
    this.#names.add(value);
    this.text(value);
  }

  /** Returns the bytes written so far. Later writes do not change the result. */
  finish(): Uint8Array {
    // A full buffer can be returned without a copy, because any further write allocates a larger buffer.
    return this.#length === this.#bytes.length ? this.#bytes : this.#bytes.slice(0, this.#length);
  }

  #text(value: string, size: number): void {
    if (typeof value !== "string") throw new TypeError(`Expected a string, found a value of type ${typeof value}.`);
    this.#reserve(size);
    this.#length = writeText(this.#bytes, this.#length, value);
  }

  /** Reserves the next `count` bytes for the caller to fill, and returns their offset. */
  #take(count: number): number {
    const at = this.#length;
    this.#reserve(count);
    this.#length = at + count;
    return at;
  }

  #reserve(count: number): void {
    if (this.#length + count > this.#bytes.length) this.#grow(this.#length + count);
  }

  #grow(needed: number): void {
    // Add a little spare capacity, so that a few bytes written after a large value do not cause another copy.
    const grown = new Uint8Array(Math.max(needed + (needed >>> 12), this.#bytes.length * 2));
    grown.set(this.#bytes);
    this.#bytes = grown;
    this.#view = null;
  }
}

export class ByteReader {
  /** The parts that were read and whose checksums were verified, in order, if there are any. */
  checkedParts: CheckedPart[] | undefined = undefined;
  readonly #bytes: Uint8Array;
  #view: DataView | null = null;
  #offset = 0;
  readonly #end: number = 0;
  #names: NameTable | null = null;

  constructor(bytes: Uint8Array, offset: number = 0, end: number = bytes.length) {
    this.#end = end;
    this.#offset = offset;
    this.#bytes = bytes;
  }

  get offset(): number {
    return this.#offset;
  }

  get remaining(): number {
    return this.#end - this.#offset;
  }

  fail(message: string): never {
    throw new DecodeError(this.#offset, message);
  }

  /** Throws DecodeError with the offset of the byte that was just read. */
  failBefore(message: string): never {
    throw new DecodeError(this.#offset - 1, message);
  }

  byte(what: string = "a byte"): number {
    return this.#bytes[this.#take(1, what)]!;
  }

  /** Reads a boolean from one byte. Throws DecodeError unless the byte is 0 or 1. */
  flag(what: string = "a flag"): boolean {
    const value = this.byte(what);
    if (value > 1) this.failBefore(`${what} is ${value}, expected 0 or 1.`);
    return value === 1;
  }

  u16(what: string = "a number"): number {
    const at = this.#take(2, what);
    return (this.#bytes[at]! << 8) | this.#bytes[at + 1]!;
  }

  u32(what: string = "a number"): number {
    return getU32(this.#bytes, this.#take(4, what));
  }

  u48(what: string = "a number"): number {
    const high = this.u16(what);
    const low = this.u32(what);
    // Avoid floating-point arithmetic for small values. V8 would box the result, and then every field that stores it.
    return high === 0 ? low : high * U32_RADIX + low;
  }

  u64(what: string = "a number"): number {
    const start = this.#offset;
    const value = this.u32(what) * U32_RADIX + this.u32(what);
    if (value > Number.MAX_SAFE_INTEGER) throw new DecodeError(start, `${what} is longer than 53 bits.`);
    return value;
  }

  uint(what: string): number {
    const start = this.#offset;
    if (start < this.#end && this.#bytes[start]! < 128) return this.#bytes[this.#offset++]!;
    const bytes = this.#bytes;
    let value = 0;
    let at = start;
    for (let scale = 1, byte = 128; byte >= 128; scale *= 128) {
      if (at - start === VARINT_BYTES_MAX) throw new DecodeError(start, `${what} is longer than 53 bits.`);
      if (at >= this.#end) throw new DecodeError(at, `the input ends where ${what} should be.`);
      byte = bytes[at++]!;
      value += (byte & 127) * scale;
    }
    if (bytes[at - 1] === 0) throw new DecodeError(start, `${what} is not in its shortest form.`);
    this.#offset = at;
    if (value > Number.MAX_SAFE_INTEGER) throw new DecodeError(start, `${what} is longer than 53 bits.`);
    return value < 0x80000000 ? value | 0 : value;
  }

  int(what: string): number {
    const value = this.uint(what);
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  /**
   * Reads the number of items that follow, each of at least `bytesMin` bytes. Throws DecodeError if they cannot fit
   * into the remaining input, so that a corrupt count cannot cause a huge allocation.
   */
  count(what: string, bytesMin: number): number {
    const start = this.#offset;
    const value = this.uint(what);
    if (value * bytesMin > this.remaining) {
      throw new DecodeError(start, `${what} is ${value}, but only ${this.remaining} bytes follow.`);
    }
    return value;
  }

  float(what: string): number {
    if (this.remaining < 8) this.fail(`the input ends inside ${what}.`);
    const bytes = this.#bytes;
    this.#view ??= new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const value = this.#view.getFloat64(this.#offset);
    this.#offset += 8;
    return value;
  }

  /** Reads `length` bytes. Returns a copy, so that a small part does not keep a large buffer alive. */
  raw(length: number, what: string = "a part"): Uint8Array {
    if (this.remaining < length) this.fail(`${what} needs ${length} bytes, but only ${this.remaining} follow.`);
    // Use the `slice` of Uint8Array, because that of Node's Buffer does not copy.
    const bytes = Uint8Array.prototype.slice.call(this.#bytes, this.#offset, this.#offset + length);
    this.#offset += length;
    return bytes;
  }

  /** Reads `length` bytes without copying them. The result changes if the input does. */
  view(length: number): Uint8Array {
    if (this.remaining < length) this.fail(`a part needs ${length} bytes, but only ${this.remaining} follow.`);
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + this.#take(length, "a part"), length);
  }

  /** Works like `view` if the bytes fill almost all of their buffer, and like `raw` otherwise. */
  rawOrView(length: number): Uint8Array {
    return length < VIEW_SHARE_MIN * this.#bytes.buffer.byteLength ? this.raw(length) : this.view(length);
  }

  /**
   * Reads `length` bytes as a string with one character per byte. Use it only for short strings, because each byte
   * becomes an argument of one call.
   */
  shortByteString(length: number): string {
    if (this.remaining < length) this.fail(`a byte string needs ${length} bytes, but only ${this.remaining} follow.`);
    this.#offset += length;
    return byteStringOf(this.#bytes, this.#offset - length, this.#offset);
  }

  blob(what: string): Uint8Array {
    return this.raw(this.count(`the length of ${what}`, 1), what);
  }

  text(what: string): string {
    return this.#text(this.count(`the length of ${what}`, 1), what);
  }

  text32(what: string = "a text"): string {
    return this.rawText(this.u32(what), what);
  }

  /** Reads `length` bytes of UTF-8 as a string. */
  rawText(length: number, what: string): string {
    if (length > this.remaining) this.fail(`${what} needs ${length} bytes, but only ${this.remaining} follow.`);
    return this.#text(length, what);
  }

  name(what: string): string {
    const start = this.#offset;
    const index = this.uint(what);
    this.#names ??= new NameTable();
    const { size } = this.#names;
    if (index < size) return this.#names.at(index);
    if (index > size) throw new DecodeError(start, `${what} is name ${index} of ${size}.`);
    const value = this.text(what);
    if (this.#names.numberOf(value) >= 0)
      throw new DecodeError(start, `${what} ${JSON.stringify(value)} is written out twice.`);
    this.#names.add(value);
    return value;
  }

  /** Throws DecodeError if unread bytes remain. */
  end(): void {
    if (this.remaining > 0) this.fail(`${this.remaining} bytes follow the end of the value.`);
  }

  #text(length: number, what: string): string {
    const start = this.#offset;
    this.#offset = start + length;
    return readText(this.#bytes, start, this.#offset, what);
  }

  /** Consumes the next `count` bytes, and returns their offset. Throws DecodeError if fewer remain. */
  #take(count: number, what: string): number {
    const at = this.#offset;
    if (at + count > this.#end) this.fail(`the input ends where ${what} should be.`);
    this.#offset = at + count;
    return at;
  }
}

/** Converts `bytes[start, end)` to a string with one character per byte. The range must be short. */
export function byteStringOf(bytes: Uint8Array, start: number, end: number): string {
  const codes = CODES[end - start] ?? new Array<number>(end - start);
  for (let i = 0; i < codes.length; i++) codes[i] = bytes[start + i]!;
  return String.fromCharCode.apply(null, codes);
}

/**
 * Reads a big-endian unsigned 32-bit integer. It avoids DataView, which would make V8 move a short array's contents off
 * its heap.
 */
export function getU32(bytes: Uint8Array, offset: number): number {
  // Force the offset to a small integer. A boxed number here would make V8 deoptimize this function repeatedly.
  const at = offset | 0;
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
}

/** Writes a big-endian unsigned 32-bit integer at the offset `at`. */
export function setU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

/** Returns a new array with the bytes of all parts, in order. */
export function concatenate(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i]) return false;
  }
  return true;
}
