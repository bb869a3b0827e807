/** Corrupts the bytes of a datagram by flipping bits. */
import { avalanche } from "../hash.ts";

/**
 * Returns a copy of the bytes with 1 to `bitsMax` distinct bits flipped, or null if `bytes` is empty. Each additional
 * flip is half as likely, as in FoundationDB's FlowTransport. The random value `outcome` determines how many bits flip,
 * and which.
 */
export function flipBits(bytes: Uint8Array, bitsMax: number, outcome: number): Uint8Array | null {
  if (bytes.length === 0) return null;
  const bitCount = bytes.length * 8;
  const wanted = Math.min(1 + Math.clz32(outcome), bitsMax, bitCount);
  const flipped = new Set<number>();
  const damaged = bytes.slice();
  // The top bits of `outcome` chose the number of flips, so hash it again to choose their positions.
  for (let word = avalanche(outcome ^ 0x2545f491); flipped.size < wanted; word = avalanche(word + 0x9e3779b9)) {
    let bit = word % bitCount;
    while (flipped.has(bit)) bit = (bit + 1) % bitCount;
    flipped.add(bit);
    damaged[bit >>> 3]! ^= 1 << (bit & 7); // `bit` is below `bitCount`.
  }
  return damaged;
}
