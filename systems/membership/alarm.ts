/**
 * A single timer that is set to the earliest of several deadlines, in the host's monotonic time.
 *
 * It may fire early, if the deadline that it was set for has since been dropped. The callback must check the time, do
 * whatever is due, and set the alarm again. So postponing a deadline never requires cancelling a timer.
 */
import type { Host, Timer } from "../../sim/host.ts";

export class Alarm {
  readonly #host: Host;
  readonly #onDue: (nowUs: number) => void;
  #timer: Timer | null = null;
  /** The time at which the timer fires, or Infinity if no timer is set. */
  #dueUs = Number.POSITIVE_INFINITY;

  /** `onDue` is called with the monotonic time when the alarm fires. It must be synchronous. */
  constructor(host: Host, onDue: (nowUs: number) => void) {
    this.#host = host;
    this.#onDue = onDue;
  }

  /** Makes the alarm fire no later than `dueUs`. Passing Infinity has no effect. */
  set(dueUs: number, nowUs: number): void {
    if (dueUs >= this.#dueUs) return;
    this.#timer?.cancel();
    this.#dueUs = dueUs;
    const delayUs = Math.max(0, dueUs - nowUs);
    this.#timer = this.#host.timers.after(delayUs, this.#fire, { sync: true });
  }

  readonly #fire = (): void => {
    this.#timer = null;
    this.#dueUs = Number.POSITIVE_INFINITY;
    this.#onDue(this.#host.clock.monotonicUs());
  };
}
