/**
 * SHA-256 (FIPS 180-4), for content addresses and digests. It is plain TypeScript, because simulated systems may not
 * import Node's crypto module. It hashes about 100 MB/s.
 *
 * The constants are those of the standard: the first 32 bits of the fractional parts of the square and cube roots of
 * the first primes.
 */
import { getU32, setU32 } from "../../kit/bytes.ts";

const FIRST_HASH: Int32Array = new Int32Array([
  0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
]);

const ROUND: Int32Array = new Int32Array([
  0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5, 0xd807aa98,
  0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786,
  0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8,
  0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13,
  0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819,
  0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a,
  0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7,
  0xc67178f2,
]);

const BLOCK = 64;
/** Scratch buffers that every call of `sha256` reuses, to avoid allocation. */
const hash = new Int32Array(8);
const w = new Int32Array(BLOCK);
const tail = new Uint8Array(2 * BLOCK);

/** Returns the 32-byte SHA-256 hash of `bytes`. */
export function sha256(bytes: Uint8Array): Uint8Array {
  const rest = bytes.length % BLOCK;
  const whole = bytes.length - rest;
  const end = rest + 9 > BLOCK ? 2 * BLOCK : BLOCK;
  for (let i = 0; i < end; i++) tail[i] = i < rest ? bytes[whole + i]! : 0;
  tail[rest] = 0x80;
  setU32(tail, end - 8, Math.floor(bytes.length / 0x20000000));
  setU32(tail, end - 4, (bytes.length * 8) >>> 0);
  hash.set(FIRST_HASH);
  for (let offset = 0; offset < whole; offset += BLOCK) compress(bytes, offset);
  for (let offset = 0; offset < end; offset += BLOCK) compress(tail, offset);
  const result = new Uint8Array(32);
  for (let i = 0; i < 8; i++) setU32(result, i * 4, hash[i]!);
  return result;
}

function fillSchedule(bytes: Uint8Array, offset: number): void {
  for (let i = 0; i < 16; i++) w[i] = getU32(bytes, offset + i * 4) | 0;
  for (let i = 16; i < BLOCK; i++) {
    const x = w[i - 15]!;
    const y = w[i - 2]!;
    const small0 = rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3);
    const small1 = rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10);
    w[i] = (w[i - 16]! + small0 + w[i - 7]! + small1) | 0;
  }
}

function compress(bytes: Uint8Array, offset: number): void {
  fillSchedule(bytes, offset);
  let a = hash[0]!;
  let b = hash[1]!;
  let c = hash[2]!;
  let d = hash[3]!;
  let e = hash[4]!;
  let f = hash[5]!;
  let g = hash[6]!;
  let h = hash[7]!;
  for (let i = 0; i < BLOCK; i++) {
    const big1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
    const t1 = (h + big1 + ((e & f) ^ (~e & g)) + ROUND[i]! + w[i]!) | 0;
    const big0 = rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22);
    const t2 = (big0 + ((a & b) ^ (a & c) ^ (b & c))) | 0;
    h = g;
    g = f;
    f = e;
    e = (d + t1) | 0;
    d = c;
    c = b;
    b = a;
    a = (t1 + t2) | 0;
  }
  hash[0]! += a;
  hash[1]! += b;
  hash[2]! += c;
  hash[3]! += d;
  hash[4]! += e;
  hash[5]! += f;
  hash[6]! += g;
  hash[7]! += h;
}

function rotate(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}

const HEX = "0123456789abcdef";

/** Returns the first `count` bytes as lower-case hex digits. */
export function toHex(bytes: Uint8Array, count: number = bytes.length): string {
  const codes: number[] = [];
  for (let i = 0; i < count; i++) codes.push(HEX.charCodeAt(bytes[i]! >> 4), HEX.charCodeAt(bytes[i]! & 15));
  return String.fromCharCode(...codes);
}

/** Converts lower-case hex digits to bytes. The caller must have validated the text. */
export function fromHex(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length / 2);
  for (let i = 0; i < bytes.length; i++) bytes[i] = hexByteAt(text, i);
  return bytes;
}

/** Returns byte number `index` of a string of lower-case hex digits. */
export function hexByteAt(text: string, index: number): number {
  return digitOf(text.charCodeAt(2 * index)) * 16 + digitOf(text.charCodeAt(2 * index + 1));
}

function digitOf(code: number): number {
  return code < 0x61 ? code - 0x30 : code - 0x61 + 10;
}
