/** Counts the running operations, so that closing can wait for them, and limits the memory that they hold. */
import { invalid } from "../storage/arguments.ts";
import { StorageError } from "../storage/store.ts";
import { LIMITS } from "./options.ts";

export class Gate {
  #running = 0;
  #bytes = 0;
  /** Resolves the promise of `close` when no operation is running. Null until closing has begun. */
  #onIdle: (() => void) | null = null;

  check(): void {
    if (this.#onIdle !== null) throw new StorageError("CLOSED", "The database is closed.");
  }

  enter(bytes: number = 0): void {
    this.check();
    if (this.#bytes + bytes > LIMITS.waitingBytes)
      throw invalid(`More than ${LIMITS.waitingBytes} bytes of writes are waiting. Await some of them first.`);
    this.#running++;
    this.#bytes += bytes;
  }

  leave(bytes: number = 0): void {
    this.#bytes -= bytes;
    if (--this.#running === 0) this.#onIdle?.();
  }

  async pass<T>(work: () => Promise<T>, bytes: number = 0): Promise<T> {
    this.enter(bytes);
    try {
      return await work();
    } finally {
      this.leave(bytes);
    }
  }

  /** Rejects new operations from now on, and resolves when the running ones have ended. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#onIdle = resolve;
      if (this.#running === 0) resolve();
    });
  }
}
