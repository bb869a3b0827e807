/** Tracks the Redis clients that are blocked on keys, as by BLPOP or XREAD BLOCK. */
import type { Client } from "./client.ts";
import type { Wait } from "./command.ts";
import type { Database } from "./database.ts";
import { NO_ARRAY, type Reply } from "./reply.ts";

export type Waiter = Wait & { readonly client: Client; readonly database: Database; readonly deadlineMs: number };

export class Waiting {
  /** The blocked clients, in the order in which they blocked. They are served in that order. */
  readonly #waiters: Map<Client, Waiter> = new Map();

  add(waiter: Waiter): void {
    this.#waiters.set(waiter.client, waiter);
  }

  has(client: Client): boolean {
    return this.#waiters.has(client);
  }

  remove(client: Client): Waiter | undefined {
    const waiter = this.#waiters.get(client);
    this.#waiters.delete(client);
    return waiter;
  }

  get size(): number {
    return this.#waiters.size;
  }

  /**
   * Retries the clients that are blocked on a changed key. `serve` returns a client's reply, or undefined if it must
   * keep waiting.
   */
  offer(database: Database, key: string, serve: (waiter: Waiter) => Reply | undefined): void {
    for (const waiter of [...this.#waiters.values()]) {
      if (waiter.database !== database || !waiter.keys.includes(key)) continue;
      const reply = serve(waiter);
      if (reply === undefined) continue;
      this.#waiters.delete(waiter.client);
      waiter.client.send(reply);
    }
  }

  /** Unblocks each client whose `poll` has a reply. Sends a null array to the others whose timeout has expired. */
  timeOutExpired(nowMs: number): void {
    for (const waiter of [...this.#waiters.values()]) {
      const isLate = waiter.deadlineMs <= nowMs;
      const reply = waiter.poll?.(isLate);
      if (reply === undefined && !isLate) continue;
      this.#waiters.delete(waiter.client);
      waiter.client.send(reply ?? NO_ARRAY);
    }
  }

  /** The earliest timeout of a blocked client, or Infinity if none has a timeout. */
  get nextDeadlineMs(): number {
    let next = Infinity;
    for (const { deadlineMs } of this.#waiters.values()) next = Math.min(next, deadlineMs);
    return next;
  }
}
