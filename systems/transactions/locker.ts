/**
 * The client-side record of a session's locks. It renews them with heartbeats, and sends their releases to the nodes.
 *
 * A session numbers each key that it requests. Every request states up to which number locks are answered and released,
 * so a delayed duplicate can neither take a lock again nor release a newer lock. A commit identifies each lock by the
 * time of its grant.
 */
import type { LockerStep } from "../../checkers/transactions/record.ts";
import type { Timer } from "../../sim/host.ts";
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { ignoreExpected } from "../ranges/errors.ts";
import { contains } from "../ranges/keys.ts";
import type { Coordinator } from "./coordinator.ts";
import { type HeldLock, LOCK_KEYS_MAX, type LockerState } from "./lock-messages.ts";
import type { LockMode } from "./locking.ts";
import { PROTOCOL } from "./protocol.ts";
import { batchesOf, expected, scatter, send } from "./scatter.ts";

/**
 * The key, number and node of a lock. `node` is null if no response has arrived, in which case the lock may be at the
 * key's leaseholder.
 */
export type Place = { readonly key: Bytes; readonly number: number; readonly node: number | null };
/** A lock granted to a session. `txn` is the owning transaction's id, or "" for a session-level lock. */
export type Grant = Place & HeldLock & { readonly txn: Bytes; readonly mode: LockMode; readonly isWrite: boolean };
export type Client = Omit<Coordinator, "self">;

/** A node releases the locks of a session that has missed this many heartbeats. */
export const LOCK_HEARTBEATS_MISSED_MAX = 10;
const RELEASE_ATTEMPTS_MAX = 8;
const RELEASE_PAUSE_US_MAX = 500_000;
/** Maximum number of locks released in one request. */
const RELEASED_MAX = 65_536;

export class Locker {
  readonly id: Bytes;
  readonly client: Client;
  /** The locks of the current transaction, by lock number in ascending order. */
  readonly transactionLocks: Map<number, Grant> = new Map();
  readonly sessionLocks: Map<number, Grant> = new Map();
  /** The lock number for the next key that the session requests. */
  next = 1;
  answered = 0;
  readonly #onHeartbeat: () => Promise<void>;
  #transactionFloor = 0;
  #releasing: Place[] = [];
  #timer: Timer | null = null;

  constructor(client: Client, id: Bytes, onHeartbeat: () => Promise<void>) {
    this.client = client;
    this.id = id;
    this.#onHeartbeat = onHeartbeat;
  }

  /**
   * Returns the session state to send with a request. With `isEnding`, that state also releases the current
   * transaction's locks.
   */
  state(isEnding = false): LockerState {
    return {
      session: this.id,
      lifeUs: LOCK_HEARTBEATS_MISSED_MAX * this.client.limits.heartbeatUs,
      answered: this.answered,
      transactionFloor: isEnding ? this.next : this.#transactionFloor,
      sessionFloor: this.sessionLocks.keys().next().value ?? this.answered + 1,
    };
  }

  holds(number: number): boolean {
    return this.transactionLocks.has(number) || this.sessionLocks.has(number);
  }

  add(grant: Grant): void {
    (grant.txn === "" ? this.sessionLocks : this.transactionLocks).set(grant.number, grant);
    this.#timer ??= this.client.host.timers.after(this.client.limits.heartbeatUs, () => this.#beat());
  }

