import type { Random } from "../../sim/random.ts";

/** Picks a random item, with a probability proportional to its weight. At least one weight must be above zero. */
export function pickWeighted<T>(random: Random, items: readonly T[], weightOf: (item: T) => number): T {
  const weights = items.map(weightOf);
  let left = (random.uint32() / 0x1_0000_0000) * weights.reduce((sum, weight) => sum + weight, 0);
  for (const [i, weight] of weights.entries()) {
    left -= weight;
    if (left < 0) return items[i]!;
  }
  // Reached only through floating-point rounding.
  return items.at(-1)!;
}
