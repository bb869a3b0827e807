/**
 * The simulator's hash functions. They use only integer arithmetic, so results are the same on every engine.
 *
 * `hashText` hashes names (of streams, consumers and event kinds). `keyed` is a counter-based random generator: each
 * outcome has an address, so adding one outcome changes no other. The idea is from Salmon et al., "Parallel random
 * numbers: as easy as 1, 2, 3" (SC 2011). The mixing steps are MurmurHash3's, which are in the public domain.
 */

export type Hash64 = { readonly lo: number; readonly hi: number };

/** MurmurHash3's 32-bit finalizer: every input bit flips every output bit with probability near one half. */
export function avalanche(word: number): number {
  let h = word | 0;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}

function rounds(state: number, word: number): number {
  let k = Math.imul(word, 0xcc9e2d51);
  k = (k << 15) | (k >>> 17);
  let h = state ^ Math.imul(k, 0x1b873593);
  h = (h << 13) | (h >>> 19);
  return (Math.imul(h, 5) + 0xe6546b64) | 0;
}

function absorb(before: number, text: string, mask: number): number {
  let state = before;
  for (let i = 0; i < text.length; i++) state = rounds(state, text.charCodeAt(i) ^ mask);
  return state;
}

const TEXT_SEED = 0x9747b28c | 0;

/** Returns an unsigned 32-bit hash of a string's UTF-16 code units. */
export function hashText32(text: string): number {
  return avalanche(absorb(TEXT_SEED, text, 0) ^ text.length);
}

/** Returns `hashText32(words.join(" "))` without building the joined string. */
export function hashWords(words: readonly string[]): number {
  let state = TEXT_SEED;
  let length = -1;
  for (const word of words) {
    state = absorb(length < 0 ? state : rounds(state, 0x20), word, 0);
    length += word.length + 1;
  }
  return avalanche(state ^ Math.max(0, length));
}

/** Returns a 64-bit hash of a string. Its `lo` half equals `hashText32(text)`. */
export function hashText(text: string): Hash64 {
  const lo = hashText32(text);
  return { lo, hi: avalanche(absorb(0x3c6ef372, text, 0x5bd1e995) ^ lo) };
}

/** Returns 32 uniform random bits that depend only on the seed, the consumer, the ordinal and the purpose. */
export function keyed(seed: Hash64, consumer: Hash64, ordinal: number, purpose: number): number {
  let h = rounds(seed.lo | 0, consumer.lo | 0);
  h = rounds(h, ordinal | 0);
  h = rounds(h, (ordinal / 4294967296) | 0);
  h = rounds(h, purpose);
  h = rounds(h, consumer.hi | 0);
  h = rounds(h, seed.hi | 0);
  return avalanche(h);
}

/** Maps 32 uniform bits to an integer from 0 to `bound` - 1. The bias is below bound / 2^32. */
export function scale(bits: number, bound: number): number {
  return Math.floor((bits / 4294967296) * bound);
}
