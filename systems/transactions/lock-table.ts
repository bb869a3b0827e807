/**
 * The lock table for all ranges that a node serves. It exists only in memory. A lock survives into the next lease
 * period if no other node has served its key in between. A lost lock is never granted again with the same `since`, so a
 * commit detects the loss.
 */
import type { LockLoss, LockTableRecord } from "../../checkers/transactions/record.ts";
import type { Host } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { HybridClock, Timestamp } from "../kit/hybrid-clock.ts";
import { SortedMap } from "../kit/sorted-map.ts";
import { contains, covers, type Span } from "../ranges/keys.ts";
import { stopBroken } from "./invariants.ts";
import type { HeldLock, LockerState } from "./lock-messages.ts";
import { type Claim, conflicts, LockQueue } from "./lock-queue.ts";
import type { Write } from "./protocol.ts";

const SESSIONS_MAX = 65_536;
/** How long a session without locks is remembered at most, so that its delayed requests can be rejected. */
const IDLE_US_MAX = 5_000_000;
/**
 * Maximum interval of the timer that measures a session's inactivity. The interval is also at most a quarter of the
 * session's timeout.
 */
const STEP_US_MAX = 1_000_000;

export type LockHolder = {
  state: LockerState;
  /** The locks of the session's transactions, by lock number in ascending order. */
  readonly transactionLocks: Map<number, Claim>;
  readonly sessionLocks: Map<number, Claim>;
  /**
   * The session's latest lock request that had to wait, or null. A nonzero `since` means that it has since been
   * granted.
   */
  waiter: Claim | null;
  wake: (() => void) | null;
  silentUs: number;
  /**
   * The id of the last transaction whose locks were verified and released in one request, so that a retry of that
   * request succeeds too.
   */
  ended: Bytes | null;
};

export class LockTable {
  readonly #host: Host;
  readonly #clock: HybridClock;
  readonly #locksMax: number;
  readonly #queues = new SortedMap<LockQueue>();
  readonly #sessions = new Map<Bytes, LockHolder>();
  #count = 0;

  constructor(host: Host, clock: HybridClock, locksMax: number) {
    this.#host = host;
    this.#clock = clock;
    this.#locksMax = locksMax;
  }

  get isFull(): boolean {
    return this.#count >= this.#locksMax;
  }

  /**
   * Renews a session, applies its lock releases, and returns its entry. Returns null if the session is new and the
   * table is full.
   */
  renew(state: LockerState, released: readonly number[] = []): LockHolder | null {
    const holder = this.#sessions.get(state.session) ?? this.#enter(state);
    if (holder === null) return null;
    const known = holder.state;
    this.#observe(() => ({ kind: "heard", session: known.session, lifeUs: known.lifeUs }));
    holder.silentUs = 0;
    holder.state = {
      session: known.session,
      lifeUs: known.lifeUs,
      answered: Math.max(known.answered, state.answered),
      transactionFloor: Math.max(known.transactionFloor, state.transactionFloor),
      sessionFloor: Math.max(known.sessionFloor, state.sessionFloor),
    };
    if (holder.waiter !== null && holder.waiter.number <= state.answered) this.#stopWaiting(holder);
    this.#releaseBelow(holder.transactionLocks, state.transactionFloor);
    this.#releaseBelow(holder.sessionLocks, state.sessionFloor);
    for (const number of released) {
      const claim = lockOf(holder, number);
      if (claim !== undefined) this.#release(claim);
    }
    return holder;
  }

  /**
   * Tries to grant a lock request. Returns the granted lock, which may date from an earlier copy of the request, or
   * null if it must wait.
   */
  take(holder: LockHolder, claim: Claim, now: Timestamp): Claim | null {
    const queue = this.#queues.get(claim.key);
    const { waiter } = holder;
    if (waiter?.number === claim.number && waiter.since === 0) {
      if (claim.isOvertaking && !waiter.isOvertaking) {
        waiter.isOvertaking = true;
        this.#advance(waiter.key);
      }
      return waiter.since === 0 ? null : waiter;
    }
    if (waiter?.number === claim.number && waiter.mode === null) return waiter;
    const held = lockOf(holder, claim.number);
    if (held !== undefined) return held;
    if (queue !== undefined && !queue.admits(claim)) return null;
    this.#grant(claim, now, queue);
    return claim;
  }

  /**
   * Adds a request that could not be granted to its key's queue, unless it is already there. Returns the locks that
   * block it.
   */
  queue(holder: LockHolder, claim: Claim): ReturnType<LockQueue["blockersOf"]> {
    if (holder.waiter?.number !== claim.number || holder.waiter.since !== 0) {
      this.#stopWaiting(holder);
      holder.waiter = claim;
      this.#queueOf(claim.key).join(claim);
    }
    return this.#queueOf(holder.waiter.key).blockersOf(holder.waiter);
  }

