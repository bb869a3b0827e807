/**
 * Defines the order and the byte encoding of strings for all built-in systems.
 *
 * The encoding is UTF-8 in which a lone surrogate takes three bytes (WTF-8), so that every JavaScript string survives a
 * round trip. Decoding accepts no other form, so equal strings have equal bytes.
 */
import { DecodeError } from "./decode-error.ts";
import { nativeIsUtf8, nativeUtf8Length } from "./native.ts";

/** Length up to which a JavaScript loop handles a string faster than a call of native code, such as TextDecoder. */
const SHORT_TEXT = 32;
const DECODER = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Minimum length of a string at which TextEncoder encodes it faster than a JavaScript loop. */
const LONG_TEXT = 200;
const ENCODER = new TextEncoder();
/** Matches lone surrogates, which TextEncoder would replace. With the flag `u`, a surrogate pair does not match. */
const LONE_SURROGATE = /[\ud800-\udfff]/u;
const SURROGATE = /[\ud800-\udfff]/;

/** Compares strings by code point, which is the order of their UTF-8 bytes. Encodings and tie-breaks use this order. */
export function compareText(a: string, b: string): number {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) return codePointRank(x) - codePointRank(y);
    // After a long common prefix, use the faster native comparison. It gives the same order unless a string has
    // surrogates.
    if (i === SHORT_TEXT && !SURROGATE.test(a) && !SURROGATE.test(b)) return a < b ? -1 : 1;
  }
  return a.length - b.length;
}

/**
 * Returns the sort rank of a UTF-16 code unit. Surrogates encode code points above 0xffff, so they must rank above the
 * units 0xe000 to 0xffff.
 */
function codePointRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}

/** Returns the length of a string in UTF-8, which is the number of bytes that `writeText` needs. */
export function utf8Length(value: string): number {
  if (value.length > SHORT_TEXT && nativeUtf8Length !== undefined) return nativeUtf8Length(value);
  let size = 0;
  for (let i = 0; i < value.length; i++) {
    const unit = value.charCodeAt(i);
    if (unit < 0x80) size += 1;
    else if (unit < 0x800) size += 2;
    else if (value.codePointAt(i)! > 0xffff) {
      size += 4;
      i += 1;
    } else size += 3;
  }
  return size;
}

/** Writes a string as UTF-8 at `offset`, and returns the offset after it. `bytes` must be large enough. */
export function writeText(bytes: Uint8Array, offset: number, value: string): number {
  if (value.length >= LONG_TEXT && isWellFormed(value))
    return offset + ENCODER.encodeInto(value, bytes.subarray(offset)).written;
  let at = offset;
  for (let i = 0; i < value.length; i++) {
    const unit = value.charCodeAt(i);
    if (unit < 0x80) {
      bytes[at++] = unit;
      continue;
    }
    const point = value.codePointAt(i)!; // `i` is less than the length.
    if (point > 0xffff) i += 1;
    at = writeCodePoint(bytes, at, point);
  }
  return at;
}

/** Returns true if the string has no lone surrogate. The method is ten times as fast, but older browsers lack it. */
function isWellFormed(value: string & { isWellFormed?(): boolean }): boolean {
  return value.isWellFormed?.() ?? !LONE_SURROGATE.test(value);
}

function writeCodePoint(bytes: Uint8Array, offset: number, point: number): number {
  let at = offset;
  if (point < 0x800) {
    bytes[at++] = 0xc0 | (point >> 6);
  } else {
    if (point > 0xffff) {
      bytes[at++] = 0xf0 | (point >> 18);
      bytes[at++] = 0x80 | ((point >> 12) & 63);
    } else {
      bytes[at++] = 0xe0 | (point >> 12);
    }
    bytes[at++] = 0x80 | ((point >> 6) & 63);
  }
  bytes[at++] = 0x80 | (point & 63);
  return at;
}

/**
 * Decodes `bytes[start, end)` as UTF-8. The range must be within the array. Throws DecodeError for invalid bytes, using
 * `what` to name the text.
 */
