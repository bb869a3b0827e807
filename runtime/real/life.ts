/**
 * Tracks one boot of a program on the production host: whether it is still running, and how errors in its callbacks end
 * it.
 */

/** Why a boot ended: `stop` or `close`, `host.exit`, an uncaught error, or a false `host.always`. */
export type Ending = {
  readonly kind: "stopped" | "exited" | "crashed" | "violated";
  readonly reason: string;
  readonly error?: unknown;
};

export class Life {
  isAlive = true;
  onUncaught: ((error: unknown, rejected?: Promise<unknown>) => boolean) | null = null;
  readonly #onEnd: (ending: Ending) => void;

  constructor(onEnd: (ending: Ending) => void) {
    this.#onEnd = onEnd;
  }

  /**
   * Calls one of the program's callbacks, unless the boot has ended. An error or a rejection is passed to `uncaught`.
   */
  call<A, B>(callback: (a: A, b: B) => void | Promise<void>, a?: A, b?: B): void {
    if (!this.isAlive) return;
    try {
      const result = callback(a as A, b as B);
      if (result instanceof Promise) result.catch((error: unknown) => this.uncaught(error, result));
    } catch (error) {
      this.uncaught(error);
    }
  }

  uncaught(error: unknown, rejected?: Promise<unknown>): void {
    if (!this.isAlive) return;
    let cause = error;
    try {
      if (this.onUncaught?.(error, rejected) === true) return;
    } catch (second) {
      cause = second;
    }
    this.end({ kind: "crashed", reason: String(cause), error: cause });
  }

  end(ending: Ending): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.#onEnd(ending);
  }
}

/** Returns a promise that never settles. Calls that a program makes after its boot has ended return this. */
export function never<T>(): Promise<T> {
  return new Promise<T>(() => {});
}
