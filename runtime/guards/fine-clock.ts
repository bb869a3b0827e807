/**
 * A guest's high-resolution clock. Code takes no virtual time, but programs rely on two readings of such a clock being
 * different. So each repeated reading moves this clock one more microsecond ahead of the host's. The lead never
 * shrinks, or timers would seem to fire early. Reading draws no random number and delays no event.
 */
export class FineClock {
  #lastUs = -1;
  #leadUs = 0;

  /** How far this clock is ahead of the host's monotonic clock. */
  get leadUs(): number {
    return this.#leadUs;
  }

  /** Takes the host's monotonic time, and returns a reading that is greater than all earlier readings. */
  read(nowUs: number): number {
    if (nowUs === this.#lastUs) this.#leadUs++;
    this.#lastUs = nowUs;
    return nowUs + this.#leadUs;
  }
}
