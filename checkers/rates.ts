/**
 * The rules of rate limiters, over the calls that they admitted. A call takes effect at some time in its interval, so
 * only calls that lie wholly within a span count against it.
 */
import type { Interval } from "./holders.ts";

export const ALGORITHMS = ["any", "fixed-window", "sliding-window", "token-bucket"] as const;

export type RateRules = {
  readonly limit: number;
  readonly windowUs: number;
  /** With "any", the calls must fit at least one of the algorithms. */
  readonly guarantee: (typeof ALGORITHMS)[number];
  /** How much longer a span can appear on the clocks that the limiter reads. */
  readonly skewUs: number;
};

/** More calls than the limiter may admit within this interval. */
export type Excess = Interval & { readonly count: number };

/** After so many windows without a call, every algorithm has forgotten all earlier ones. */
export const QUIET_WINDOWS = 2;

/** `calls` are all that may have reached the limiter, whatever their outcome, in the order of their starts. */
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
    // Rounded up, because a bucket may get its next token just after it was full. This covers sliding windows.
    const [excess = null] = excesses(startsUs, (windows) => limit + Math.ceil(limit * windows));
    if (excess === null || guarantee === "token-bucket") return excess;
  }
  // A fixed window begins either with the first call after the previous one, or on a grid.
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

/** Whether some grid has a boundary within each of the spans. If one has, so has one through the start of a span. */
function fitsGrid(spans: readonly Interval[], { windowUs, skewUs }: RateRules): boolean {
  const untilNextUs = (fromUs: number, phaseUs: number): number =>
    (((phaseUs - fromUs) % windowUs) + windowUs) % windowUs;
  return spans.some(({ startUs: phaseUs }) =>
    spans.every(({ startUs, endUs }) => untilNextUs(startUs, phaseUs) <= endUs - startUs + skewUs),
  );
}
