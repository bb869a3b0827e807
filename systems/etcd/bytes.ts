/** Keys and values of the store are byte strings. */
import { arrayOfBytes, type Bytes, bytesOfArray } from "../kit/byte-string.ts";

export { arrayOfBytes, type Bytes, bytesOfArray, bytesOfText, compareBytes, textOfBytes } from "../kit/byte-string.ts";

/** The end of a range that has none, as requests write it: everything from the key on. */
export const FROM_KEY: Bytes = "\0";

/** A copy for keeping. V8 makes a decoded key a slice of its whole message, which would stay in memory with it. */
export function detached(key: Bytes): Bytes {
  return bytesOfArray(arrayOfBytes(key));
}

/** The end of the range of all keys that begin with `prefix`. */
export function endOfPrefix(prefix: Bytes): Bytes {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const last = prefix.charCodeAt(i);
    if (last < 0xff) return prefix.slice(0, i) + String.fromCharCode(last + 1);
  }
  return FROM_KEY;
}
