/** Converts users' keys and values to bytes. A stored key is one byte with the family's number, then the user's key. */
import { invalid } from "../storage/arguments.ts";
import type { Data } from "../storage/store.ts";
import { GrowableBuffer } from "./bytes.ts";
import { KEY_BYTES_MAX } from "./options.ts";

const ENCODER = new TextEncoder();
/** ASCII text up to this length is copied with a loop, which is faster than TextEncoder for short strings. */
const LOOP_LENGTH_MAX = 64;

/** Appends the bytes of `data`. Throws INVALID_ARGUMENT for another type, or for more than `bytesMax` bytes. */
export function appendData(to: GrowableBuffer, data: Data, what: string, bytesMax: number): void {
  const isText = typeof data === "string";
  if (!isText && !(data instanceof Uint8Array)) throw invalid(`A ${what} must be a string or a Uint8Array.`);
  let length = data.length;
  if (length <= bytesMax) {
    if (isText) length = writeText(to.reserve(3 * length), to.length, data);
    else to.reserve(length).set(data, to.length);
  }
  if (length > bytesMax) throw invalid(`A ${what} may have at most ${bytesMax} bytes.`);
  to.length += length;
}

function writeText(bytes: Uint8Array, at: number, text: string): number {
  let i = 0;
  if (text.length <= LOOP_LENGTH_MAX)
    for (; i < text.length && text.charCodeAt(i) < 128; i++) bytes[at + i] = text.charCodeAt(i);
  return i === text.length ? i : ENCODER.encodeInto(text, bytes.subarray(at)).written;
}

export function appendKey(to: GrowableBuffer, family: number, key: Data): void {
  to.reserve(1)[to.length++] = family;
  appendData(to, key, "key", KEY_BYTES_MAX);
}

export function storedKey(family: number, key: Data): Uint8Array {
  if (key instanceof Uint8Array && key.length <= KEY_BYTES_MAX) {
    const stored = new Uint8Array(1 + key.length);
    stored[0] = family;
    stored.set(key, 1);
    return stored;
  }
  const stored = new GrowableBuffer();
  appendKey(stored, family, key);
  return stored.bytes.slice(0, stored.length);
}

/** Returns the smallest key greater than `key`: the key with a zero byte appended. */
export function successorOf(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
