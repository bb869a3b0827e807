/**
 * Removes double counting from a `--watch` report. A round replays the previous failure and later runs its seed, and if
 * both fail in the same way, they count as one run.
 */
import { isLastFailure } from "../runs/run-name.ts";
import type { FailureReport, ScenarioReport } from "./aggregate.ts";
import type { CampaignReport } from "./campaign-report.ts";

export function withoutRepeatedFailures(report: CampaignReport): CampaignReport {
  return report.scenarios.reduce(withoutRepeatsIn, report);
}

function withoutRepeatsIn(report: CampaignReport, scenario: ScenarioReport): CampaignReport {
  const hasFailedAsSeed = ({ seed, kinds = [] }: FailureReport): boolean =>
    scenario.failures.some(
      (each) => !each.isCorpus && each.seed === seed && kinds.every((kind) => each.kinds?.includes(kind)),
    );
  const repeats = scenario.failures.filter((each) => each.isCorpus && isLastFailure(each) && hasFailedAsSeed(each));
  if (repeats.length === 0) return report;
  const corpusRuns = scenario.corpusRuns - repeats.length;
  const failures = scenario.failures.filter((each) => !repeats.includes(each));
  const counted = { ...scenario, corpusRuns, failed: scenario.failed - repeats.length, failures };
  const failureKinds = (report.failureKinds ?? []).map((row) => {
    if (row.scenario !== scenario.name) return row;
    const twice = Math.min(row.corpusCount, repeats.filter(({ kinds }) => kinds?.includes(row.kind)).length);
    const count = row.count - twice;
    return { ...row, count, corpusCount: row.corpusCount - twice, share: count / (scenario.runs + corpusRuns) };
  });
  return {
    ...report,
    failureKinds,
    scenarios: report.scenarios.map((each) => (each === scenario ? counted : each)),
    totals: { ...report.totals, failed: report.totals.failed - repeats.length },
  };
}
