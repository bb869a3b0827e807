/** Formats how often a campaign's runs still find new behaviour, which shows whether more runs are worthwhile. */
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { ESTIMATE_RUNS_MIN } from "../../campaign/summary/novelty.ts";
import { counted, grouped } from "./style.ts";

export function noveltyLines({ newPerRun, scenarios }: CampaignReport): string[] {
  const runs = scenarios.reduce((sum, scenario) => sum + scenario.runs + scenario.corpusRuns, 0);
  if (runs < ESTIMATE_RUNS_MIN) return [];
  const rate = Math.round(1 / newPerRun) <= 1 ? "every run" : `1 run in ${grouped(1 / newPerRun)}`;
  // Add up the scenarios' run counts, because the overall rate is halved once each scenario's rate is halved.
  const after = scenarios.reduce((sum, { novelty }) => sum + (novelty.halvedAfter ?? 0), 0);
  const halved = after === 0 ? "" : `; ${counted(after, "more run")} would halve that`;
  const line = `novelty: ${rate} finds new behaviour${halved}`;
  return [line, ...scenarios.filter((scenario) => scenario.novelty.curve.length > 0).map(curveLine)];
}

/** Formats a scenario's rate of new behaviour after 1, 10, 100, … runs. report.json has the whole curve. */
function curveLine({ name, novelty }: CampaignReport["scenarios"][0]): string {
  const points = novelty.curve.filter(({ runs }) => /^10*$/.test(String(runs)));
  return `  ${name}, new behaviours per run: ${points.map(({ runs, perRun }) => `${perRun} after ${counted(runs, "run")}`).join(", ")}`;
}

/**
 * Returns the lines that say how many pairs of trigger point and fault kind the aimed runs hit. report.json lists the
 * pairs.
 */
export function aimedLines({ scenarios }: CampaignReport): string[] {
  const all = scenarios.flatMap(({ name, aimed }) => (aimed === undefined ? [] : [{ name, ...aimed }]));
  const text = (some: typeof all): string => {
    const sum = (part: "runs" | "pairs" | "pairsHit"): number => some.reduce((total, each) => total + each[part], 0);
    return `${counted(sum("runs"), "run")} hit ${grouped(sum("pairsHit"))} of ${counted(sum("pairs"), "pair")}`;
  };
  if (all.every(({ pairs }) => pairs === 0)) return [];
  const each = all.length > 1 ? all.map((one) => `  ${one.name}: ${text([one])}`) : [];
  return [`aimed faults: ${text(all)} of point and fault kind`, ...each];
}
