/**
 * The locks of a committing transaction. A write carries the lock on its own key, and the intent then stands in for it.
 * Every other lock must still be held at the timestamp of the commit: whoever is granted it later reads above that.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";
import { TransactionRetryError } from "./errors.ts";
import type { Grant, Locker } from "./locker.ts";
import type { Locking } from "./protocol.ts";

/** Of the locks that travel with a commit in one phase. */
const CARRIED_BYTES_MAX = 131_072;
const BYTES_PER_LOCK = 16;

export class CommitLocks {
  /** Whether a range has released all locks of the transaction, provided that it has committed. */
  isReleased = false;
  readonly #locker: Locker;
  readonly #txn: Bytes;
  readonly #grants: readonly Grant[];

  constructor(locker: Locker, txn: Bytes, grants: readonly Grant[]) {
    this.#locker = locker;
    this.#txn = txn;
    this.#grants = grants;
  }

  /** Verifies the locks outside the range of a commit in one phase, and returns what its request says of the others. */
  async forOnePhase(bounds: Span, timestamp: Timestamp): Promise<Locking> {
    const locks: Grant[] = [];
    const others: Grant[] = [];
    let bytes = 0;
    for (const grant of this.#grants) {
      const isCarried = bytes < CARRIED_BYTES_MAX && contains(bounds, grant.key);
      if (isCarried) bytes += grant.key.length + BYTES_PER_LOCK;
      (isCarried ? locks : others).push(grant);
    }
    const hasOthers = others.length > 0;
    if (hasOthers) await this.#verify(others, timestamp);
    this.isReleased = !hasOthers;
    return { locker: this.#locker.state(true), locks, hasOthers };
  }

  /** After the intents are written. */
  forRecord(timestamp: Timestamp): Promise<void> {
    return this.#verify(this.#grants, timestamp);
  }

  /** For a transaction without writes. The values of its locked keys must hold at `timestamp`. */
  forReads(timestamp: Timestamp | null): Promise<void> {
    return this.#verify(this.#grants, timestamp, true);
  }

  async #verify(grants: readonly Grant[], timestamp: Timestamp | null, isEnding = false): Promise<void> {
    const { lost, isReleased } = await this.#locker.verify(this.#txn, grants, timestamp, isEnding);
    this.isReleased = isReleased;
    if (lost.length > 0) throw new TransactionRetryError("lock-lost");
  }
}
