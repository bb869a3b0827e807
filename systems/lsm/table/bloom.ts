/**
 * Blocked Bloom filters: all probes for one key fall into one 64-byte line, so a lookup has at most one CPU cache miss.
 */

const LINE_BYTES = 64;
const LINE_BITS = 512;

/** FNV-1a with the finalizer of MurmurHash3. It is part of the table format. */
export function hashKey(key: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ key[at]!, 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

export function probesFor(bitsPerKey: number): number {
  return Math.ceil(bitsPerKey * 0.6);
}

/** Returns an empty Bloom filter sized for `keys` keys. */
export function newFilter(keys: number, bitsPerKey: number): Uint8Array {
  return new Uint8Array(Math.ceil((keys * bitsPerKey) / LINE_BITS) * LINE_BYTES);
}

export function addToFilter(filter: Uint8Array, probes: number, hash: number): void {
  const line = lineOf(filter, hash);
  for (let i = 0, bits = hash; i < probes; i++) {
    bits = Math.imul(bits, 0x9e3779b9);
    filter[line + (bits >>> 26)]! |= 1 << ((bits >>> 23) & 7);
  }
}

export function mayContain(filter: Uint8Array, probes: number, hash: number): boolean {
  const line = lineOf(filter, hash);
  for (let i = 0, bits = hash; i < probes; i++) {
    bits = Math.imul(bits, 0x9e3779b9);
    if ((filter[line + (bits >>> 26)]! & (1 << ((bits >>> 23) & 7))) === 0) return false;
  }
  return true;
}

function lineOf(filter: Uint8Array, hash: number): number {
  return filter.length === 0 ? 0 : ((hash >>> 1) % (filter.length / LINE_BYTES)) * LINE_BYTES;
}
