/**
 * Compares the costs of each seed with the same seed's costs in the baseline. Seeds differ tenfold, so only ratios
 * within a seed count. A harmless edit makes each run take another course, and then a ratio is as likely as its
 * inverse.
 */
import { type CostKind, costNamed } from "../../run/costs/kinds.ts";
import type { Pair } from "./pairs.ts";
import type { Sample } from "./samples.ts";
import type { CostRow } from "./cost-report.ts";
import { chanceOfFewFalls, chanceOfMean, meanOf, sumOf } from "./significance.ts";

/** Minimum number of seeds for a cost comparison. With fewer, most changes would pass unnoticed. */
export const SEEDS_MIN = 8;
/** Minimum number of seeds with a changed cost for the t-test. Fewer give too poor an estimate of the variance. */
const DIFFERENCES_MIN = 5;
/** Significance level: the accepted probability of reporting any change in cost although there is none. */
const ERROR_MAX = 0.02;
/** Each seed's log ratio is clamped to this bound, so that an outlier neither hides nor fakes a change. */
const LOG_RATIO_MAX = Math.log(4);
/** Minimum cost ratio that is reported as a change, however significant a smaller ratio is. */
const RATIO_MIN = 1.05;

/** Returns a row for each cost of each scenario. Significant changes come first, largest first. */
export function compareCosts(pairsOf: ReadonlyMap<string, readonly Pair[]>, limit: number = RATIO_MIN): CostRow[] {
  const all = [...pairsOf].flatMap(([scenario, pairs]) => {
    const names = new Set(pairs.flatMap(({ before, after }) => Object.keys({ ...before.costs, ...after?.costs })));
    return [...names].sort().flatMap((cost) => measure(scenario, cost, pairs) ?? []);
  });
  const tested = all.filter(({ logs }) => logs.length >= DIFFERENCES_MIN);
  // A cost can exceed the limit only if the mean absolute change of its seeds does. Select these costs. The selection
  // ignores the signs of the changes, so it does not bias the significance tests towards an increase.
  const far = tested.filter(({ logs, row }) => sumOf(logs.map(Math.abs)) / row.seeds >= Math.log(limit));
  const ratioMin = Math.min(RATIO_MIN, limit);
  const isSignificant = (measured: Measured): boolean => {
    const { logs, grain, row } = measured;
    // Bonferroni's correction divides the accepted rate of false reports among all tests. One half is divided among all
    // costs, and the other half among the costs in `far`. Each cost divides its part between its two tests.
    const share = (1 / tested.length + (far.includes(measured) ? 1 / far.length : 0)) / 2;
    const level = (ERROR_MAX * share) / 2;
    const hasRisen = sumOf(logs) / row.seeds >= Math.log(ratioMin);
    return chanceOfMean(logs, grain) < level || (hasRisen && chanceOfFewFalls(logs) < level);
  };
  const rows = all.map((measured): CostRow => {
    const { row, isNew } = measured;
    const isChanged = tested.includes(measured) && sizeOf(row) >= ratioMin && isSignificant(measured);
    return isChanged ? { ...row, change: isNew ? "new" : row.ratio > 1 ? "more" : "less" } : row;
  });
  // Between costs with equal changes, rank the longer name first, because it is more specific.
  const rankOf = (row: CostRow): number => (row.change === undefined ? 0 : sizeOf(row) + row.cost.length / 1e6);
  return rows.sort((x, y) => rankOf(y) - rankOf(x));
}

const sizeOf = ({ ratio }: CostRow): number => Math.max(ratio, 1 / ratio);

type Measured = {
  readonly row: CostRow;
  /** The clamped log ratios of the seeds whose cost has changed. A change may affect only some seeds. */
  readonly logs: readonly number[];
  /**
   * The mean rounding uncertainty of the log ratios in `logs`. It is high if the cost is a small count, such as 2
   * messages.
   */
  readonly grain: number;
  readonly isNew: boolean;
};

function measure(scenario: string, cost: string, pairs: readonly Pair[]): Measured | null {
  const kind = costNamed(cost);
  const points = kind === undefined ? [] : pairs.flatMap((pair) => pointOf(pair, cost, kind) ?? []);
  if (points.length === 0) return null;
  const logRatio = meanOf(points.map(({ log }) => log));
  // Choose an example seed. A typical ratio of large values is more informative than an extreme ratio of small values.
  const showing = points.filter(({ log }) => log * logRatio >= 0.99 * logRatio * logRatio);
  const { seed } = showing.reduce((best, each) => (each.growth > best.growth ? each : best), showing[0] ?? points[0]!);
  const before = rounded(meanOf(points.map((each) => each.before)));
  const after = rounded(meanOf(points.map((each) => each.after)));
  const logBefore = meanOf(points.map((each) => each.logBefore));
  const geometric = { before: rounded(Math.exp(logBefore)), after: rounded(Math.exp(logBefore + logRatio)) };
  const changed = points.filter(({ growth, log }) => growth > 0 && log !== 0);
  return {
    row: { scenario, cost, seeds: points.length, before, after, geometric, ratio: rounded(Math.exp(logRatio)), seed },
    logs: changed.map(({ log }) => Math.max(-LOG_RATIO_MAX, Math.min(LOG_RATIO_MAX, log))),
    grain: meanOf(changed.map(({ grain }) => grain)),
    isNew: before === 0 && kind?.subject !== "",
  };
}

/**
 * One cost of one seed, before and after. `log` is the logarithm of their ratio, `grain` is the ratio's uncertainty due
 * to small counts, and `growth` is the absolute difference over the whole run.
 */
type Point = {
  seed: string;
  before: number;
  after: number;
  logBefore: number;
  log: number;
  grain: number;
  growth: number;
};

export function pointOf({ before, after }: Pair, cost: string, kind: CostKind): Point | null {
  const x = before.costs[cost] ?? 0;
  const y = after?.costs[cost] ?? 0;
  if (after === undefined || (kind.isOptional ? x === 0 || y === 0 : x + y === 0)) return null;
  const isDivided = kind.isPerOperation && before.operations > 0 && after.operations > 0;
  const per = ({ operations }: Sample): number => (isDivided ? operations : 1);
  const floored = (value: number): number => Math.max(value, kind.floor);
  const logBefore = Math.log(floored(x) / per(before));
  return {
    seed: after.seed,
    before: x / per(before),
    after: y / per(after),
    logBefore,
    log: Math.log(floored(y) / per(after)) - logBefore,
    grain: kind.floor / floored(Math.min(x, y)),
    growth: Math.abs(y - x),
  };
}

export const rounded = (value: number): number => Number(value.toPrecision(4));
