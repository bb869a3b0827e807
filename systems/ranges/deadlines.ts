/** Timeouts that are nearly always cancelled. They share one host timer, which is left running on a cancellation. */
import type { Host, Timer } from "../../sim/host.ts";

type Deadline = { readonly dueUs: number; readonly callback: () => void };

export class Deadlines {
  readonly #host: Pick<Host, "clock" | "timers">;
  readonly #open: Set<Deadline> = new Set();
  #timer: Timer | null = null;
  #dueUs = Infinity;

  constructor(host: Pick<Host, "clock" | "timers">) {
    this.#host = host;
  }

  after(delayUs: number, callback: () => void): Timer {
    const deadline = { dueUs: this.#host.clock.monotonicUs() + delayUs, callback };
    this.#open.add(deadline);
    this.#arm(deadline.dueUs);
    return { cancel: () => void this.#open.delete(deadline) };
  }

  #arm(dueUs: number): void {
    if (dueUs >= this.#dueUs) return;
    this.#timer?.cancel();
    this.#dueUs = dueUs;
    this.#timer = this.#host.timers.after(Math.max(1, dueUs - this.#host.clock.monotonicUs()), () => this.#fire());
  }

  #fire(): void {
    const nowUs = this.#host.clock.monotonicUs();
    this.#dueUs = Infinity;
    for (const deadline of [...this.#open]) {
      if (deadline.dueUs > nowUs) this.#arm(deadline.dueUs);
      else if (this.#open.delete(deadline)) deadline.callback();
    }
  }
}
