/** The contents of a torn sector. */

/** Positions in a buffer: the first, and the one after the last. */
export type Span = readonly [from: number, to: number];

/** Garbage lies from `first` up to `last`, new bytes on one side of it, and old bytes on the other. */
export type Tear = {
  readonly isNewFirst: boolean;
  readonly first: number;
  readonly last: number;
  /** Determines the garbage. */
  readonly bits: number;
};

/** The bytes of a sector from the first that differs to the last; null when all are equal. */
export function changedSpan(stable: Uint8Array, cache: Uint8Array, sector: number, sectorBytes: number): Span | null {
  let from = sector * sectorBytes;
  let to = from + sectorBytes;
  while (from < to && stable[from] === cache[from]) from += 1;
  if (from === to) return null;
  while (stable[to - 1] === cache[to - 1]) to -= 1;
  return [from, to];
}

/** Tears a span of `stable`, which holds the old bytes. Garbage spares synced bytes, which can lie between two writes. */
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
