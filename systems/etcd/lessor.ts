/**
 * Leases: keys that live as long as somebody keeps their lease alive.
 *
 * Which leases there are, their time to live and their keys is the same on all members. When a lease ends is known to
 * the primary lessor alone, by its own monotonic clock: no other member can revoke one for being silent, and no clock is
 * compared with another.
 */
import { type Bytes, compareBytes, detached } from "./bytes.ts";
import { EtcdError } from "./errors.ts";
import type { Id } from "./messages.ts";

export const NO_LEASE: Id = "0";
export const NO_NONCE: Id = "0";
const SECOND_US = 1_000_000;
/** Seconds, as in etcd. */
const TTL_MAX = 9_000_000_000;

export type Lease = {
  readonly id: Id;
  /**
   * An id that a client has chosen may be revoked and granted again while the leader's verdict on the first lease is
   * still on its way through the log. This tells the two apart.
   */
  readonly nonce: Id;
  /** Seconds. */
  readonly ttl: number;
  /** Seconds that the log says it had left; 0: its whole time. The same on all members. */
  readonly remaining: number;
  readonly keys: ReadonlySet<Bytes>;
};

type KnownLease = Omit<Lease, "keys" | "remaining"> & {
  readonly keys: Set<Bytes>;
  expiresUs: number;
  remaining: number;
  /** On the primary lessor: when it was last granted, renewed or told of to the log. */
  toldUs: number;
  /**
   * On the primary lessor: checkpoints that the log has or may get, and up to which of them it has been told that the
   * lease has its whole time again. Both only grow.
   */
  checkpoints: number;
  mended: number;
  /** Renewals that wait for the log. */
  renewals: number;
};

export type Checkpoint = { readonly ID: Id; readonly remaining_TTL: number; readonly nonce: Id };

export type LessorOptions = {
  /** Seconds; who asks for less gets this. etcd takes one and a half election timeouts, rounded up. */
  readonly ttlMin: number;
};

export class Lessor {
  readonly #options: LessorOptions;
  readonly #leases: Map<Id, KnownLease> = new Map();
  // Invariant: #leaseOf.get(key) === id exactly if the lease has the key.
  readonly #leaseOf: Map<Bytes, Id> = new Map();
  #isPrimary = false;

  constructor(options: LessorOptions) {
    this.#options = options;
  }

  get isPrimary(): boolean {
    return this.#isPrimary;
  }

  /** With a nonce: only the lease that has it. */
  find(id: Id, nonce: Id = NO_NONCE): Lease | null {
    const lease = this.#leases.get(id) ?? null;
    return nonce === NO_NONCE || nonce === lease?.nonce ? lease : null;
  }

  /** Throws EtcdError for a lease that is there, or would live too long. Returns its time to live in seconds. */
  grant(id: Id, ttl: number, nowUs: number, nonce: Id = NO_NONCE): number {
    if (id === NO_LEASE) throw new EtcdError("lease-not-found");
    if (ttl > TTL_MAX) throw new EtcdError("lease-ttl-too-large");
    if (this.#leases.has(id)) throw new EtcdError("lease-exists");
    const granted = Math.max(ttl, this.#options.ttlMin);
    const expiresUs = nowUs + granted * SECOND_US;
    const told = { remaining: 0, toldUs: nowUs, checkpoints: 0, mended: 0, renewals: 0 };
    this.#leases.set(id, { id, nonce, ttl: granted, keys: new Set(), expiresUs, ...told });
    return granted;
  }

  /** Returns the keys that go with it, in order. Throws EtcdError when there is no such lease. */
  revoke(id: Id): readonly Bytes[] {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new EtcdError("lease-not-found");
    this.#leases.delete(id);
    const keys = [...lease.keys].sort(compareBytes);
    for (const key of keys) this.#leaseOf.delete(key);
    return keys;
  }

  /** A key was written with this lease, or with none. */
  attach(key: Bytes, id: Id): void {
    this.detach(key);
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    const kept = detached(key);
    lease.keys.add(kept);
    this.#leaseOf.set(kept, id);
  }

  detach(key: Bytes): void {
    const id = this.#leaseOf.get(key);
    if (id === undefined) return;
    this.#leases.get(id)?.keys.delete(key);
    this.#leaseOf.delete(key);
  }

  /** The log says how long a lease had left; 0: its whole time. */
  checkpoint(id: Id, remaining: number): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined) lease.remaining = remaining;
  }

