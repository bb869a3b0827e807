/**
 * The statistical tests that decide whether chance can explain a change of a cost. Each takes the logarithms of the
 * seeds' ratios. After a harmless edit, each logarithm is as likely to be positive as negative.
 */

/**
 * Returns the p-value of a two-sided t-test. `deviationMin` is a lower bound on the standard deviation, so that a few
 * equal ratios of small counts do not look certain.
 */
export function chanceOfMean(logs: readonly number[], deviationMin: number): number {
  const { length } = logs;
  const mean = meanOf(logs);
  const variance = (meanOf(logs.map((log) => (log - mean) * (log - mean))) * length) / (length - 1);
  const error = Math.sqrt(Math.max(variance, deviationMin * deviationMin) / length);
  return tailOfStudent(Math.abs(mean) / error, length - 1);
}

/**
 * Returns the p-value for the hypothesis that a cost has increased, from how few seeds show a decrease. It is the
 * smaller p-value of two exact, one-sided tests, doubled because there are two. The sign test counts the decreases.
 * Wilcoxon's signed-rank test weights each decrease by the rank of its size, and so tolerates more decreases if they
 * are small.
 */
export function chanceOfFewFalls(logs: readonly number[]): number {
  // Break ties by giving decreases the higher ranks, which makes the p-value conservative.
  const bySize = [...logs].sort((x, y) => Math.abs(x) - Math.abs(y) || y - x);
  const isFall = bySize.map((log) => log < 0);
  const chances = [tailOfSigns(isFall, () => 1), tailOfSigns(isFall, (index) => index + 1)];
  return Math.min(1, 2 * Math.min(...chances));
}

/**
 * Returns the probability that the weights of the decreases add up to at most their observed sum, if each seed is
 * equally likely to increase or decrease.
 */
function tailOfSigns(isFall: readonly boolean[], weightOf: (index: number) => number): number {
  const actual = sumOf(isFall.map((falls, index) => (falls ? weightOf(index) : 0)));
  let chanceOfSum = Array.from({ length: actual + 1 }, (_, sum) => Number(sum === 0));
  for (const index of isFall.keys())
    chanceOfSum = chanceOfSum.map((chance, sum, before) => (chance + (before[sum - weightOf(index)] ?? 0)) / 2);
  return sumOf(chanceOfSum);
}

/**
 * Returns the two-sided tail probability of Student's t-distribution with `freedom` degrees of freedom (Abramowitz and
 * Stegun, 26.7.3 and 26.7.4).
 */
export function tailOfStudent(t: number, freedom: number): number {
  const angle = Math.atan(t / Math.sqrt(freedom));
  const cosine = Math.cos(angle);
  const isOdd = freedom % 2 === 1;
  let sum = 0;
  for (let power = Number(isOdd), term = isOdd ? cosine : 1; power <= freedom - 2; power += 2) {
    sum += term;
    term *= (cosine * cosine * (power + 1)) / (power + 2);
  }
  return Math.max(0, 1 - (isOdd ? (2 / Math.PI) * (angle + Math.sin(angle) * sum) : Math.sin(angle) * sum));
}

export function meanOf(values: readonly number[]): number {
  return sumOf(values) / values.length;
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
