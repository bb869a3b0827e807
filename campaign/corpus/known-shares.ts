/**
 * Detects known failures that have become more frequent. A second bug with the same kind of failure is tolerated too,
 * and often shows only as a higher share of failed runs.
 */
import type { CampaignReport } from "../summary/campaign-report.ts";
import type { FailureKindReport } from "../failures/kinds.ts";
import type { StoredScenario } from "../store/stored-campaign.ts";

/** The frequency of a kind of failure: it occurred in `count` of a scenario's `runs`. */
export type Share = { readonly count: number; readonly runs: number };

/** The part of a report that a comparison of failures needs. */
export type EarlierReport = {
  readonly failureKinds?: readonly Pick<FailureKindReport, "scenario" | "kind" | "count" | "corpusCount">[];
  readonly scenarios: readonly Pick<StoredScenario, "name" | "runs" | "corpusRuns" | "marks" | "failures">[];
};

/** Significance level: the maximum probability of reporting a higher failure rate although the rate is unchanged. */
const ERROR_MAX = 0.05;
/** Minimum factor by which a failure rate must rise. In a long campaign, even a negligible rise is significant. */
const RATIO_MIN = 1.5;

/**
 * Returns how often a kind of failure occurred in a report. Undefined if the report lists no kinds, or has no run of
 * the scenario.
 */
export function shareIn({ failureKinds, scenarios }: EarlierReport, scenario: string, kind: string): Share | undefined {
  const own = scenarios.find(({ name, runs }) => name === scenario && runs > 0);
  const rows = failureKinds?.filter((each) => each.scenario === scenario && each.kind === kind);
  return own && rows && { count: rows.reduce((sum, { count }) => sum + count, 0), runs: own.runs + own.corpusRuns };
}

/**
 * Returns the report with `field` set to the earlier failure rate for each known failure whose rate has clearly risen.
 */
export function withHigherShares(
  report: CampaignReport,
  field: "shareAtKeep" | "shareInBaseline",
  earlierOf: (kind: FailureKindReport) => Share | undefined,
): CampaignReport {
  const failureKinds = (report.failureKinds ?? []).map((each) => {
    const earlier = each.known === undefined ? undefined : earlierOf(each);
    const { runs } = report.scenarios.find(({ name }) => name === each.scenario)!;
    const isHigher = earlier !== undefined && isAbove({ count: each.count - each.corpusCount, runs }, earlier);
    return isHigher ? { ...each, [field]: earlier.count / earlier.runs } : each;
  });
  return { ...report, failureKinds };
}

/**
 * Returns true if the failure rate `now` is significantly above `earlier`. At equal rates, failures would split between
 * the two campaigns in proportion to their runs. The Chernoff bound limits the chance of the observed split.
 */
function isAbove(now: Share, earlier: Share): boolean {
  if (now.count === 0 || now.count * earlier.runs < RATIO_MIN * earlier.count * now.runs) return false;
  const rate = (now.count + earlier.count) / (now.runs + earlier.runs);
  const term = ({ count, runs }: Share): number => (count === 0 ? 0 : count * Math.log(count / (rate * runs)));
  return Math.exp(-term(now) - term(earlier)) < ERROR_MAX;
}
