/**
 * Verifies the locks of a committing transaction. The lock on a written key is checked with the write, whose intent
 * then takes its place. Every other lock must still be held at the commit timestamp, so that its next holder reads
 * above that timestamp.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span } from "../ranges/keys.ts";
import { TransactionRetryError } from "./errors.ts";
import type { Grant, Locker } from "./locker.ts";
import type { Locking } from "./protocol.ts";

/** Maximum total size of the locks sent along in a one-phase commit request. Further locks are verified separately. */
const CARRIED_BYTES_MAX = 131_072;
const BYTES_PER_LOCK = 16;

export class CommitLocks {
  /**
   * True if a successful commit also releases all the transaction's locks, so that no separate release request is
   * needed.
   */
  isReleased = false;
  readonly #locker: Locker;
  readonly #txn: Bytes;
  readonly #grants: readonly Grant[];

  constructor(locker: Locker, txn: Bytes, grants: readonly Grant[]) {
    this.#locker = locker;
    this.#txn = txn;
    this.#grants = grants;
  }

  /**
   * Prepares the locks for a one-phase commit in the range with these bounds. It verifies the locks that the commit
   * request cannot carry, and returns the request's `locking` field with the rest.
   */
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

  /**
   * Verifies that all locks are still held at `timestamp`. Called after the writes are prepared, just before the commit
   * is recorded.
   */
  forRecord(timestamp: Timestamp): Promise<void> {
    return this.#verify(this.#grants, timestamp);
  }

  /**
   * Verifies the locks of a transaction without writes, and releases them if one range holds them all. The locked keys'
   * values must still be valid at `timestamp`, unless that is null.
   */
  forReads(timestamp: Timestamp | null): Promise<void> {
    return this.#verify(this.#grants, timestamp, true);
  }

  async #verify(grants: readonly Grant[], timestamp: Timestamp | null, isEnding = false): Promise<void> {
    const { lost, isReleased } = await this.#locker.verify(this.#txn, grants, timestamp, isEnding);
    this.isReleased = isReleased;
    if (lost.length > 0) throw new TransactionRetryError("lock-lost");
  }
}