  /** Resolves when the session's waiting request leaves its queue, or after `waitUs` at the latest. */
  waitForGrant(holder: LockHolder, waitUs: number): Promise<void> {
    holder.wake?.();
    if (holder.waiter?.since !== 0) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        holder.wake = null;
        resolve();
      };
      const timer = this.#host.timers.after(waitUs, wake);
      holder.wake = wake;
    });
  }

  hasEnded(session: Bytes, txn: Bytes): boolean {
    return this.#sessions.get(session)?.ended === txn;
  }

  isHeld(session: Bytes, { key, since }: HeldLock): boolean {
    return this.#queues.get(key)?.holders.some((claim) => claim.since === since && claim.session === session) ?? false;
  }

  /**
   * Drops other owners' locks that conflict with these writes, since writes do not wait for locks. A deletion conflicts
   * like the mode "update", and any other write like "no-key-update".
   */
  noteWrites(txn: Bytes, writes: readonly Write[]): void {
    for (const { key, value } of writes) {
      const holders = this.#queues.get(key)?.holders;
      if (holders === undefined || (holders.length === 1 && holders[0]!.txn === txn)) continue;
      const mode = value === null ? "update" : "no-key-update";
      const isOwn = (claim: Claim): boolean =>
        claim.txn === "" ? claim.session === sessionOf(txn) : claim.txn === txn;
      const broken = holders.filter((claim) => !isOwn(claim) && conflicts(claim.mode, mode));
      for (const claim of broken) this.#lose(claim, { cause: "written", by: txn });
    }
  }

  /**
   * Called when a lease period starts. Drops the locks on keys outside `inherited`, because another node may have
   * served those keys and granted locks on them.
   */
  open(bounds: Span, inherited: Span | null = null): void {
    if (inherited !== null && covers(inherited, bounds)) return;
    for (const key of this.#queues.keys()) {
      if (!contains(bounds, key) || (inherited !== null && contains(inherited, key))) continue;
      const queue = this.#queues.delete(key)!;
      for (const { session } of queue.waiters) this.#stopWaiting(this.#sessions.get(session)!);
      for (const claim of queue.holders) this.#lose(claim, { cause: "tenure" });
    }
  }

  #enter(state: LockerState): LockHolder | null {
    if (this.#sessions.size >= SESSIONS_MAX) return null;
    const holder: LockHolder = {
      state,
      transactionLocks: new Map(),
      sessionLocks: new Map(),
      waiter: null,
      wake: null,
      silentUs: 0,
      ended: null,
    };
    this.#sessions.set(state.session, holder);
    this.#watch(holder);
    if (this.#sessions.size === 1) this.#observe(() => ({ kind: "table", inspect: () => this.#queues.keys() }));
    return holder;
  }

  /**
   * Expires a session and its locks after it has been inactive for its timeout. It counts timer firings instead of
   * elapsed time, so that a pause of this process expires no lock.
   */
  #watch(holder: LockHolder): void {
    const { session, lifeUs } = holder.state;
    const stepUs = Math.min(Math.ceil(lifeUs / 4), STEP_US_MAX);
    this.#host.timers.after(stepUs, () => {
      const { transactionLocks, sessionLocks, waiter } = holder;
      const isIdle = transactionLocks.size + sessionLocks.size === 0 && waiter?.since !== 0;
      if (holder.silentUs < (isIdle ? Math.min(lifeUs, IDLE_US_MAX) : lifeUs)) {
        holder.silentUs += stepUs;
        return this.#watch(holder);
      }
      this.#stopWaiting(holder);
      for (const claim of [...transactionLocks.values(), ...sessionLocks.values()])
        this.#lose(claim, { cause: "expired" });
      this.#sessions.delete(session);
    });
  }

  #grant(claim: Claim, now: Timestamp, known: LockQueue | undefined): void {
    claim.since = now;
    if (claim.mode === null) return;
    const queue = known ?? new LockQueue();
    if (known === undefined) this.#queues.set(claim.key, queue);
    if (queue.isObstructed(claim))
      stopBroken(this.#host, `${claim.session} and another session would hold conflicting locks`);
    queue.holders = known === undefined ? [claim] : [...queue.holders, claim];
    this.#locksOf(claim).set(claim.number, claim);
    this.#count += 1;
    this.#observe(() => ({ kind: "granted", session: claim.session, number: claim.number }));
  }

  #releaseBelow(locks: Map<number, Claim>, floor: number): void {
    for (const claim of locks.values()) {
      if (claim.number >= floor) return;
      this.#release(claim);
    }
  }

  #lose(claim: Claim, loss: LockLoss): void {
    this.#observe(() => ({ kind: "lost", session: claim.session, number: claim.number, key: claim.key, ...loss }));
    this.#drop(claim);
  }

  #release(claim: Claim): void {
    this.#observe(() => ({ kind: "released", session: claim.session, number: claim.number }));
    this.#drop(claim);
  }

  #drop(claim: Claim): void {
    this.#locksOf(claim).delete(claim.number);
    this.#count -= 1;
    this.#leave(claim);
  }

  #stopWaiting(holder: LockHolder): void {
    const { waiter } = holder;
    holder.waiter = null;
    holder.wake?.();
    if (waiter?.since === 0) this.#leave(waiter);
  }

  #leave(claim: Claim): void {
    const queue = this.#queues.get(claim.key);
    queue?.remove(claim);
    if (queue?.isEmpty) this.#queues.delete(claim.key);
    else this.#advance(claim.key);
  }

  #advance(key: Bytes): void {
    const queue = this.#queues.get(key);
    queue?.advance((claim) => {
      this.#grant(claim, this.#clock.now(), queue);
      this.#sessions.get(claim.session)!.wake?.();
    });
    if (queue?.isEmpty) this.#queues.delete(key);
  }

  #queueOf(key: Bytes): LockQueue {
    let queue = this.#queues.get(key);
    if (queue === undefined) this.#queues.set(key, (queue = new LockQueue()));
    return queue;
  }

  #locksOf({ session, txn }: Claim): Map<number, Claim> {
    const holder = this.#sessions.get(session)!;
    return txn === "" ? holder.sessionLocks : holder.transactionLocks;
  }

  #observe(record: () => LockTableRecord): void {
    this.#host.observe("txn.lock-table", record);
  }
}

export function lockOf(holder: LockHolder, number: number): Claim | undefined {
  return holder.transactionLocks.get(number) ?? holder.sessionLocks.get(number);
}

/**
 * Returns the session id within a transaction id of the form "session/number", or "" for a transaction without a
 * session.
 */
export function sessionOf(txn: Bytes): Bytes {
  return txn.slice(0, Math.max(0, txn.indexOf("/")));
}
