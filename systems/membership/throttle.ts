/**
 * A token bucket, which allows a burst of work and then a steady rate. It holds up to `burst` tokens, and gains one
 * every `everyUs`.
 */

export type ThrottleOptions = { readonly burst: number; readonly everyUs: number };

export class Throttle {
  readonly #options: ThrottleOptions;
  // The number of tokens at #sinceUs. If negative, that many future tokens are already reserved.
  #tokens: number;
  #sinceUs: number;

  constructor(options: ThrottleOptions, nowUs: number) {
    this.#options = options;
    this.#tokens = options.burst;
    this.#sinceUs = nowUs;
  }

  /** Takes a token. Returns the microseconds until that token is available, or 0 if it is available now. */
  take(nowUs: number): number {
    const { burst, everyUs } = this.#options;
    const earned = Math.floor((nowUs - this.#sinceUs) / everyUs);
    this.#tokens += earned;
    this.#sinceUs += earned * everyUs;
    if (this.#tokens >= burst) {
      this.#tokens = burst;
      this.#sinceUs = nowUs;
    }
    this.#tokens -= 1;
    if (this.#tokens >= 0) return 0;
    return this.#sinceUs - this.#tokens * everyUs - nowUs;
  }
}
