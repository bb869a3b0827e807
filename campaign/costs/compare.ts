/**
 * Compares the costs of each seed with the same seed's costs in the baseline. Seeds differ tenfold, so only ratios
 * within a seed count. A harmless edit makes each run take another course, and then a ratio is as likely as its
 * inverse.
 */
import { type CostKind, costNamed } from "../../run/costs/kinds.ts";
import type { Pair } from "./pairs.ts";
import type { Sample } from "./samples.ts";
import type { CostRow } from "./cost-report.ts";

/** Minimum number of seeds for a cost comparison. With fewer, most changes would pass unnoticed. */
export const SEEDS_MIN = 8;
/** Minimum number of seeds with a changed cost for the t-test. Fewer give too poor an estimate of the variance. */
const DIFFERENCES_MIN = 5;
/** Significance level: the accepted probability of reporting any change in cost although there is none. */
const ERROR_MAX = 0.02;
/** The t-test clamps each seed's log ratio to this bound, so that an outlier neither hides nor fakes a change. */
const LOG_RATIO_MAX = Math.log(4);
/** Minimum cost ratio that is reported as a change, however significant a smaller ratio is. */
const RATIO_MIN = 1.05;

/** Returns a row for each cost of each scenario. Significant changes come first, largest first. */
export function compareCosts(pairsOf: ReadonlyMap<string, readonly Pair[]>, limit: number = RATIO_MIN): CostRow[] {
  const all = [...pairsOf].flatMap(([scenario, pairs]) => {
    const names = new Set(pairs.flatMap(({ before, after }) => Object.keys({ ...before.costs, ...after?.costs })));
    return [...names].sort().flatMap((cost) => measure(scenario, cost, pairs) ?? []);
  });
  // Bonferroni's correction: each cost that is tested is another chance of a false report.
  const tests = all.filter(({ chance }) => chance < 1).length;
  const rows = all.map(({ row, chance, isNew }): CostRow => {
    const isChanged = chance < 1 && chance * tests < ERROR_MAX && sizeOf(row) >= Math.min(RATIO_MIN, limit);
    return isChanged ? { ...row, change: isNew ? "new" : row.ratio > 1 ? "more" : "less" } : row;
  });
  // Between costs with equal changes, rank the longer name first, because it is more specific.
  const rankOf = (row: CostRow): number => (row.change === undefined ? 0 : sizeOf(row) + row.cost.length / 1e6);
  return rows.sort((x, y) => rankOf(y) - rankOf(x));
}

const sizeOf = ({ ratio }: CostRow): number => Math.max(ratio, 1 / ratio);

type Measured = { readonly row: CostRow; readonly chance: number; readonly isNew: boolean };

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
  return {
    row: { scenario, cost, seeds: points.length, before, after, geometric, ratio: rounded(Math.exp(logRatio)), seed },
    chance: chanceOf(points.filter(({ growth, log }) => growth > 0 && log !== 0)),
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

/**
 * Returns the p-value of a two-sided t-test on the log ratios. The caller omits seeds whose cost is unchanged, because
 * a change may affect only some seeds.
 */
function chanceOf(points: readonly Point[]): number {
  const { length } = points;
  if (length < DIFFERENCES_MIN) return 1;
  const logs = points.map(({ log }) => Math.max(-LOG_RATIO_MAX, Math.min(LOG_RATIO_MAX, log)));
  const mean = meanOf(logs);
  const variance = (meanOf(logs.map((log) => (log - mean) * (log - mean))) * length) / (length - 1);
  const grain = meanOf(points.map((each) => each.grain));
  return tailOfStudent(Math.abs(mean) / Math.sqrt(Math.max(variance, grain * grain) / length), length - 1);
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

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

export const rounded = (value: number): number => Number(value.toPrecision(4));
