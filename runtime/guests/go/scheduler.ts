/**
 * Decides when Go runs. A callback must not enter Go while it is running, so completions are queued, and delivered one
 * at a time in a seeded order. That order and `select` are what varies the interleaving of goroutines.
 */
import type { Host } from "../../../sim/host.ts";

/**
 * Maximum completions delivered to Go in one event. Then time advances, so that a loop that only prints cannot stop the
 * clock.
 */
export const COMPLETIONS_MAX = 1000;
export const COMPLETIONS_US = 10_000;

export type SchedulerHooks = {
  /** Calls `enter`, which runs Go until all goroutines block. Returns false if the program has ended. */
  slice(enter: () => void): boolean;
  /** Called when all goroutines are blocked and nothing is pending that could wake one. */
  onStuck(): void;
};

export class Scheduler {
  readonly #host: Host;
  readonly #hooks: SchedulerHooks;
  readonly #ready: (() => void)[] = [];
  /** The number of pending timers, disk calls and blocked reads or writes that can still wake Go. */
  #waiting = 0;
  #isRunning = false;
  #isResting = false;
  #hasEnded = false;

  constructor(host: Host, hooks: SchedulerHooks) {
    this.#host = host;
    this.#hooks = hooks;
  }

  /** Queues `enter`, a function that resumes Go, to be called when Go is not running. */
  post(enter: () => void): void {
    if (this.#hasEnded) return;
    this.#ready.push(enter);
    if (!this.#isRunning && !this.#isResting) this.#drain();
  }

  /**
   * Registers a pending operation. Call the returned function once: with a function that resumes Go, or with none to
   * cancel.
   */
  expect(): (enter?: () => void) => void {
    this.#waiting++;
    return (enter) => {
      this.#waiting--;
      if (enter !== undefined) this.post(enter);
    };
  }

  /** Queues `enter` to resume Go after `delayUs`. Returns a function that cancels the timer. */
  after(delayUs: number, enter: () => void): () => void {
    let complete: ReturnType<Scheduler["expect"]> | null = this.expect();
    let isCancelled = false;
    const timer = this.#host.timers.after(delayUs, () => {
      const due = complete!; // not null, because a cancelled timer does not fire
      complete = null;
      due(() => isCancelled || enter());
    });
    return () => {
      isCancelled = true;
      timer.cancel();
      complete?.();
      complete = null;
    };
  }

  #drain(): void {
    const ready = this.#ready;
    this.#isRunning = true;
    for (let count = 0; ready.length > 0 && count < COMPLETIONS_MAX; count++) {
      const [enter] = ready.splice(ready.length === 1 ? 0 : this.#host.random.below(ready.length), 1);
      this.#hasEnded = !this.#hooks.slice(enter!);
      if (this.#hasEnded) return;
    }
    this.#isRunning = false;
    this.#isResting = ready.length > 0;
    if (this.#isResting) this.#host.timers.after(COMPLETIONS_US, () => this.#drain());
    else if (this.#waiting === 0) this.#hooks.onStuck();
  }
}
