/**
 * Peak-EWMA latency in integer arithmetic: a cost that jumps to any larger sample immediately, and decays slowly
 * towards smaller samples.
 *
 * It follows Finagle's PeakEwma load metric, which minuteman adopted. The previous cost has the weight e^(-elapsed /
 * decay). That is computed in fixed point, so that every JavaScript engine gets the same result: it is a product over
 * the bits of the exponent, with factors from a table of e^(-2^k / 4096). The relative error of a weight is below
 * 2^-11, including the truncation of the exponent to 12 fractional bits.
 */

export type Ewma = {
  /**
   * The average latency in 256ths of a microsecond, so that small values can decay too. 0 means no sample yet, or fully
   * decayed.
   */
  readonly costQ8: number;
  readonly stampUs: number;
};

export const COST_US_MAX = 67_108_863; // 2^26 - 1: about a minute
const ONE_Q26 = 67_108_864;
const EXPONENT_BITS = 17;
/** e^(-2^k / 4096) in units of 2^-26, for k from 0 to 16. */
const FADE_Q26: readonly number[] = [
  67092482, 67076104, 67043360, 66977920, 66847231, 66586619, 66068437, 65044141, 63042943, 59223365, 52264436,
  40703584, 24687971, 9082197, 1229142, 22513, 8,
];

/**
 * Returns the decay factor e^(-elapsed / decay) in units of 2^-26. With a decay of 0, the factor is 0 as soon as any
 * time has elapsed.
 */
export function fadeQ26(elapsedUs: number, decayUs: number): number {
  if (elapsedUs <= 0) return ONE_Q26;
  if (elapsedUs >= 32 * decayUs) return 0;
  let exponent = Math.floor((elapsedUs * 4096) / decayUs);
  let weight = ONE_Q26;
  for (let bit = 0; bit < EXPONENT_BITS && exponent > 0; bit += 1) {
    // Both factors are at most 2^26, so their product is exact in a double.
    if (exponent % 2 === 1) weight = Math.floor((weight * FADE_Q26[bit]!) / ONE_Q26);
    exponent = Math.floor(exponent / 2);
  }
  return weight;
}

/**
 * Returns the average updated with a latency sample. A sample above the average replaces it. A smaller sample is
 * blended in, with more weight the longer ago the previous sample was.
 */
export function observeLatency(
  ewma: Ewma,
  sample: { readonly valueUs: number; readonly nowUs: number },
  decayUs: number,
): Ewma {
  const valueQ8 = 256 * Math.min(Math.max(sample.valueUs, 0), COST_US_MAX);
  if (valueQ8 > ewma.costQ8) return { costQ8: valueQ8, stampUs: sample.nowUs };
  const weight = fadeQ26(sample.nowUs - ewma.stampUs, decayUs);
  return { costQ8: timesQ26(ewma.costQ8, weight) + timesQ26(valueQ8, ONE_Q26 - weight), stampUs: sample.nowUs };
}

/** Returns the latency cost at `nowUs`, decayed towards zero since the last sample. */
export function costQ8At(ewma: Ewma, nowUs: number, decayUs: number): number {
  return timesQ26(ewma.costQ8, fadeQ26(nowUs - ewma.stampUs, decayUs));
}

/**
 * The base score of a backend that has pending attempts but no latency cost yet. It exceeds the score of any backend
 * with a cost.
 */
export const PENALTY: number = 68_719_476_736; // 2^36

/**
 * Returns a backend's load score (lower is better): its latency cost times the number of attempts that would be
 * pending. A backend without a cost scores 0 while idle, and `PENALTY` or more until its attempt completes, so it gets
 * one probe instead of a stampede. A score times a weight stays below 2^53.
 */
export function scoreOf(costQ8: number, pending: number): number {
  if (costQ8 === 0) return pending === 0 ? 0 : PENALTY + Math.min(pending, 65_535);
  return Math.min(costQ8 * (pending + 1), PENALTY - 1);
}

/** Returns floor(factor * weight / 2^26), or one less. `factor` must be below 2^35. */
function timesQ26(factor: number, weight: number): number {
  const high = Math.floor(factor / 65_536);
  return Math.floor((high * weight) / 1_024) + Math.floor(((factor % 65_536) * weight) / ONE_Q26);
}
