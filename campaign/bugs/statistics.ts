/**
 * The outcome of one search for a bug: the number of seeds up to the first failure. If `caught` is false, the search
 * gave up after that many seeds (a right-censored observation).
 */

export type Start = { readonly caught: boolean; readonly seeds: number };

/**
 * Returns the Kaplan-Meier median: the smallest number of seeds within which half of the searches (`starts`) are
 * expected to find a failure. Returns null if too many gave up without a failure (Kaplan and Meier, JASA 53, 1958).
 */
export function kaplanMeierMedian(starts: readonly Start[]): number | null {
  const times = [...new Set(starts.filter(({ caught }) => caught).map(({ seeds }) => seeds))].sort((x, y) => x - y);
  let survival = 1;
  for (const time of times) {
    const atRisk = starts.filter(({ seeds }) => seeds >= time).length;
    const failures = starts.filter(({ caught, seeds }) => caught && seeds === time).length;
    survival *= 1 - failures / atRisk;
    if (survival <= 0.5) return time;
  }
  return null;
}

/** How long one search for a bug took, in any unit, until it found a failure (`caught`) or gave up. */
export type Duration = { readonly caught: boolean; readonly time: number };

/** One stratum of the log-rank test: the durations of two groups of searches for the same bug. */
export type Stratum = readonly [readonly Duration[], readonly Duration[]];

/**
 * Returns the z-score of the stratified log-rank test: by how many standard deviations the first group's failures
 * exceed the number expected if both groups were alike (Mantel 1966). Above 2, the first group finds failures earlier,
 * and below -2 later. Other values are not significant. Returns null if there is nothing to compare.
 */
export function logRank(strata: readonly Stratum[]): number | null {
  let difference = 0;
  let variance = 0;
  for (const [first, second] of strata) {
    const both = [...first, ...second];
    for (const time of new Set(both.filter(({ caught }) => caught).map((start) => start.time))) {
      const atRisk = both.filter((start) => start.time >= time).length;
      const share = first.filter((start) => start.time >= time).length / atRisk;
      const failing = (group: readonly Duration[]): number =>
        group.filter((start) => start.caught && start.time === time).length;
      const failures = failing(both);
      difference += failing(first) - failures * share;
      if (atRisk > 1) variance += (failures * share * (1 - share) * (atRisk - failures)) / (atRisk - 1);
    }
  }
  return variance === 0 ? null : difference / Math.sqrt(variance);
}
