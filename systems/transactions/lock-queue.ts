/** The lock queue of one key: its holders, its waiters, and the rules for granting the lock. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { type LockName, RANKS } from "./lock-messages.ts";
import type { LockMode } from "./locking.ts";

/**
 * A session's lock on a key, either granted or still waiting. With a null `mode` it takes no lock, and only waits until
 * no other session holds the key with `isWrite`.
 */
export type Claim = LockName & {
  readonly key: Bytes;
  /** The id of the transaction that owns the lock, or "" for a session-level lock. */
  readonly txn: Bytes;
  readonly mode: LockMode | null;
  readonly isWrite: boolean;
  /** True if the request waits only for the lock's holders, and not for waiters ahead of it. */
  isOvertaking: boolean;
  /** The time at which the lock was granted, or 0 while it is still waiting. */
  since: Timestamp;
};

export function conflicts(a: LockMode | null, b: LockMode | null): boolean {
  return a !== null && b !== null && RANKS[a] + RANKS[b] >= 3;
}

function obstructs(holder: Claim, claim: Claim): boolean {
  if (holder.session === claim.session) return false;
  return claim.mode === null ? holder.isWrite : conflicts(holder.mode, claim.mode);
}

/**
 * The shared empty list of holders or waiters. Lists are replaced instead of grown, because most have at most one
 * element and `push` reserves space for seventeen.
 */
const NO_CLAIMS: readonly Claim[] = [];

export class LockQueue {
  // The granted locks on the key. Invariant: the modes held by different sessions do not conflict.
  holders: readonly Claim[] = NO_CLAIMS;
  /** The waiting requests in arrival order, except that upgrades by sessions that already hold the key come first. */
  waiters: readonly Claim[] = NO_CLAIMS;

  get isEmpty(): boolean {
    return this.holders.length === 0 && this.waiters.length === 0;
  }

  /** True if a new request can be granted at once, without joining the queue. */
  admits(claim: Claim): boolean {
    if (this.isObstructed(claim)) return false;
    return !this.waiters.some(({ mode }) => conflicts(mode, claim.mode)) || this.#mayOvertake(claim);
  }

  join(claim: Claim): void {
    const place = this.#isUpgrade(claim) ? this.waiters.findIndex((waiter) => !this.#isUpgrade(waiter)) : -1;
    this.waiters = this.waiters.toSpliced(place < 0 ? this.waiters.length : place, 0, claim);
  }

  remove(claim: Claim): void {
    if (claim.since === 0) this.waiters = this.waiters.filter((other) => other !== claim);
    else if (this.holders.length === 1 && this.holders[0] === claim) this.holders = NO_CLAIMS;
    else this.holders = this.holders.filter((other) => other !== claim);
  }

  /**
   * Removes from the queue each waiter that can now proceed, and calls `grant` for it. `grant` must add the waiter to
   * `holders`, unless its mode is null.
   */
  advance(grant: (claim: Claim) => void): void {
    if (this.waiters.length === 0) return;
    // Decide first on the requests that take no lock, since a series of writers would otherwise starve them.
    const looking = this.waiters.filter((claim) => claim.mode === null && !this.isObstructed(claim));
    const staying: Claim[] = [];
    let strongest: LockMode | null = null;
    for (const claim of this.waiters) {
      const { mode } = claim;
      const isNext = !conflicts(strongest, mode) || this.#mayOvertake(claim);
      if (mode === null ? looking.includes(claim) : isNext && !this.isObstructed(claim)) grant(claim);
      else {
        staying.push(claim);
        if (mode !== null && (strongest === null || RANKS[mode] > RANKS[strongest])) strongest = mode;
      }
    }
    this.waiters = staying;
  }

  /** Returns the holders that block a waiter or, if there are none, the conflicting waiters ahead of it. */
  blockersOf(claim: Claim): { readonly blockers: readonly Claim[]; readonly isQueued: boolean } {
    const holders = this.holders.filter((holder) => obstructs(holder, claim));
    if (holders.length > 0) return { blockers: holders, isQueued: false };
    const ahead = this.waiters.slice(0, this.waiters.indexOf(claim));
    return { blockers: ahead.filter(({ mode }) => conflicts(mode, claim.mode)), isQueued: true };
  }

  isObstructed(claim: Claim): boolean {
    for (const holder of this.holders) if (obstructs(holder, claim)) return true;
    return false;
  }

  #mayOvertake(claim: Claim): boolean {
    return claim.isOvertaking || this.#isUpgrade(claim);
  }

  #isUpgrade(claim: Claim): boolean {
    return this.holders.some(({ session }) => session === claim.session);
  }
}
