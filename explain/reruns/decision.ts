/**
 * Searches for the event that decided a failure. A future is a rerun that matches the run up to some event, and uses
 * other random choices from there on. The share of failing futures rises to 100% as more of the run is fixed. The
 * deciding event is the one at which that share rises most.
 */
import type { TraceRecord } from "../../sim/trace.ts";
import type { Share } from "./futures.ts";

/** One measurement: of `futures` reruns that match the run up to and including `event`, `failed` reruns fail. */
export type CurvePoint = {
  /**
   * The last event that is fixed. At 0 nothing is fixed. At the run's last event everything is, so every schedule
   * fails.
   */
  readonly event: number;
  readonly timeUs: number;
  readonly failed: number;
  readonly futures: number;
};

export type Decision = {
  /** The sampled event that most increased the share of failing reruns. */
  readonly event: number;
  readonly timeUs: number;
  /** The share of reruns that fail with everything before the deciding event fixed. `after` also fixes that event. */
  readonly before: Share;
  readonly after: Share;
};

/** If more than this share of reruns fails with nothing fixed, no single event decided the failure. */
const LIKELY = 0.75;
/** Minimum increase in the share of failing reruns for an event to count as deciding. */
const CLEAR = 0.25;
/** The search first samples the run in this many equal intervals, because the failing share may rise more than once. */
const STEPS = 4;
/**
 * Maximum number of bisection probes after the initial samples. A million events need 17; the rest allow for a second
 * rise.
 */
const PROBES_MAX = 20;

/** Reruns per probe. A probe only has to show which half to search; the result is then confirmed with more reruns. */
export const PROBE_FUTURES = 8;
/**
 * Minimum rise of the failing share between two probes. With so few reruns per probe, a smaller rise is mostly chance.
 */
const RISE_MIN = 3 / PROBE_FUTURES;

/** Returns how many reruns the search for the deciding event needs if the failing share rises at a single event. */
export function rerunsToDecide(events: number): number {
  return PROBE_FUTURES * (STEPS - 1 + Math.ceil(Math.log2(Math.max(1, events / STEPS))));
}

/**
 * Measures the share of failing reruns with everything before `atEvent` fixed. Returns 0 of 0 if the budget is spent.
 * Each `round` uses different seeds.
 */
export type FuturesAfter = (atEvent: number, round: number) => Promise<Share>;

/**
 * Bisects the run for its deciding event, and returns the sampled points too. `decision` is null if no single event
 * made a clear difference.
 */
export async function decide(
  futuresAfter: FuturesAfter,
  whole: Share,
  events: number,
  trace: readonly TraceRecord[],
): Promise<{ readonly curve: readonly CurvePoint[]; readonly decision: Decision | null }> {
  const timeUs = timesOf(trace);
  const curve: CurvePoint[] = [];
  const add = (event: number, { failed, of }: Share): boolean => {
    if (of === 0) return false;
    curve.push({ event, timeUs: timeUs(event), failed, futures: of });
    curve.sort((x, y) => x.event - y.event);
    return true;
  };
  if (!add(0, whole)) return { curve, decision: null };
  add(events, { failed: whole.of, of: whole.of });
  if (whole.failed > whole.of * LIKELY) return { curve, decision: null };
  for (let step = 1; step < STEPS; step++) {
    const event = Math.floor((step * events) / STEPS);
    if (!curve.some((point) => point.event === event)) add(event, await futuresAfter(event + 1, 0));
  }
  for (let probes = 0; probes < PROBES_MAX; probes++) {
    const [low, high] = steepest(curve);
    if (riseOf([low, high]) < RISE_MIN) break;
    if (high.event - low.event === 1) return { curve, decision: await confirm(futuresAfter, low, high) };
    const middle = (low.event + high.event) >> 1;
    if (!add(middle, await futuresAfter(middle + 1, 0))) break;
  }
  return { curve, decision: null };
}

/**
 * Measures the rise from `low` to `high` again with fresh seeds, because the steepest of many intervals may be steep by
 * chance. Returns null if the rise is not confirmed.
 */
async function confirm(futuresAfter: FuturesAfter, low: CurvePoint, high: CurvePoint): Promise<Decision | null> {
  const before = await futuresAfter(low.event + 1, 1);
  const after = await futuresAfter(high.event + 1, 1);
  if (before.of === 0 || after.of === 0 || after.failed - before.failed < after.of * CLEAR) return null;
  return { event: high.event, timeUs: high.timeUs, before, after };
}

/**
 * Returns the adjacent points between which the failing share rises most. Ties go to the narrowest interval, so that
 * bisection ends.
 */
function steepest(curve: readonly CurvePoint[]): readonly [CurvePoint, CurvePoint] {
  const steps = curve.slice(1).map((high, i) => [curve[i]!, high] as const);
  const width = ([low, high]: (typeof steps)[0]): number => high.event - low.event;
  return steps.reduce((best, next) => {
    const isSteeper = riseOf(next) > riseOf(best) || (riseOf(next) === riseOf(best) && width(next) < width(best));
    return isSteeper ? next : best;
  });
}

function riseOf([low, high]: readonly [CurvePoint, CurvePoint]): number {
  return high.failed / high.futures - low.failed / low.futures;
}

/**
 * Returns a function from an event's number to its time. An event without a trace record gets the time of the last
 * earlier record.
 */
function timesOf(trace: readonly TraceRecord[]): (event: number) => number {
  const times = new Map(trace.map((record) => [record.event, record.timeUs]));
  return (event) => {
    for (let at = event; at > 0; at--) if (times.has(at)) return times.get(at)!;
    return 0;
  };
}
