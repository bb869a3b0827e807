/**
 * The locks of one transaction, indexed by key. A call reuses a lock that is already held on the key if that is strong
 * enough.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { SortedMap } from "../kit/sorted-map.ts";
import { RANKS } from "./lock-messages.ts";
import type { Grant, Locker } from "./locker.ts";
import type { LockMode } from "./locking.ts";

/**
 * A held lock with its reference count. `uses` is the number of lock calls that returned it and have not released it.
 */
type Held = { readonly grant: Grant; uses: number };

function doNothing(): void {}

export class HeldKeys {
  readonly #locker: Locker;
  /** The locks held on each key: at most one per combination of mode and `isWrite`. */
  readonly #byKey = new SortedMap<readonly Held[]>();

  constructor(locker: Locker) {
    this.#locker = locker;
  }

  /** Returns the oldest held lock on `key` that is at least as strong as the requested lock, or undefined. */
  covering(key: Bytes, mode: LockMode, isWrite: boolean): Grant | undefined {
    const isEnough = ({ grant }: Held): boolean => RANKS[grant.mode] >= RANKS[mode] && (grant.isWrite || !isWrite);
    return this.#byKey.get(key)?.find(isEnough)?.grant;
  }

  /**
   * Increments a lock's reference count. Returns an idempotent function that decrements it, and releases the lock at
   * zero.
   */
  use(grant: Grant | undefined): () => void {
    if (grant === undefined || !this.#locker.holds(grant.number)) return doNothing;
    const all = this.#byKey.get(grant.key);
    const held = all?.find((each) => each.grant === grant) ?? { grant, uses: 0 };
    if (held.uses++ === 0) this.#byKey.set(grant.key, all === undefined ? [held] : [...all, held]);
    let isUsed = true;
    return () => {
      if (isUsed && --held.uses === 0) this.#release(grant);
      isUsed = false;
    };
  }

  /** Releases the transaction's locks whose numbers are `first` or higher, for a rollback to a savepoint. */
  releaseFrom(first: number): void {
    const { transactionLocks, next } = this.#locker;
    for (let number = first; number < next; number++) {
      const grant = transactionLocks.get(number);
      if (grant !== undefined) this.#release(grant);
    }
  }

  #release(grant: Grant): void {
    if (!this.#locker.holds(grant.number)) return;
    const others = this.#byKey.get(grant.key)?.filter((held) => held.grant !== grant) ?? [];
    if (others.length > 0) this.#byKey.set(grant.key, others);
    else this.#byKey.delete(grant.key);
    this.#locker.release([grant]);
  }
}
