/** A second bug of a known kind is excused too, and often shows only as a higher share of the runs. */
import type { CampaignReport } from "../summary/campaign-report.ts";
import type { FailureKindReport } from "../failures/kinds.ts";
import type { StoredScenario } from "../store/stored-campaign.ts";

/** In how many of a scenario's runs a kind occurred. */
export type Share = { readonly count: number; readonly runs: number };

/** The part of a report that a comparison of failures needs. */
export type EarlierReport = {
  readonly failureKinds?: readonly Pick<FailureKindReport, "scenario" | "kind" | "count" | "corpusCount">[];
  readonly scenarios: readonly Pick<StoredScenario, "name" | "runs" | "corpusRuns" | "marks" | "failures">[];
};

/** A bound on the chance that an unchanged share is reported. */
const ERROR_MAX = 0.05;
/** In a long campaign, even a negligible difference is significant. */
const RATIO_MIN = 1.5;

/** Undefined if the report has no kinds, or no run of the scenario. */
export function shareIn({ failureKinds, scenarios }: EarlierReport, scenario: string, kind: string): Share | undefined {
  const own = scenarios.find(({ name, runs }) => name === scenario && runs > 0);
  const rows = failureKinds?.filter((each) => each.scenario === scenario && each.kind === kind);
  return own && rows && { count: rows.reduce((sum, { count }) => sum + count, 0), runs: own.runs + own.corpusRuns };
}

/** Sets `field` of each known kind whose share is clearly above the earlier one. */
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

/** At one rate, the failures fall into two campaigns in proportion to their runs. The test is Chernoff's bound. */
function isAbove(now: Share, earlier: Share): boolean {
  if (now.count === 0 || now.count * earlier.runs < RATIO_MIN * earlier.count * now.runs) return false;
  const rate = (now.count + earlier.count) / (now.runs + earlier.runs);
  const term = ({ count, runs }: Share): number => (count === 0 ? 0 : count * Math.log(count / (rate * runs)));
  return Math.exp(-term(now) - term(earlier)) < ERROR_MAX;
}
