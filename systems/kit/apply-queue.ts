/**
 * Runs a journal's `apply` calls in order. If one returns a promise, the next call waits for it, however long that
 * takes. Such a promise may never settle, for example if it waits for a later record. So once it has been pending for
 * `WAIT_SECONDS`, the queue counts as stuck, and notifies its callers.
 */
import type { Host } from "../../sim/host.ts";

/**
 * The interval at which a pending promise of `apply` is polled. Its timeout counts polls instead of elapsed time, so
 * that a pause of the whole process does not make it expire.
 */
const POLL_US = 50_000;
const WAIT_SECONDS = 5;
/**
 * How long a promise of `apply` may stay pending during boot. This is longer than `WAIT_SECONDS`, because exceeding it
 * keeps the program from starting.
 */
const BOOT_WAIT_SECONDS = 60;

export class ApplyQueue {
  readonly #host: Host;
  readonly #folder: string;
  readonly #waiting: (() => unknown)[] = [];
  readonly #onStuck: Set<(error: Error) => void> = new Set();
  #waitSeconds: number = WAIT_SECONDS;
  /** For how many polls the promise of the last task has been pending, or null if it has settled. */
  #polls: number | null = null;
  #isPolling = false;
  #stuck: Error | null = null;

  constructor(host: Host, folder: string) {
    this.#host = host;
    this.#folder = folder;
  }

  /** The error to report while a promise of `apply` has been pending for too long. Otherwise null. */
  get stuck(): Error | null {
    return this.#stuck;
  }

  /** Calls `listener` once a promise of `apply` has been pending for too long. Returns a function to unsubscribe. */
  whenStuck(listener: (error: Error) => void): () => void {
    if (this.#stuck === null) this.#onStuck.add(listener);
    else listener(this.#stuck);
    return () => void this.#onStuck.delete(listener);
  }

  /** Calls `task` once the promises of all earlier tasks have settled. If none is pending, the call is synchronous. */
  add(task: () => unknown): void {
    this.#waiting.push(task);
    this.#proceed();
  }

  /**
   * Applies the stored records in order at boot. Rejects if a promise of `apply` rejects or is stuck, because a
   * snapshot would then lack that record.
   */
  restore(records: readonly string[], apply: (record: string) => unknown): true | Promise<true> {
    for (const [i, record] of records.entries()) {
      const result = apply(record);
      if (isPromise(result)) return this.#restoreAsync(result, records.slice(i + 1), apply);
    }
    return true;
  }

  /** Continues to apply stored records after `apply` has returned the promise `first`. */
  async #restoreAsync(first: unknown, rest: readonly string[], apply: (record: string) => unknown): Promise<true> {
    this.#waitSeconds = BOOT_WAIT_SECONDS;
    for (let i = -1; i < rest.length; i++) {
      const result = Promise.resolve(i < 0 ? first : apply(rest[i]!));
      this.add(() => result);
      if (!(await this.isComplete())) throw this.#stuck;
      await result;
    }
    this.#waitSeconds = WAIT_SECONDS;
    return true;
  }

  /**
   * Returns true if no promise from `apply` is pending, so that the state includes every change that has begun. While
   * one is pending, it returns a promise, which resolves to false if the queue gets stuck.
   */
  isComplete(): boolean | Promise<boolean> {
    if (this.#polls === null || this.#stuck !== null) return this.#stuck === null;
    return new Promise<void>((resolve) => {
      const cancel = this.whenStuck(() => resolve());
      this.add(() => resolve(cancel()));
    }).then(() => this.isComplete());
  }

  #proceed(): void {
    while (this.#polls === null && this.#waiting.length > 0) {
      const result = this.#waiting.shift()!();
      if (isPromise(result)) this.#follow(result);
    }
  }

  #follow(promise: unknown): void {
    this.#polls = 0;
    this.#host.spawn("apply", async () => {
      await Promise.allSettled([promise]);
      this.#polls = null;
      this.#stuck = null;
      this.#proceed();
    });
    if (!this.#isPolling) this.#host.spawn("apply", () => this.#poll());
  }

  /**
   * Marks the queue as stuck if the promise that `apply` returned stays pending for `#waitSeconds`. It polls with
   * `sleep`, which unlike a timer keeps a Node process alive.
   */
  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    while (this.#polls !== null && this.#polls++ * POLL_US < this.#waitSeconds * 1_000_000)
      await this.#host.timers.sleep(POLL_US);
    this.#isPolling = false;
    if (this.#polls === null) return;
    this.#stuck = new Error(
      `apply() for ${this.#folder} returned a promise that is still pending after ${this.#waitSeconds} s, and later ` +
        "records wait for it. Do not return a promise that waits for a later record, or for a slow service.",
    );
    this.#host.log(this.#stuck.message, undefined, "error");
    for (const listener of this.#onStuck) listener(this.#stuck);
    this.#onStuck.clear();
  }
}

function isPromise(value: unknown): boolean {
  return typeof Object(value).then === "function";
}
