/**
 * The adaptive timeout for one server's reply. With a fixed timeout, a store that is only slow gets every request
 * several times, which makes it slower still. Like TCP's retransmission timeout, this one therefore doubles each time
 * it expires. After a success, it is twice the time that the server needed.
 *
 * That time includes earlier attempts at the same server, because a repeated write only waits for its first copy. It
 * excludes the attempts at other servers, so a failover does not raise the timeout.
 */
import type { KvRequest } from "./protocol.ts";

/** One attempt to send a request. `position` is the index of the server in the option `members`. */
export type Attempt = { readonly kind: KvRequest["kind"]; readonly position: number; readonly sentUs: number };

type Estimate = { readonly timeoutUs: number; readonly atUs: number };

/** A raised timeout returns to the minimum if it has not been updated for this many times its own duration. */
const MEMORY_FACTOR = 4;

export class AttemptTimeout {
  /** The index in `members` of the server at which the current operation last timed out, or -1. */
  silentPosition = -1;
  readonly #minUs: number;
  /** Each kind of request has its own timeout, because reads can be fast while writes wait in a queue. */
  readonly #estimates: Map<Attempt["kind"], Estimate> = new Map();
  /** For each server at which the current operation has timed out, when the first such attempt was sent. */
  readonly #silentSinceUs: Map<number, number> = new Map();

  constructor(minUs: number) {
    this.#minUs = minUs;
  }

  /** Returns the timeout of an attempt. */
  of({ kind, sentUs }: Attempt): number {
    const { timeoutUs = 0, atUs = 0 } = this.#estimates.get(kind) ?? {};
    return sentUs - atUs < MEMORY_FACTOR * timeoutUs ? Math.max(this.#minUs, timeoutUs) : this.#minUs;
  }

  beginOperation(): void {
    this.silentPosition = -1;
    if (this.#silentSinceUs.size > 0) this.#silentSinceUs.clear();
  }

  onSilence(attempt: Attempt, atUs: number): void {
    const { kind, position, sentUs } = attempt;
    this.silentPosition = position;
    if (!this.#silentSinceUs.has(position)) this.#silentSinceUs.set(position, sentUs);
    // Raise the timeout to twice the time waited, instead of twice the old timeout, because the operation's deadline
    // may have cut the attempt short.
    this.#estimates.set(kind, { timeoutUs: Math.max(this.of(attempt), 2 * (atUs - sentUs)), atUs });
  }

  onSuccess(attempt: Attempt, atUs: number): void {
    const neededUs = atUs - (this.#silentSinceUs.get(attempt.position) ?? attempt.sentUs);
    this.#estimates.set(attempt.kind, { timeoutUs: 2 * neededUs, atUs });
  }
}
