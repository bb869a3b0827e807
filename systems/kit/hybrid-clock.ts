/**
 * A hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014). It follows the wall clock, never
 * decreases, and exceeds every timestamp that it has accepted. The logical counter is added to the microseconds, so a
 * timestamp is a single integer.
 */
import type { Host } from "../../sim/host.ts";

/** Microseconds since 1970, on a hybrid clock. */
export type Timestamp = number;

/** Maximum amount by which logical increments may advance a hybrid clock beyond the fastest wall clock. */
const COUNTED_US_MAX = 1_000;

export class HybridClock {
  /** The maximum offset between any two wall clocks. The clock's guarantees hold only within this bound. */
  readonly offsetUsMax: number;
  readonly #host: Pick<Host, "clock" | "timers" | "mark">;
  #latest: Timestamp = 0;

  constructor(host: Pick<Host, "clock" | "timers" | "mark">, offsetUsMax: number) {
    this.#host = host;
    this.offsetUsMax = offsetUsMax;
  }

  /** Returns the host's wall-clock time, without the logical component. */
  physicalUs(): number {
    return this.#host.clock.wallUs();
  }

  /** Returns a timestamp that is greater than every timestamp that this clock has returned or accepted. */
  now(): Timestamp {
    this.#latest = Math.max(this.#latest + 1, this.physicalUs());
    return this.#latest;
  }

  /** Returns an upper bound on the current timestamp of any node whose wall clock is within `offsetUsMax`. */
  upperBound(): Timestamp {
    return Math.max(this.#latest, this.physicalUs() + this.offsetUsMax + COUNTED_US_MAX);
  }

  /**
   * Advances the clock to at least `timestamp`. Returns false, and changes nothing, if the timestamp is further ahead
   * than `offsetUsMax` can explain.
   */
  update(timestamp: Timestamp): boolean {
    if (timestamp <= this.#latest) return true;
    if (timestamp > this.physicalUs() + this.offsetUsMax + COUNTED_US_MAX) {
      this.#host.mark("clock.timestamp-refused");
      return false;
    }
    this.#latest = timestamp;
    return true;
  }

  /**
   * Waits until this clock exceeds every timestamp that the host issued before its restart. The wait is needed because
   * timestamps are not stored on disk.
   */
  outwaitEarlierBoots(): Promise<void> {
    return this.#host.timers.sleep(this.offsetUsMax + 2 * COUNTED_US_MAX);
  }
}
