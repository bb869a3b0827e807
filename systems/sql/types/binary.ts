/** Helpers for the binary wire format of SQL values, and for their order-preserving key encoding. */
import { type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import { readAscii } from "../../kit/text.ts";
import { SqlError } from "../errors.ts";

const DECODER = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const ENCODER = new TextEncoder();

export function malformedBinary(): SqlError {
  return new SqlError("22P03", "incorrect binary data format");
}

/** Returns a DataView of `bytes`. Throws SqlError unless there are exactly `length` bytes. */
export function viewOf(bytes: Uint8Array, length: number): DataView {
  if (bytes.length < length) throw new SqlError("08P01", "insufficient data left in message");
  if (bytes.length > length) throw malformedBinary();
  return new DataView(bytes.buffer, bytes.byteOffset, length);
}

export function written(length: number, write: (view: DataView) => void): Uint8Array {
  const view = new DataView(new ArrayBuffer(length));
  write(view);
  return new Uint8Array(view.buffer);
}

/** Decodes a client's text, which must be UTF-8 without a zero byte. */
export function textOfWire(bytes: Uint8Array): string {
  const message = 'invalid byte sequence for encoding "UTF8"';
  if (bytes.includes(0)) throw new SqlError("22021", `${message}: 0x00`);
  // Fast path: most texts are short ASCII names and numbers, for which the overhead of calling TextDecoder dominates.
  const ascii = readAscii(bytes, 0, bytes.length);
  if (ascii !== null) return ascii;
  try {
    return DECODER.decode(bytes);
  } catch {
    throw new SqlError("22021", message);
  }
}

export function wireOfText(text: string): Uint8Array {
  return ENCODER.encode(text);
}

/**
 * Encodes an integer of any width as an order-preserving key: one byte for the sign and the length, followed by the
 * significant bytes.
 */
export function integerKey(value: number | bigint): Bytes {
  const flip = value < 0 ? 255 : 0;
  let key = "";
  if (value > -0x80000000 && value < 0x80000000) {
    for (let rest = Math.abs(Number(value)); rest > 0; rest >>= 8) key = String.fromCharCode((rest & 255) ^ flip) + key;
  } else {
    for (let rest = BigInt(value < 0 ? -value : value); rest > 0n; rest >>= 8n) {
      key = String.fromCharCode(Number(rest & 255n) ^ flip) + key;
    }
  }
  return String.fromCharCode(value < 0 ? 128 - key.length : 128 + key.length) + key;
}

/** Inverts every bit of a key, so that the results sort in reverse order. */
export function invertedKey(key: Bytes): Bytes {
  const bytes = new Uint8Array(key.length);
  for (let i = 0; i < key.length; i++) bytes[i] = key.charCodeAt(i) ^ 255;
  return bytesOfArray(bytes);
}

export function hexOfBytes(bytes: Bytes): string {
  const hex = new Uint8Array(bytes.length * 2);
  for (let i = 0; i < hex.length; i++) {
    hex[i] = "0123456789abcdef".charCodeAt((bytes.charCodeAt(i >> 1) >> (i & 1 ? 0 : 4)) & 15);
  }
  return bytesOfArray(hex);
}

export function bytesOfHex(text: string): Bytes {
  return text.replace(/[ \t\n\r]+|([0-9a-fA-F]{2})|./gs, (found, pair: string | undefined) => {
    if (pair !== undefined) return String.fromCharCode(Number.parseInt(pair, 16));
    if (" \t\n\r".includes(found[0]!)) return "";
    throw new SqlError("22023", "invalid hexadecimal data");
  });
}
