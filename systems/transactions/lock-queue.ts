/** The holders of one key and its waiters, and the rules for who may go next. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { type LockName, RANKS } from "./lock-messages.ts";
import type { LockMode } from "./locking.ts";

/** A session's wish for a key. With a `mode` of null it only waits until no other session holds the key as a writer. */
export type Claim = LockName & {
  readonly key: Bytes;
  /** Empty for a lock of the session. */
  readonly txn: Bytes;
  readonly mode: LockMode | null;
  readonly isWrite: boolean;
  /** It waits only for holders. */
  isOvertaking: boolean;
  /** The time of the grant, or 0. */
  since: Timestamp;
};

export function conflicts(a: LockMode | null, b: LockMode | null): boolean {
  return a !== null && b !== null && RANKS[a] + RANKS[b] >= 3;
}

function obstructs(holder: Claim, claim: Claim): boolean {
  if (holder.session === claim.session) return false;
  return claim.mode === null ? holder.isWrite : conflicts(holder.mode, claim.mode);
}

/** The lists are replaced, never grown: most have one claim or none, and `push` reserves room for seventeen. */
const NO_CLAIMS: readonly Claim[] = [];

export class LockQueue {
  // Invariant: the modes of different sessions do not conflict.
  holders: readonly Claim[] = NO_CLAIMS;
  /** First come, first served, except that a session which holds the key already goes first. */
  waiters: readonly Claim[] = NO_CLAIMS;

  get isEmpty(): boolean {
    return this.holders.length === 0 && this.waiters.length === 0;
  }

  /** Whether a claim that is not in the queue need not join it. */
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

  /** Takes the waiters whose turn has come out of the queue. `grant` must add those with a mode to the holders. */
  advance(grant: (claim: Claim) => void): void {
    if (this.waiters.length === 0) return;
    // Claims without a mode go first, since a series of writers would otherwise starve them.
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

  /** The holders that a waiter waits for or, if there are none, the waiters ahead of it. */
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
