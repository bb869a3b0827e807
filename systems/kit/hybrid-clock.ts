/**
 * A hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014): it follows the wall clock, never goes back,
 * and is above every timestamp that it has been told of. The logical counter is carried into the microseconds, so a
 * timestamp is one integer.
 */
import type { Host } from "../../sim/host.ts";

/** Microseconds since 1970, on a hybrid clock. */
export type Timestamp = number;

/** How far counting may carry a clock beyond the fastest wall clock. */
const COUNTED_US_MAX = 1_000;

export class HybridClock {
  /** The largest difference between two wall clocks for which guarantees hold. */
  readonly offsetUsMax: number;
  readonly #host: Pick<Host, "clock" | "timers" | "mark">;
  #latest: Timestamp = 0;

  constructor(host: Pick<Host, "clock" | "timers" | "mark">, offsetUsMax: number) {
    this.#host = host;
    this.offsetUsMax = offsetUsMax;
  }

  /** The time that it follows. */
  physicalUs(): number {
    return this.#host.clock.wallUs();
  }

  /** Above every timestamp that this clock has returned or accepted. */
  now(): Timestamp {
    this.#latest = Math.max(this.#latest + 1, this.physicalUs());
    return this.#latest;
  }

  /** At or above every timestamp that any clock within the bound has reached. */
  upperBound(): Timestamp {
    return Math.max(this.#latest, this.physicalUs() + this.offsetUsMax + COUNTED_US_MAX);
  }

  /** Moves the clock up to a timestamp. False, with no effect, if no clock within the bound can have reached it. */
  update(timestamp: Timestamp): boolean {
    if (timestamp <= this.#latest) return true;
    if (timestamp > this.physicalUs() + this.offsetUsMax + COUNTED_US_MAX) {
      this.#host.mark("clock.timestamp-refused");
      return false;
    }
    this.#latest = timestamp;
    return true;
  }

  /** Resolves once this clock is above every timestamp of the host's earlier boots, which are not on its disk. */
  outwaitEarlierBoots(): Promise<void> {
    return this.#host.timers.sleep(this.offsetUsMax + 2 * COUNTED_US_MAX);
  }
}
