/** Clients that wait for a key: BLPOP and its kin, XREAD BLOCK. */
import type { Client } from "./client.ts";
import type { Wait } from "./command.ts";
import type { Database } from "./database.ts";
import { NO_ARRAY, type Reply } from "./reply.ts";

export type Waiter = Wait & { readonly client: Client; readonly database: Database; readonly deadlineMs: number };

export class Waiting {
  /** In the order in which they began to wait: the first one is served first. */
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

  /** Offers a changed key to those that wait for it. `serve` gives the answer, or undefined where there is none yet. */
  offer(database: Database, key: string, serve: (waiter: Waiter) => Reply | undefined): void {
    for (const waiter of [...this.#waiters.values()]) {
      if (waiter.database !== database || !waiter.keys.includes(key)) continue;
      const reply = serve(waiter);
      if (reply === undefined) continue;
      this.#waiters.delete(waiter.client);
      waiter.client.send(reply);
    }
  }

  /** Answers those whose time is over. */
  endLate(nowMs: number): void {
    for (const waiter of [...this.#waiters.values()]) {
      if (waiter.deadlineMs > nowMs) continue;
      this.#waiters.delete(waiter.client);
      waiter.client.send(NO_ARRAY);
    }
  }

  /** Infinity where nobody waits, or for ever. */
  get nextDeadlineMs(): number {
    let next = Infinity;
    for (const { deadlineMs } of this.#waiters.values()) next = Math.min(next, deadlineMs);
    return next;
  }
}
