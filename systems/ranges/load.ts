/** Counts the requests of one tenure, and keeps a sample of their keys. */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { RangeLimits } from "./options.ts";

const SAMPLE_COUNT = 32;

export class Load {
  /** Requests in one window above which the range is hot. */
  readonly #countMax: number;
  readonly #windowUs: number;
  readonly #sample: Bytes[] = [];
  #windowStartUs: number;
  #count = 0;
  /** Of the last whole window; null during the first. */
  #lastCount: number | null = null;

  constructor({ splitRequestsPerSecond: rate, loadWindowUs }: RangeLimits, nowUs: number) {
    this.#countMax = rate === 0 ? Infinity : (rate * loadWindowUs) / 1_000_000;
    this.#windowUs = loadWindowUs;
    this.#windowStartUs = nowUs;
  }

  get isHot(): boolean {
    return this.#count > this.#countMax;
  }

  /** Two quiet ranges together have less than half of the load at which a range splits. */
  get isQuiet(): boolean {
    return this.#lastCount !== null && Math.max(this.#lastCount, this.#count) < this.#countMax / 4;
  }

  add(key: Bytes): void {
    this.#sample[this.#count++ % SAMPLE_COUNT] = key;
  }

  /** Returns true if a window has ended. */
  advance(nowUs: number): boolean {
    if (nowUs - this.#windowStartUs < this.#windowUs) return false;
    this.#windowStartUs = nowUs;
    this.#lastCount = this.#count;
    this.#count = 0;
    return true;
  }

  /** The boundary that divides the sample most evenly; null if each would leave less than a quarter on one side. */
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