export function readText(bytes: Uint8Array, start: number, end: number, what: string): string {
  const text = end - start > SHORT_TEXT ? readWellFormed(bytes, start, end) : readAscii(bytes, start, end);
  if (text !== null) return text;
  const parts: string[] = [];
  let units: number[] = [];
  readCodePoints(bytes, start, end, what, (point) => {
    if (point > 0xffff) units.push(0xd800 + ((point - 0x10000) >> 10), 0xdc00 + ((point - 0x10000) & 0x3ff));
    else units.push(point);
    if (units.length >= 4096) {
      parts.push(String.fromCharCode(...units));
      units = [];
    }
  });
  parts.push(String.fromCharCode(...units));
  return parts.length === 1 ? parts[0]! : parts.join("");
}

/** Throws DecodeError if `readText` would, but builds no string, which costs far more. */
export function checkText(bytes: Uint8Array, what: string): void {
  if (nativeIsUtf8?.(bytes) !== true) readCodePoints(bytes, 0, bytes.length, what);
}

/** Validates `bytes[start, end)`, and passes each code point to `take`. Throws DecodeError for invalid bytes. */
function readCodePoints(
  bytes: Uint8Array,
  start: number,
  end: number,
  what: string,
  take?: (point: number) => void,
): void {
  let isAfterHigh = false;
  for (let at = start; at < end; ) {
    const length = sizeOfCodePoint(bytes, at, end, what);
    const point = readCodePoint(bytes, at, length, what);
    at += length;
    if (isAfterHigh && point >= 0xdc00 && point <= 0xdfff) {
      throw new DecodeError(start, `${what} holds a surrogate pair written as two characters.`);
    }
    isAfterHigh = point >= 0xd800 && point <= 0xdbff;
    take?.(point);
  }
}

/** Decodes `bytes[start, end)` with native code. Returns null if the text is invalid or has a lone surrogate. */
function readWellFormed(bytes: Uint8Array, start: number, end: number): string | null {
  try {
    return DECODER.decode(bytes.subarray(start, end));
  } catch {
    return null;
  }
}

/** Decodes `bytes[start, end)` as ASCII. Returns null if any byte is not ASCII. */
export function readAscii(bytes: Uint8Array, start: number, end: number): string | null {
  if (!isAscii(bytes, start, end)) return null;
  if (end - start > SHORT_TEXT) return DECODER.decode(bytes.subarray(start, end));
  let text = "";
  let i = start;
  for (; i + 4 <= end; i += 4) text += String.fromCharCode(bytes[i]!, bytes[i + 1]!, bytes[i + 2]!, bytes[i + 3]!);
  for (; i < end; i++) text += String.fromCharCode(bytes[i]!);
  return text;
}

/**
 * Returns true if all bytes in the range are ASCII. It is a separate function because V8 optimizes the loop during a
 * long text, and every short text would then deoptimize at any code after the loop.
 */
function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let i = start; i < end; i++) if (bytes[i]! >= 0x80) return false;
  return true;
}

function sizeOfCodePoint(bytes: Uint8Array, at: number, end: number, what: string): number {
  const first = bytes[at]!; // The caller has checked that `at < end`.
  const size = first < 0x80 ? 1 : first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if ((size > 1 && (first < 0xc2 || first > 0xf4)) || at + size > end)
    throw new DecodeError(at, `${what} is not UTF-8.`);
  return size;
}

function readCodePoint(bytes: Uint8Array, at: number, size: number, what: string): number {
  const first = bytes[at]!;
  if (size === 1) return first;
  let point = first & (0x7f >> size);
  for (let i = 1; i < size; i++) {
    const byte = bytes[at + i]!;
    if ((byte & 0xc0) !== 0x80) throw new DecodeError(at, `${what} is not UTF-8.`);
    point = point * 64 + (byte & 63);
  }
  const min = size === 4 ? 0x10000 : size === 3 ? 0x800 : 0x80;
  if (point < min || point > 0x10ffff) throw new DecodeError(at, `${what} is not UTF-8.`);
  return point;
}
