/**
 * Caches for the words of a history, which repeats a few field names, keywords and keys millions of times. A hit needs no
 * allocation, and the events then share one string. The caches have a fixed size, and change no result.
 */

/** A power of two. A text replaces the one that has the same slot. */
const SLOTS = 16_384;
const INTERNED_LENGTH_MAX = 256;
/** From this length on, V8 makes a slice of a string a view, which keeps the whole string alive. */
const VIEW_LENGTH_MIN = 13;

const texts: string[] = new Array<string>(SLOTS).fill("");
/** The codes of each slot's first characters, which are faster to compare than the characters of a string. */
const HEAD_LENGTH = 8;
const heads = new Uint16Array(SLOTS * HEAD_LENGTH);

/** Returns the slot for a text. Equal texts must have the same `hash`. */
function slotOf(hash: number): number {
  return (hash ^ (hash >>> 14)) & (SLOTS - 1);
}

/** Returns the cached string of the character codes from `start` to `end`, or undefined if there is none. */
export function findText(codes: ArrayLike<number>, start: number, end: number, hash: number): string | undefined {
  const slot = slotOf(hash);
  const known = texts[slot]!;
  const { length } = known;
  if (length !== end - start) return undefined;
  for (let i = 0; i < length; i += 1)
    if ((i < HEAD_LENGTH ? heads[slot * HEAD_LENGTH + i] : known.charCodeAt(i)) !== codes[start + i]) return undefined;
  return known;
}

/** Caches a slice of a chunk, and returns it in a form that does not keep the chunk alive. */
export function addText(slice: string, hash: number): string {
  // Slicing a concatenation copies its parts.
  const text = slice.length < VIEW_LENGTH_MIN ? slice : ` ${slice}`.slice(1);
  if (text.length > INTERNED_LENGTH_MAX) return text;
  const slot = slotOf(hash);
  texts[slot] = text;
  for (let i = 0; i < HEAD_LENGTH && i < text.length; i += 1) heads[slot * HEAD_LENGTH + i] = text.charCodeAt(i);
  return text;
}

/** Returns a function that remembers recent results of the pure function `compute`. */
export function memoized<V>(compute: (text: string) => V): (text: string) => V {
  const results = new Map<string, V>();
  return (text) => {
    const known = results.get(text);
    if (known !== undefined) return known;
    const result = compute(text);
    if (results.size >= SLOTS) results.clear();
    if (text.length <= INTERNED_LENGTH_MAX) results.set(text, result);
    return result;
  };
}
