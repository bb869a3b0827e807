/**
 * Checks that a rate limiter did not admit too many calls. A call takes effect at an unknown time between its start and
 * end, so it counts against a time span only if it lies wholly within that span.
 */
import type { Interval } from "./holders.ts";

export const ALGORITHMS = ["any", "fixed-window", "sliding-window", "token-bucket"] as const;

export type RateRules = {
  readonly limit: number;
  readonly windowUs: number;
  /** The algorithm whose limit applies. With "any", the calls must satisfy at least one of the algorithms. */
  readonly guarantee: (typeof ALGORITHMS)[number];
  /** The tolerance for clock skew: how much longer a time span can appear on the limiter's clocks, in microseconds. */
  readonly skewUs: number;
};

/** An interval in which the limiter admitted too many calls, and their `count`. */
export type Excess = Interval & { readonly count: number };

/** After this many windows without a call, earlier calls no longer affect any rate-limiting algorithm. */
export const QUIET_WINDOWS = 2;

/**
 * Returns the first interval with too many admitted calls, or null. `calls` are all calls that may have reached the
 * limiter, whatever their outcome, sorted by start.
 */
export function firstExcess(
  admitted: readonly Interval[],
  calls: readonly Interval[],
  rules: RateRules,
): Excess | null {
  const { limit, windowUs, guarantee, skewUs } = rules;
  const byEnd = admitted.toSorted((x, y) => x.endUs - y.endUs);
  const startsUs = admitted.map(({ startUs }) => startUs).sort((x, y) => x - y);
  const excesses = (fromUs: readonly number[], allowed: (windows: number) => number): Excess[] =>
    fromUs.flatMap((startUs) => {
      let count = 0;
      for (const call of byEnd) {
        if (call.startUs < startUs) continue;
        const windows = (call.endUs - startUs + skewUs) / windowUs;
        if (++count > allowed(windows)) return { startUs, endUs: call.endUs, count };
      }
      return [];
    });
  const sliding = (windows: number): number => limit * Math.ceil(windows);
  if (guarantee === "sliding-window") return excesses(startsUs, sliding)[0] ?? null;
  if (guarantee !== "fixed-window") {
    // The token bucket's limit is rounded up, because a full bucket may be about to get its next token. It also allows
    // everything that a sliding window does.
    const [excess = null] = excesses(startsUs, (windows) => limit + Math.ceil(limit * windows));
    if (excess === null || guarantee === "token-bucket") return excess;
  }
  // A fixed window starts either at the first call after the previous window, or at fixed multiples of its length.
  // Accept both.
  const [opening] = excesses(afterQuiet(calls, QUIET_WINDOWS * windowUs), sliding);
  if (opening !== undefined && !fitsGrid(excesses(startsUs, sliding), rules)) return opening;
  return excesses(startsUs, (windows) => limit + sliding(windows))[0] ?? null;
}

function afterQuiet(calls: readonly Interval[], quietUs: number): number[] {
  let busyUs = Number.NEGATIVE_INFINITY;
  return calls.flatMap(({ startUs, endUs }) => {
    const isFirst = startUs - busyUs >= quietUs;
    busyUs = Math.max(busyUs, endUs);
    return isFirst ? startUs : [];
  });
}

/**
 * True if windows of fixed length can be aligned so that each span contains a boundary. Only alignments at the start of
 * a span need to be tried.
 */
function fitsGrid(spans: readonly Interval[], { windowUs, skewUs }: RateRules): boolean {
  const untilNextUs = (fromUs: number, phaseUs: number): number =>
    (((phaseUs - fromUs) % windowUs) + windowUs) % windowUs;
  return spans.some(({ startUs: phaseUs }) =>
    spans.every(({ startUs, endUs }) => untilNextUs(startUs, phaseUs) <= endUs - startUs + skewUs),
  );
}
