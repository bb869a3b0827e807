/**
 * Keys that all hash to one bucket of the Merkle tree, which random keys almost never do. Together they exceed a
 * round's byte budget, and so does the longest key alone. Replicas must therefore compare the bucket, and push its
 * objects, in several messages.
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
