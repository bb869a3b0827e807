/** Ends waits from outside, as an AbortController does. */
export class Cancellation {
  #reason: Error | null = null;
  #listeners: Set<() => void> | null = null;

  /** Null until `cancel` is called. */
  get reason(): Error | null {
    return this.#reason;
  }

  /** Only the first call counts. */
  cancel(reason: Error): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    for (const listener of this.#listeners ?? []) listener();
  }

  /** Throws the reason, if there is one. */
  check(): void {
    if (this.#reason !== null) throw this.#reason;
  }

  /** Settles as the work does, or rejects with the reason at a later `cancel`. The work itself goes on. */
  interrupt<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const remove = this.onCancel(() => reject(this.#reason));
      work.then(resolve, reject).then(remove);
    });
  }

  /** Calls `listener` at a later `cancel`. Returns a function that removes it. */
  onCancel(listener: () => void): () => void {
    const listeners = (this.#listeners ??= new Set());
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }
}
