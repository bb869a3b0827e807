/**
 * Code takes no virtual time, but programs rely on two readings of a fine clock being different. So a repeated reading
 * moves that clock a microsecond ahead of the host's. It keeps this lead, or timers would seem to fire early. Reading
 * draws nothing and moves no event.
 */
export class FineClock {
  #lastUs = -1;
  #leadUs = 0;

  /** How far it is ahead of the host's monotonic clock. */
  get leadUs(): number {
    return this.#leadUs;
  }

  /** Takes the host's monotonic time, and returns more than at any earlier call. */
  read(nowUs: number): number {
    if (nowUs === this.#lastUs) this.#leadUs++;
    this.#lastUs = nowUs;
    return nowUs + this.#leadUs;
  }
}
