/** Keys and values of the store are byte strings. */
import { arrayOfBytes, type Bytes, bytesOfArray } from "../kit/byte-string.ts";

export { arrayOfBytes, type Bytes, bytesOfArray, bytesOfText, compareBytes, textOfBytes } from "../kit/byte-string.ts";

/** The `range_end` that means no upper bound: the range covers all keys from its start. */
export const FROM_KEY: Bytes = "\0";

/**
 * Copies a key for long-term storage. V8 represents a decoded key as a slice of its message, which would keep the whole
 * message in memory.
 */
export function detached(key: Bytes): Bytes {
  return bytesOfArray(arrayOfBytes(key));
}

/** Returns the `range_end` that selects all keys that begin with `prefix`. */
export function endOfPrefix(prefix: Bytes): Bytes {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const last = prefix.charCodeAt(i);
    if (last < 0xff) return prefix.slice(0, i) + String.fromCharCode(last + 1);
  }
  return FROM_KEY;
}
