/**
 * The lifetime of a nested host: whether it is still running, which resources of its parent it holds, and its handler
 * for uncaught errors.
 */
import type { Host } from "../../sim/host.ts";

/**
 * A resource of the parent that is released when the nested host ends: a timer, socket, listener, connection or
 * connection attempt.
 */
export type Held = { release(): void };

/** Returns a promise that never settles. Asynchronous calls return such a promise once the nested host has ended. */
export function never<T>(): Promise<T> {
  return new Promise<T>(() => {});
}

export class NestedLife {
  isAlive = true;
  onUncaught: Parameters<Host["onUncaught"]>[0] | null = null;
  readonly held: Set<Held> = new Set();

  /**
   * Calls a callback of the nested program, unless the nested host has ended. An error that its `onUncaught` does not
   * handle propagates to the parent.
   */
  call<A, B>(callback: (a: A, b: B) => void | Promise<void>, a?: A, b?: B): void | Promise<void> {
    if (!this.isAlive) return;
    if (this.onUncaught === null) return callback(a as A, b as B);
    try {
      const result = callback(a as A, b as B);
      if (result instanceof Promise) return result.catch((error: unknown) => this.uncaught(error, result));
    } catch (error) {
      this.uncaught(error);
    }
  }

  uncaught(error: unknown, rejected?: Promise<unknown>): void {
    if (this.isAlive && this.onUncaught?.(error, rejected) !== true) throw error;
  }

  end(): void {
    this.isAlive = false;
    for (const held of this.held) held.release();
    this.held.clear();
  }
}
