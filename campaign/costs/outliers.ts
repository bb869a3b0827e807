/**
 * Finds individual seeds whose costs have risen far above the limit. A slowdown of recovery or of large runs affects
 * few seeds, so the mean hides it. A harmless edit can also make one run unlucky, so a rise must be confirmed by
 * reruns.
 */
import { costNamed } from "../../run/costs/kinds.ts";
import { pointOf, rounded } from "./compare.ts";
import type { CostRow, Outlier } from "./cost-report.ts";
import type { Pair } from "./pairs.ts";
import type { Sample } from "./samples.ts";

/**
 * The cost limit (a ratio) used for single seeds if `--cost-limit` is absent or lower. Single runs vary too much for a
 * stricter limit.
 */
export const LIMIT_MIN = 1.25;
/**
 * A seed is an outlier if its cost ratio is at least FAR times the limit. The outlier is confirmed if most reruns reach
 * CONFIRMING times the limit.
 */
const FAR = 2;
const CONFIRMING = 1.5;
/** In single seeds, small costs are rounded up to this multiple of their usual floor, because they are mostly noise. */
const FLOOR_FACTOR = 20;
export const RERUNS = 5;

/** Returns the outlier seeds of one scenario, largest rise first, each with the status "open" or "noise". */
export function findOutliers(rows: readonly CostRow[], pairs: readonly Pair[], limit: number = LIMIT_MIN): Outlier[] {
  const far = FAR * Math.max(limit, LIMIT_MIN);
  // Skip a named cost, such as one message type, that only one campaign has, since it may have been renamed. The total
  // over all names is still compared.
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
      const { seed, before, after, log } = pointOf(pair, cost, costNamed(cost)!)!; // not null: the cost rose
      const values = { before: rounded(before), after: rounded(after), ratio: rounded(Math.exp(log)) };
      const status = rise < far * noiseOf(cost, falls) ? "noise" : "open";
      outliers.push({ scenario, cost, seeds: 1, seed, ...values, status });
    }
  }
  return outliers.sort((x, y) => y.ratio - x.ratio);
}

/**
 * Returns the outlier with the status that its reruns give it. `reruns` have the seed's input and different timing. The
 * status stays "open" unless a majority of the reruns agree.
 */
export function classifyOutlier(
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

/**
 * Returns the factor by which a cost rose: the smaller of its rise in total and its rise per successful operation. Both
 * must rise, because faults alone can change how many operations succeed.
 */
function riseOf(cost: string, before: Sample, after: Sample): number {
  const usual = costNamed(cost)!; // rows exist only for known costs
  const kind = { ...usual, floor: usual.floor * FLOOR_FACTOR };
  const logOf = (operations: number): number =>
    pointOf({ before, after: { ...after, operations } }, cost, kind)?.log ?? 0;
  return Math.exp(Math.min(logOf(after.operations), logOf(before.operations)));
}

const isTotal = (cost: string): boolean => costNamed(cost)?.subject === "";

/**
 * Returns the factor by which chance may have raised this cost in one seed. It is estimated from `falls`, the largest
 * single-seed decrease of each cost, because chance lowers a cost as often as it raises it.
 */
function noiseOf(cost: string, falls: ReadonlyMap<string, number>): number {
  const { kind, subject } = costNamed(cost)!; // rows exist only for known costs
  // Latencies during faults are too noisy: one call that happens to wait for the end of a fault multiplies them.
  if (kind === "faultMeanUs" || kind === "faultMedianUs") return Number.POSITIVE_INFINITY;
  const isSteady = kind === "requests" ? !subject.includes(" ") : isTotal(cost) && !kind.endsWith("Us");
  if (isSteady) return falls.get(cost) ?? 1;
  // A duration, or a count for one name, depends on few events, so its own decreases underestimate its noise. Use the
  // square of the largest decrease of any cost.
  const largest = Math.max(1, ...falls.values());
  return largest * largest;
}
