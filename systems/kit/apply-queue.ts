/**
 * Runs a journal's `apply` calls one after another when they return promises. A pending promise may mean that a change
 * of the state is incomplete. It may also wait for a peer or for a later record, so the wait has a timeout. After one
 * timeout, later calls no longer wait.
 */
import type { Host } from "../../sim/host.ts";

const WAIT_US_MAX = 1_000_000;

export class ApplyQueue {
  readonly #host: Host;
  readonly #folder: string;
  readonly #waiting: (() => unknown)[] = [];
  /** The number of promises from `apply` that are still pending. */
  #open = 0;
  #isBlocked = false;
  #waitsForPromises = true;

  constructor(host: Host, folder: string) {
    this.#host = host;
    this.#folder = folder;
  }

  /**
   * Calls `task` once the promises of all earlier tasks have settled or timed out. If none is pending, the call is
   * synchronous.
   */
  add(task: () => unknown): void {
    this.#waiting.push(task);
    this.#proceed();
  }

  /**
   * Applies the stored records in order at boot. `records` must be empty in every call after the first. The result is
   * that of `isComplete` after the last record.
   */
  restore(records: readonly string[], apply: (record: string) => unknown): boolean | Promise<boolean> {
    for (const [i, record] of records.entries()) {
      const result = apply(record);
      if (typeof Object(result).then === "function") return this.#restoreAsync(result, records.slice(i + 1), apply);
    }
    return this.isComplete();
  }

  /**
   * Continues to apply stored records after `apply` has returned the promise `first`. Rejects if any such promise
   * rejects, because a snapshot would then lack that record. A rejection after the timeout crashes the host.
   */
  async #restoreAsync(first: unknown, rest: readonly string[], apply: (record: string) => unknown): Promise<boolean> {
    for (let i = -1; i < rest.length; i++) {
      const result = Promise.resolve(i < 0 ? first : apply(rest[i]!));
      this.add(() => result);
      await this.isComplete();
      if (this.#open === 0) await result;
      else this.#host.spawn("apply", async () => void (await result));
    }
    return this.isComplete();
  }

  /**
   * Returns true if no promise from `apply` is pending, so that the state includes every change that has begun. While
   * tasks are waiting, it returns a promise of that result.
   */
  isComplete(): boolean | Promise<boolean> {
    if (!this.#isBlocked) return this.#open === 0;
    return new Promise<void>((resolve) => this.add(resolve)).then(() => this.isComplete());
  }

  #proceed(): void {
    while (!this.#isBlocked && this.#waiting.length > 0) {
      const result = this.#waiting.shift()!();
      if (typeof Object(result).then === "function") this.#follow(result);
    }
  }

  #follow(promise: unknown): void {
    this.#open++;
    const onSettled = (): void => void this.#open--;
    const settled = Promise.resolve(promise).then(onSettled, onSettled);
    if (!this.#waitsForPromises) return;
    this.#isBlocked = true;
    this.#host.spawn("apply", async () => {
      this.#waitsForPromises = await new Promise((resolve) => {
        const timer = this.#host.timers.after(WAIT_US_MAX, () => resolve(false));
        void settled.then(() => timer.cancel()).then(() => resolve(true));
      });
      const late = `apply() for ${this.#folder} returned a promise that is still pending after 1 s.`;
      const effect = "Records no longer wait for such promises, and the journal is compacted only while there is none.";
      if (!this.#waitsForPromises) this.#host.log(`${late} ${effect}`, undefined, "warn");
      this.#isBlocked = false;
      this.#proceed();
    });
  }
}
