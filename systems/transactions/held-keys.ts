/** The locks of one transaction by key. Calls that need no stronger lock share the grant that the key has. */
import type { Bytes } from "../kit/byte-string.ts";
import { SortedMap } from "../kit/sorted-map.ts";
import { RANKS } from "./lock-messages.ts";
import type { Grant, Locker } from "./locker.ts";
import type { LockMode } from "./locking.ts";

/** `uses` counts the calls that have returned it and not released it. */
type Held = { readonly grant: Grant; uses: number };

function doNothing(): void {}

export class HeldKeys {
  readonly #locker: Locker;
  /** At most one for each mode and `isWrite`. */
  readonly #byKey = new SortedMap<readonly Held[]>();

  constructor(locker: Locker) {
    this.#locker = locker;
  }

  /** The oldest grant that is at least as strong. */
  covering(key: Bytes, mode: LockMode, isWrite: boolean): Grant | undefined {
    const isEnough = ({ grant }: Held): boolean => RANKS[grant.mode] >= RANKS[mode] && (grant.isWrite || !isWrite);
    return this.#byKey.get(key)?.find(isEnough)?.grant;
  }

  /** Notes that a call has returned the grant. Returns a function that undoes this, once. */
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

  /** Releases the locks from a number on. */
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
