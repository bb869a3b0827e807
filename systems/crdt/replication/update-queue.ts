/**
 * Applies the updates of one object in turn, even if a callback of one update makes another. An operation is valid only
 * for the state from which it was prepared. If a nested update were applied before it, both could get the same dot, and
 * one of them would be lost.
 */
export class UpdateQueue {
  /** The updates that wait for their turn, for each object that is being updated. */
  readonly #waiting: Map<string, (() => void)[]> = new Map();

  /**
   * Calls `update` at once, or directly after the earlier updates of the same key. `update` must be an async function
   * that prepares and applies its operation before its first `await`.
   */
  run<T>(key: string, update: () => Promise<T>): Promise<T> {
    const queue = this.#waiting.get(key);
    if (queue !== undefined) return new Promise((resolve) => queue.push(() => resolve(update())));
    const nested: (() => void)[] = [];
    this.#waiting.set(key, nested);
    try {
      const result = update();
      for (const next of nested) next();
      return result;
    } finally {
      this.#waiting.delete(key);
    }
  }
}
