/**
 * Measures the load on a range during one lease period: counts requests, and samples their keys to choose a split
 * point.
 */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { RangeLimits } from "./options.ts";

const SAMPLE_COUNT = 32;

export class Load {
  /**
   * The number of requests per window above which the range should split. Infinity if splitting by load is disabled.
   */
  readonly #countMax: number;
  readonly #windowUs: number;
  readonly #sample: Bytes[] = [];
  #windowStartUs: number;
  #count = 0;
  /** The number of requests in the last complete window, or null during the first window. */
  #lastCount: number | null = null;

  constructor({ splitRequestsPerSecond: rate, loadWindowUs }: RangeLimits, nowUs: number) {
    this.#countMax = rate === 0 ? Infinity : (rate * loadWindowUs) / 1_000_000;
    this.#windowUs = loadWindowUs;
    this.#windowStartUs = nowUs;
  }

  get isHot(): boolean {
    return this.#count > this.#countMax;
  }

  /**
   * True if the load is below a quarter of the split threshold, so that two such ranges stay below half of it after a
   * merge.
   */
  get isQuiet(): boolean {
    return this.#lastCount !== null && Math.max(this.#lastCount, this.#count) < this.#countMax / 4;
  }

  add(key: Bytes): void {
    this.#sample[this.#count++ % SAMPLE_COUNT] = key;
  }

  /** Starts a new measurement window if the current window has ended, and returns true if it did. */
  advance(nowUs: number): boolean {
    if (nowUs - this.#windowStartUs < this.#windowUs) return false;
    this.#windowStartUs = nowUs;
    this.#lastCount = this.#count;
    this.#count = 0;
    return true;
  }

  /**
   * Returns the split key that divides the sampled requests most evenly, or null if every candidate leaves less than a
   * quarter on one side.
   */
  splitKey(boundaryOf: (key: Bytes) => Bytes): Bytes | null {
    const keys = this.#sample.map(boundaryOf).sort(compareBytes);
    const middle = keys.length >> 1;
    for (let distance = 0; distance <= keys.length >> 2; distance++) {
      for (const at of [middle - distance, middle + distance])
        if (at > 0 && at < keys.length && keys[at] !== keys[at - 1]) return keys[at]!;
    }
    return null;
  }
}
