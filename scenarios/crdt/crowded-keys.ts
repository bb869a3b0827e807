/**
 * Keys that share one bucket of the Merkle tree, which random keys almost never do. Together, and the longest alone,
 * they exceed a round's budget, so their bucket is compared, and their objects are pushed, in parts.
 */
export const CROWDED_KEYS: readonly string[] = [
  [1, 0],
  [1, 104023],
  [21, 300296],
  [41, 500675],
  [61, 701108],
  [71, 803151],
  [101, 901462],
  [341, 1100037],
  [720, 1686],
].map(([length, suffix]) => `${"k".repeat(length!)}${suffix}`);
