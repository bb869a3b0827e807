/** Cancels waits from outside, like an AbortController. */
export class Cancellation {
  #reason: Error | null = null;
  #listeners: Set<() => void> | null = null;

  /** The error passed to `cancel`, or null if `cancel` has not been called. */
  get reason(): Error | null {
    return this.#reason;
  }

  /** Cancels with the given reason, and calls the listeners. Later calls have no effect. */
  cancel(reason: Error): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    for (const listener of this.#listeners ?? []) listener();
  }

  /** Throws the cancellation's reason if `cancel` has been called. */
  check(): void {
    if (this.#reason !== null) throw this.#reason;
  }

  /**
   * Returns a promise that settles like `work`, or rejects with the reason if `cancel` is called later. The work itself
   * is not stopped.
   */
  interrupt<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const remove = this.onCancel(() => reject(this.#reason));
      work.then(resolve, reject).then(remove);
    });
  }

  /** Registers a listener for a later `cancel`. Returns a function that removes the listener. */
  onCancel(listener: () => void): () => void {
    const listeners = (this.#listeners ??= new Set());
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }
}
