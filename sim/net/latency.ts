/**
 * Draws network latencies in whole microseconds from 32-bit random outcomes.
 *
 * A latency needs one outcome, and a second one only if it falls in the slow tail.
 */
import { scale } from "../hash.ts";
import type { Consumer, Kernel } from "../kernel.ts";
import { exponentialUs } from "../math.ts";
import type { Latency } from "./properties.ts";

const TWO_32 = 4_294_967_296;

/** A latency distribution, with the values that each draw needs precomputed. */
export type CompiledLatency = {
  readonly isExponential: boolean;
  readonly minUs: number;
  /** For a uniform distribution, the number of possible values. For an exponential one, the mean minus `minUs`. */
  readonly spanUs: number;
  /** A 32-bit random outcome at or above this value selects the slow tail of the distribution. */
  readonly tailFrom: number;
  readonly tailSpanUs: number;
};

/** The `PURPOSE` numbers that key the two random draws of a latency: the usual draw, and the draw for the slow tail. */
export type LatencyPurposes = { readonly usual: number; readonly tail: number };

/**
 * Precomputes a latency distribution for drawing. All its durations are multiplied by `times`, which models a slow
 * link.
 */
export function compileLatency(latency: Latency, times = 1): CompiledLatency {
  const isConstant = latency.shape === "constant";
  const isExponential = latency.shape === "exponential";
  const minUs = (isConstant ? latency.meanUs : latency.minUs) * times;
  const aboveUs = isConstant ? 0 : (latency.meanUs - latency.minUs) * times;
  const tailPerMillion = latency.tailPerMillion ?? 0;
  return {
    isExponential,
    minUs,
    spanUs: isExponential ? aboveUs : 2 * aboveUs + 1,
    tailFrom: TWO_32 - threshold(tailPerMillion),
    tailSpanUs: tailPerMillion === 0 ? 0 : (latency.tailUsMax ?? latency.meanUs) * times - minUs + 1,
  };
}

/** Returns the value below which a uniform 32-bit outcome falls with the given probability. */
export function threshold(perMillion: number): number {
  return Math.floor((perMillion * TWO_32) / 1_000_000);
}

/** Returns the minimum and the maximum latency that `drawLatencyUs` can return for this distribution. */
export function rangeOf({ minUs, spanUs, isExponential, tailSpanUs }: CompiledLatency): {
  minUs: number;
  maxUs: number;
} {
  const usualUs = isExponential ? exponentialUs(0, spanUs) : spanUs - 1;
  return { minUs, maxUs: minUs + Math.max(usualUs, tailSpanUs - 1) };
}

export function drawLatencyUs(
  kernel: Kernel,
  latency: CompiledLatency,
  consumer: Consumer,
  ordinal: number,
  purposes: LatencyPurposes,
): number {
  const outcome = kernel.outcome(consumer, ordinal, purposes.usual);
  if (outcome >= latency.tailFrom) {
    return latency.minUs + scale(kernel.outcome(consumer, ordinal, purposes.tail), latency.tailSpanUs);
  }
  if (latency.isExponential) return latency.minUs + exponentialUs(outcome, latency.spanUs);
  return latency.minUs + Math.floor((outcome / latency.tailFrom) * latency.spanUs);
}
