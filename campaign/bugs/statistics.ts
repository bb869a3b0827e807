/** Seeds to the first failure over several starts, where some starts ended without one (right-censored). */

export type Start = { readonly caught: boolean; readonly seeds: number };

/**
 * The Kaplan-Meier median: the smallest number of seeds by which half of the starts are expected to have failed; null
 * when too many were censored to say (Kaplan and Meier, JASA 53, 1958).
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

/** What a start took until its failure, or until it was given up, in any unit. */
export type Duration = { readonly caught: boolean; readonly time: number };

/** Starts of two groups that may be compared with each other: those of one bug. */
export type Stratum = readonly [readonly Duration[], readonly Duration[]];

/**
 * The stratified log-rank test: how many standard deviations more failures the first group had than it would have if
 * both were the same (Mantel 1966). Above 2 it finds them earlier, below -2 later, between them nothing is shown. Null
 * where there is nothing to compare.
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