  clear(): void {
    this.#leases.clear();
    this.#leaseOf.clear();
  }

  // The clock of the primary lessor

  /**
   * This member leads from now on. What the one before it has promised is not known here, so every lease gets what the log
   * says that it had left, or its whole time again, and `extraUs` for clients that have yet to find the new leader.
   */
  promote(nowUs: number, extraUs: number): void {
    this.#isPrimary = true;
    for (const lease of this.#leases.values()) {
      lease.expiresUs = nowUs + (lease.remaining || lease.ttl) * SECOND_US + extraUs;
      lease.toldUs = nowUs;
      if (lease.remaining > 0) lease.checkpoints += 1;
    }
  }

  /** It leads no more: it may not end any lease. */
  demote(): void {
    this.#isPrimary = false;
  }

  /**
   * What the log should be told, so that the next leader does not begin anew: of each lease that was last spoken of more
   * than `everyUs` ago, how long it has left. Rounded up, so that no lease ends early. To be proposed at once.
   */
  dueCheckpoints(nowUs: number, everyUs: number): readonly Checkpoint[] {
    if (!this.#isPrimary) return [];
    const due = [...this.#leases.values()].filter(
      ({ toldUs, expiresUs, renewals }) => renewals === 0 && nowUs - toldUs >= everyUs && expiresUs > nowUs,
    );
    return due.map((lease) => {
      lease.toldUs = nowUs;
      lease.checkpoints += 1;
      const remaining_TTL = Math.min(lease.ttl, Math.ceil((lease.expiresUs - nowUs) / SECOND_US));
      return { ID: lease.id, remaining_TTL, nonce: lease.nonce };
    });
  }

  /**
   * Where the log says, or may yet say, that the lease has less than its whole time left, it has to be told otherwise
   * before a renewal counts. No new checkpoint is due meanwhile: with a slow log the renewal would never catch up.
   */
  async undoCheckpoints(id: Id, tellLog: (whole: Checkpoint) => Promise<unknown>): Promise<void> {
    for (;;) {
      const lease = this.#leases.get(id);
      if (lease === undefined || lease.mended === lease.checkpoints) return;
      const { checkpoints, nonce } = lease;
      lease.renewals += 1;
      try {
        await tellLog({ ID: id, remaining_TTL: 0, nonce });
      } finally {
        lease.renewals -= 1;
      }
      lease.mended = Math.max(lease.mended, checkpoints);
    }
  }

  /** Returns the time to live that it has again, in seconds; 0 when there is no such lease, or it has ended. */
  renew(id: Id, nowUs: number): number {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.expiresUs <= nowUs) return 0;
    lease.expiresUs = nowUs + lease.ttl * SECOND_US;
    lease.toldUs = nowUs;
    return lease.ttl;
  }

  /** Seconds until it ends, rounded down; below 0 once it has ended and is not revoked yet. */
  remaining(id: Id, nowUs: number): number {
    const lease = this.#leases.get(id);
    return lease === undefined ? -1 : Math.floor((lease.expiresUs - nowUs) / SECOND_US);
  }

  /** To be revoked, in the order of their ends. None on a member that does not lead. */
  expired(nowUs: number): readonly Id[] {
    if (!this.#isPrimary) return [];
    return this.#byEnd(nowUs).map(({ id }) => id);
  }

  /** All, the one that ends first before the others. */
  list(): readonly Id[] {
    return this.#byEnd().map(({ id }) => id);
  }

  #byEnd(untilUs: number = Infinity): readonly KnownLease[] {
    const leases = [...this.#leases.values()].filter(({ expiresUs }) => expiresUs <= untilUs);
    return leases.sort((a, b) => a.expiresUs - b.expiresUs || compareBytes(a.id, b.id));
  }
}