  /** Releases locks. Releases made in the same synchronous step are batched into shared requests. */
  release(places: readonly Place[]): void {
    if (places.length === 0) return;
    if (this.#releasing.length === 0) void Promise.resolve().then(() => this.#flush());
    for (const place of places) {
      this.transactionLocks.delete(place.number);
      this.sessionLocks.delete(place.number);
      this.#releasing.push(place);
    }
    this.observe(() => ({ kind: "released", numbers: places.map(({ number }) => number) }));
  }

  /**
   * Releases all locks of the current transaction. With `isReleased`, the nodes have already released them, so no
   * request is sent.
   */
  endTransaction(isReleased: boolean): void {
    const locks = this.transactionLocks;
    this.#transactionFloor = this.next;
    if (locks.size === 0) return;
    if (!isReleased) for (const places of byNode(locks.values())) void this.#sendKeep(places, [], RELEASE_ATTEMPTS_MAX);
    this.observe(() => ({ kind: "released", numbers: [...locks.keys()] }));
    locks.clear();
  }

  close(): void {
    this.#timer?.cancel();
  }

  /**
   * Checks with the leaseholders that these locks are still held, and returns those that are lost. With `isEnding`, a
   * range that holds them all also releases the transaction's locks in the same request.
   */
  async verify(
    txn: Bytes,
    grants: readonly Grant[],
    timestamp: Timestamp | null,
    isEnding = false,
  ): Promise<{ readonly lost: Grant[]; readonly isReleased: boolean }> {
    const { router } = this.client;
    const result = { lost: [] as Grant[], isReleased: false };
    const ask = async (key: Bytes, locks: readonly Grant[]): Promise<Grant[]> => {
      const isLast = isEnding && locks.length === grants.length;
      const request = { kind: "verify", locker: this.state(isLast), txn, locks, timestamp, isEnding: isLast } as const;
      const { end, lost } = expected(await send(router, key, request), "verified");
      const rest = locks.filter((lock) => end !== null && lock.key >= end);
      result.lost.push(...lost.map((place) => locks[place]!));
      result.isReleased ||= isLast && rest.length === 0;
      return rest;
    };
    const sorted = grants.toSorted((a, b) => compareBytes(a.key, b.key));
    for (const batch of batchesOf(sorted, () => 1, LOCK_KEYS_MAX)) await scatter(router, batch, ({ key }) => key, ask);
    return result;
  }

  observe(step: () => LockerStep): void {
    const { host } = this.client;
    host.observe("txn.locker", () => ({ ...step(), session: this.id }));
  }

  #beat(): Promise<void> | undefined {
    const { host, limits } = this.client;
    const held = [...this.transactionLocks.values(), ...this.sessionLocks.values()];
    this.#timer = held.length === 0 ? null : host.timers.after(limits.heartbeatUs, () => this.#beat());
    for (const places of byNode(held)) void this.#sendKeep(places, [], 1);
    return this.sessionLocks.size > 0 ? this.#onHeartbeat() : undefined;
  }

  #flush(): void {
    const releasing = this.#releasing;
    this.#releasing = [];
    for (const places of byNode(releasing)) {
      for (const batch of batchesOf(places, () => 1, RELEASED_MAX)) {
        const numbers = batch.map(({ number }) => number);
        void this.#sendKeep(batch, numbers, RELEASE_ATTEMPTS_MAX);
      }
    }
  }

  /**
   * Sends a heartbeat with lock releases to the node that holds these locks. Requests are routed by key, so it tries
   * the locks' keys until one leads to that node.
   */
  async #sendKeep(places: readonly Place[], released: readonly number[], attempts: number): Promise<void> {
    const { host, router, limits } = this.client;
    for (let rest = places; rest.length > 0; ) {
      const request = { kind: "keep", locker: this.state(), released } as const;
      const routed = await router.send(PROTOCOL, rest[0]!.key, request).catch(ignoreExpected);
      if (routed === undefined) {
        if (--attempts === 0) return;
        await host.timers.sleep(Math.min(limits.heartbeatUs, RELEASE_PAUSE_US_MAX));
      } else if (expected(routed.response, "kept").node === rest[0]!.node) return;
      else rest = rest.filter(({ key }) => !contains(routed.bounds, key));
    }
  }
}

function byNode(places: Iterable<Place>): Iterable<Place[]> {
  const groups = new Map<number | null, Place[]>();
  for (const place of places) {
    const group = groups.get(place.node);
    if (group === undefined) groups.set(place.node, [place]);
    else group.push(place);
  }
  return groups.values();
}
