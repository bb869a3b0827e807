/**
 * The moment that decided a failure. The share of futures that fail, given everything up to an event, rises from what
 * it was at the start to all of them at the end; where it rises most, the failure was decided.
 */
import type { TraceRecord } from "../../sim/trace.ts";
import type { Share } from "./futures.ts";

/** Of `futures` schedules that match the run up to and including `event`, `failed` fail. */
export type CurvePoint = {
  /** At 0 nothing is fixed. At the last event everything is, and every schedule fails. */
  readonly event: number;
  readonly timeUs: number;
  readonly failed: number;
  readonly futures: number;
};

export type Decision = {
  /** The sampled event that raised the failing share the most. */
  readonly event: number;
  readonly timeUs: number;
  /** The failing share with everything before the event fixed. `after` also fixes the event. */
  readonly before: Share;
  readonly after: Share;
};

/** A failure of more futures than this share was not decided by any one event. */
const LIKELY = 0.75;
/** An event that changes less than this share of the futures did not decide anything. */
const CLEAR = 0.25;
/** The run is looked at in even steps first: its share may rise more than once. */
const STEPS = 4;
/** Beyond the steps. Halving a million events takes 17; the others are for a second rise. */
const LOOKS_MAX = 20;

/** A look only has to show which half to search. The result is confirmed with more futures. */
export const LOOK_FUTURES = 8;
/** With so few futures, a smaller rise between two looks is mostly chance. */
const RISE_MIN = 3 / LOOK_FUTURES;

/** How many reruns the looks take if the share rises at one event. */
export function rerunsToDecide(events: number): number {
  return LOOK_FUTURES * (STEPS - 1 + Math.ceil(Math.log2(Math.max(1, events / STEPS))));
}

/** The share when everything before this event is kept; of none when the budget is spent. `round`: each asks other futures. */
export type FuturesAfter = (atEvent: number, round: number) => Promise<Share>;

/** Null as decision: no single event made a clear difference. */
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
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    const [low, high] = steepest(curve);
    if (riseOf([low, high]) < RISE_MIN) break;
    if (high.event - low.event === 1) return { curve, decision: await confirm(futuresAfter, low, high) };
    const middle = (low.event + high.event) >> 1;
    if (!add(middle, await futuresAfter(middle + 1, 0))) break;
  }
  return { curve, decision: null };
}

/** The steepest of many steps is steep by chance, too: what decides does so for futures that had no part in the choice. */
async function confirm(futuresAfter: FuturesAfter, low: CurvePoint, high: CurvePoint): Promise<Decision | null> {
  const before = await futuresAfter(low.event + 1, 1);
  const after = await futuresAfter(high.event + 1, 1);
  if (before.of === 0 || after.of === 0 || after.failed - before.failed < after.of * CLEAR) return null;
  return { event: high.event, timeUs: high.timeUs, before, after };
}

/** The neighbours between which the share rises most; of equal ones the nearest, so that halving comes to an end. */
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

/** An event that left no record has the time of the last one before it. */
function timesOf(trace: readonly TraceRecord[]): (event: number) => number {
  const times = new Map(trace.map((record) => [record.event, record.timeUs]));
  return (event) => {
    for (let at = event; at > 0; at--) if (times.has(at)) return times.get(at)!;
    return 0;
  };
}
