/** One life of a nested host: whether it still runs, what it holds of its parent, and where its errors go. */
import type { Host } from "../../sim/host.ts";

/** A timer, socket, listener, connection or connection attempt of the parent. */
export type Held = { release(): void };

/** What a call returns after the end. */
export function never<T>(): Promise<T> {
  return new Promise<T>(() => {});
}

export class NestedLife {
  isAlive = true;
  onUncaught: Parameters<Host["onUncaught"]>[0] | null = null;
  readonly held: Set<Held> = new Set();

  /** Calls the nested program, unless it has ended. An error that it does not handle is left to the parent. */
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
