/** Computes the contents of a sector that a power loss has torn. */

/** A half-open range of positions in a buffer: `from` is included and `to` is not. */
export type Span = readonly [from: number, to: number];

/**
 * The shape of a torn sector. The positions from `first` up to `last` hold garbage, with new bytes on one side and old
 * bytes on the other.
 */
export type Tear = {
  readonly isNewFirst: boolean;
  readonly first: number;
  readonly last: number;
  /** The seed from which the garbage bytes are generated. */
  readonly bits: number;
};

/**
 * Returns the range of a sector from the first to the last byte in which `stable` and `cache` differ, or null if they
 * are equal.
 */
export function changedSpan(stable: Uint8Array, cache: Uint8Array, sector: number, sectorBytes: number): Span | null {
  let from = sector * sectorBytes;
  let to = from + sectorBytes;
  while (from < to && stable[from] === cache[from]) from += 1;
  if (from === to) return null;
  while (stable[to - 1] === cache[to - 1]) to -= 1;
  return [from, to];
}

/**
 * Tears a range of `stable`, in place, by mixing its old bytes with new bytes from `cache` and with garbage. Synced
 * bytes, which can lie between two writes in the range, never become garbage.
 */
export function applyTear(
  stable: Uint8Array,
  cache: Uint8Array,
  [from, to]: Span,
  tear: Tear,
  isSynced: (position: number) => boolean,
): void {
  const { isNewFirst, first, last } = tear;
  if (isNewFirst) stable.set(cache.subarray(from, first), from);
  else stable.set(cache.subarray(last, to), last);
  let garbage = tear.bits | 1;
  for (let i = first; i < last; i += 1) {
    garbage ^= garbage << 13;
    garbage ^= garbage >>> 17;
    garbage ^= garbage << 5;
    if (stable[i] !== cache[i] || !isSynced(i)) stable[i] = garbage & 0xff;
  }
}
