/**
 * Finds the single seeds whose costs have risen far above the limit. A slowdown of recovery or of large runs touches
 * few seeds, so the mean hides it. A harmless edit can make one run unlucky too, so only reruns confirm such a rise.
 */
import { costNamed } from "../../run/costs/kinds.ts";
import { pointOf, rounded } from "./compare.ts";
import type { CostRow, Outlier } from "./cost-report.ts";
import type { Pair } from "./pairs.ts";
import type { Sample } from "./samples.ts";

/** It stands in for a limit that is absent or lower. Single runs vary too much for a stricter one. */
export const LIMIT_MIN = 1.25;
/** An outlier has this multiple of the limit, and most of its reruns must have the second one. */
const FAR = 2;
const CONFIRMING = 1.5;
/** One run says little about a small value, so here it counts as at least this multiple of the usual floor. */
const FLOOR_FACTOR = 20;
export const RERUNS = 5;

/** Takes the rows and pairs of one scenario. Returns the largest rises first, with the status "open" or "noise". */
export function findOutliers(rows: readonly CostRow[], pairs: readonly Pair[], limit: number = LIMIT_MIN): Outlier[] {
  const far = FAR * Math.max(limit, LIMIT_MIN);
  // A subject that only one side has may have been renamed. The total of its kind still counts.
  const comparable = rows.filter(
    ({ cost, before, after, isExempt }) => !isExempt && ((before > 0 && after > 0) || isTotal(cost)),
  );
  const falls = new Map<string, number>();
  for (const { cost } of comparable.filter(({ change }) => change !== "less")) {
    const own = pairs.map(({ before, after }) => (after === undefined ? 1 : riseOf(cost, after, before)));
    falls.set(cost, Math.max(1, ...own));
  }
  const outliers: Outlier[] = [];
  for (const { scenario, cost } of comparable) {
    for (const pair of pairs) {
      const rise = pair.after === undefined ? 1 : riseOf(cost, pair.before, pair.after);
      if (rise < far) continue;
      const { seed, before, after, log } = pointOf(pair, cost, costNamed(cost)!)!; // it has risen
      const values = { before: rounded(before), after: rounded(after), ratio: rounded(Math.exp(log)) };
      const status = rise < far * noiseOf(cost, falls) ? "noise" : "open";
      outliers.push({ scenario, cost, seeds: 1, seed, ...values, status });
    }
  }
  return outliers.sort((x, y) => y.ratio - x.ratio);
}

/** `reruns` have the input of the seed and other timing. The outlier stays open unless most of them agree. */
export function judgeOutlier(
  outlier: Outlier,
  before: Sample,
  reruns: readonly Sample[],
  limit: number = LIMIT_MIN,
): Outlier {
  const riseMin = CONFIRMING * Math.max(limit, LIMIT_MIN);
  const showing = reruns.filter((rerun) => riseOf(outlier.cost, before, rerun) >= riseMin).length;
  if (2 * showing > RERUNS) return { ...outlier, status: "confirmed", change: "more" };
  return 2 * (reruns.length - showing) > RERUNS ? { ...outlier, status: "unconfirmed" } : outlier;
}

/** Work must have risen both in all and per operation, because the faults alone can change how many of those succeed. */
function riseOf(cost: string, before: Sample, after: Sample): number {
  const usual = costNamed(cost)!; // a row has a known cost
  const kind = { ...usual, floor: usual.floor * FLOOR_FACTOR };
  const logOf = (operations: number): number =>
    pointOf({ before, after: { ...after, operations } }, cost, kind)?.log ?? 0;
  return Math.exp(Math.min(logOf(after.operations), logOf(before.operations)));
}

const isTotal = (cost: string): boolean => costNamed(cost)?.subject === "";

/** The factor by which chance may have raised this cost in one seed. Chance is as likely to cause the `falls`. */
function noiseOf(cost: string, falls: ReadonlyMap<string, number>): number {
  const { kind, subject } = costNamed(cost)!; // a row has a known cost
  // One call that happens to wait for the end of a fault multiplies these.
  if (kind === "faultMeanUs" || kind === "faultMedianUs") return Number.POSITIVE_INFINITY;
  const isSteady = kind === "requests" ? !subject.includes(" ") : isTotal(cost) && !kind.endsWith("Us");
  if (isSteady) return falls.get(cost) ?? 1;
  // A few events decide a time or a single subject, so its own falls say little about how far it can jump.
  const largest = Math.max(1, ...falls.values());
  return largest * largest;
}
