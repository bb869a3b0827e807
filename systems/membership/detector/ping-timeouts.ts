/**
 * Computes the timeout of a ping in milliseconds, as the logarithm of the peer's last round-trip time to a base near 1.
 *
 * timeout = trunc(ln(max(100, rtt)) / ln(base)). With base 1.007, that is 660 ms up to a round trip of 100 ms, 759 for
 * 200, 890 for 500 and 990 for 1,000. A slow peer gets more time, but a link that is ten times slower gets only 50%
 * more. The maximum is a fixed point, ln(max) / ln(base) = max, so no timely response can raise the timeout above it.
 *
 * lashup intends a maximum of 10 s for more than 500 nodes, and 30 s for more than 1,000. Its bases for these are
 * swapped: 1.00034 for 10 s, which gives 27 s, and 1.0009 for 30 s, which gives 11.5 s. The correct fixed points are
 * 1.000921 and 1.000344.
 *
 * The computation uses only integers: binary logarithms by repeated squaring (Knuth, TAOCP vol. 2, exercise 4.6.3),
 * with an error far below a millisecond.
 */

export type PatienceStep = {
  /** This timeout formula applies to clusters with more than this many nodes. */
  readonly aboveNodes: number;
  /** The maximum ping timeout. It is also the timeout for a peer whose round-trip time is unknown. */
  readonly maxMs: number;
  /** The base of the logarithm in the timeout formula, times a million. */
  readonly baseMillionths: number;
};

/** A single ping timeout formula for clusters of every size: at most 1 s. */
export const TIMEOUTS_UNIFORM: readonly PatienceStep[] = [{ aboveNodes: 0, maxMs: 1_000, baseMillionths: 1_007_000 }];

/** lashup's ping timeouts by cluster size, with its two swapped bases corrected. */
export const TIMEOUTS_BY_SIZE: readonly PatienceStep[] = [
  ...TIMEOUTS_UNIFORM,
  { aboveNodes: 500, maxMs: 10_000, baseMillionths: 1_000_921 },
  { aboveNodes: 1_000, maxMs: 30_000, baseMillionths: 1_000_344 },
];

const RTT_MS_MIN = 100;
const MILLION = 1_000_000n;
const MANTISSA_BITS = 64n;
const FRACTION_BITS = 48;

export class PingTimeouts {
  readonly #steps: readonly PatienceStep[];
  /**
   * Caches timeouts in milliseconds by round-trip time in milliseconds, for the current cluster size. It has at most
   * `maxMs` entries.
   */
  readonly #byMs: Map<number, number> = new Map();
  #step: PatienceStep;

  constructor(steps: readonly PatienceStep[]) {
    checkSteps(steps);
    this.#steps = steps;
    this.#step = steps[0]!; // `steps` was checked to be non-empty
  }

  /** Returns the timeout for a ping. `rttUs` is the peer's last round-trip time, or null if none has been measured. */
  expiryUs(rttUs: number | null, clusterSize: number): number {
    const step = this.#steps.findLast(({ aboveNodes }) => clusterSize > aboveNodes) ?? this.#steps[0]!;
    if (step !== this.#step) {
      this.#step = step;
      this.#byMs.clear();
    }
    if (rttUs === null) return step.maxMs * 1_000;
    const rttMs = Math.max(RTT_MS_MIN, Math.min(step.maxMs, Math.floor(rttUs / 1_000)));
    let expiryMs = this.#byMs.get(rttMs);
    if (expiryMs === undefined) {
      expiryMs = Math.min(step.maxMs, logarithm(BigInt(rttMs), BigInt(step.baseMillionths)));
      this.#byMs.set(rttMs, expiryMs);
    }
    return expiryMs * 1_000;
  }
}

/** Throws RangeError unless the steps start at 0 nodes and ascend, and each has a valid maximum and base. */
function checkSteps(steps: readonly PatienceStep[]): void {
  if (steps.length === 0 || steps[0]!.aboveNodes !== 0) throw new RangeError("the first step must be above 0 nodes");
  steps.forEach(({ aboveNodes, maxMs, baseMillionths }, i) => {
    if (i > 0 && aboveNodes <= steps[i - 1]!.aboveNodes)
      throw new RangeError(`step ${i}: ${aboveNodes} is out of order`);
    if (!(maxMs >= RTT_MS_MIN)) throw new RangeError(`step ${i}: maxMs ${maxMs} is below ${RTT_MS_MIN}`);
    if (!(baseMillionths > 1_000_000)) throw new RangeError(`step ${i}: base ${baseMillionths} is not above one`);
  });
}

/** Returns trunc(ln(value) / ln(baseMillionths / 1,000,000)). `value` must be at least 1. */
function logarithm(value: bigint, baseMillionths: bigint): number {
  return Number(binaryLog(value, 1n) / binaryLog(baseMillionths, MILLION));
}

/** Returns floor(log2(numerator / denominator) * 2^48). The quotient must be at least 1. */
function binaryLog(numerator: bigint, denominator: bigint): bigint {
  let mantissa = (numerator << MANTISSA_BITS) / denominator;
  let result = 0n;
  while (mantissa >> (MANTISSA_BITS + 1n) > 0n) {
    mantissa >>= 1n;
    result += 1n;
  }
  for (let bit = 0; bit < FRACTION_BITS; bit++) {
    mantissa = (mantissa * mantissa) >> MANTISSA_BITS;
    result <<= 1n;
    if (mantissa >> (MANTISSA_BITS + 1n) > 0n) {
      mantissa >>= 1n;
      result += 1n;
    }
  }
  return result;
}
