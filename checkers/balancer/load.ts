/**
 * Statistical bounds on how unevenly the power of two choices may spread load.
 *
 * Maximum load: if each of m balls goes into the emptier of two random bins out of n, then with high probability no bin
 * has more than m/n + log2(ln n) + O(1) balls (Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing",
 * IEEE TPDS 12(10), 2001; Azar, Broder, Karlin and Upfal, SIAM J. Comput. 29(1), 1999; for m > n Berenbrink, Czumaj,
 * Steger and Vöcking, STOC 2000). With one choice the excess is about ln n / ln ln n, and grows with m.
 *
 * Share: regardless of scores, a bin is one of the two drawn with probability 2/n. Its count exceeds the sum of these
 * probabilities by more than Bernstein's bound (Freedman's for dependent choices, Ann. Probab. 3(1), 1975) with a
 * probability below 10^-12.
 */

/**
 * The value assumed for the O(1) term in the maximum load of two choices, which the theorem leaves open. The tests show
 * that two choices stay within the resulting bound, and that a single choice does not.
 */
const SLACK = 1;
/** ln 10^12, rounded up. `countMax` is exceeded with a probability below 10^-12. */
const LOG_ODDS = 27.64;

/** Approximates log2(ln bins), rounded down, without calling `Math.log`. */
function doubleLog(bins: number): number {
  let octaves = 0;
  for (let power = 1; power < bins; power *= 2) octaves += 1;
  // ln n = 0.6931... * log2 n
  const naturalLog = (octaves * 694) / 1_000;
  let steps = 0;
  for (let power = 2; power <= naturalLog; power *= 2) steps += 1;
  return steps;
}

/** An upper bound on the load of any bin when each choice takes the less loaded of two random bins. */
export function maxLoadOfTwoChoices(balls: number, bins: number): number {
  return Math.ceil(balls / bins) + doubleLog(bins) + SLACK;
}

/**
 * Returns an upper bound on a random count whose mean is `expected`. By Bernstein's inequality, it is exceeded with a
 * probability below 10^-12.
 */
export function countMax(expected: number): number {
  const third = LOG_ODDS / 3;
  return Math.ceil(expected + third + Math.sqrt(third * third + 2 * expected * LOG_ODDS));
}
