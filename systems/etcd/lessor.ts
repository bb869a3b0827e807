/**
 * Manages leases. A key that is attached to a lease is deleted when clients stop renewing that lease.
 *
 * The set of leases, their times to live and their keys are the same on all members. Expiry times exist only in the
 * primary lessor, which is the leader's, and use its monotonic clock. So only the leader can expire a lease, and clocks
 * of different members are never compared.
 */
import { type Bytes, compareBytes, detached } from "./bytes.ts";
import { EtcdError } from "./errors.ts";
import type { Id } from "./messages.ts";

export const NO_LEASE: Id = "0";
export const NO_NONCE: Id = "0";
const SECOND_US = 1_000_000;
/** Maximum time to live of a lease in seconds, as in etcd. */
const TTL_MAX = 9_000_000_000;

export type Lease = {
  readonly id: Id;
  /**
   * Distinguishes leases with the same id. A client may revoke a lease and grant its id again while the leader's
   * command to expire the first lease is still uncommitted.
   */
  readonly nonce: Id;
  /** The granted time to live, in seconds. */
  readonly ttl: number;
  /**
   * The seconds that the lease had left at its last checkpoint in the log. 0 means the full `ttl`. Equal on all
   * members.
   */
  readonly remaining: number;
  readonly keys: ReadonlySet<Bytes>;
};

type KnownLease = Omit<Lease, "keys" | "remaining"> & {
  readonly keys: Set<Bytes>;
  expiresUs: number;
  remaining: number;
  /** The time at which the lease was last granted, renewed or checkpointed. Used only on the leader. */
  refreshedUs: number;
  /**
   * On the leader, the number of this lease's checkpoints that are in the log or may still reach it.
   * `undoneCheckpoints` counts those that a later entry has reset to the full time to live. Both only grow.
   */
  checkpoints: number;
  undoneCheckpoints: number;
  /** The number of renewals that are waiting for the log to reset the lease's checkpoint. */
  renewals: number;
};

export type Checkpoint = { readonly ID: Id; readonly remaining_TTL: number; readonly nonce: Id };

export type LessorOptions = {
  /**
   * Minimum time to live in seconds; shorter requests are raised to it. etcd uses 1.5 election timeouts, rounded up.
   */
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

  /** Returns the lease with this id, or null. If a nonce is given, the lease must also have that nonce. */
  find(id: Id, nonce: Id = NO_NONCE): Lease | null {
    const lease = this.#leases.get(id) ?? null;
    return nonce === NO_NONCE || nonce === lease?.nonce ? lease : null;
  }

  /**
   * Creates a lease and returns its time to live in seconds. Throws EtcdError if the id is "0" or in use, or if `ttl`
   * is too large.
   */
  grant(id: Id, ttl: number, nowUs: number, nonce: Id = NO_NONCE): number {
    if (id === NO_LEASE) throw new EtcdError("lease-not-found");
    if (ttl > TTL_MAX) throw new EtcdError("lease-ttl-too-large");
    if (this.#leases.has(id)) throw new EtcdError("lease-exists");
    const granted = Math.max(ttl, this.#options.ttlMin);
    const expiresUs = nowUs + granted * SECOND_US;
    const timers = { remaining: 0, refreshedUs: nowUs, checkpoints: 0, undoneCheckpoints: 0, renewals: 0 };
    this.#leases.set(id, { id, nonce, ttl: granted, keys: new Set(), expiresUs, ...timers });
    return granted;
  }

  /**
   * Removes a lease and returns its keys in order, for the caller to delete. Throws EtcdError if there is no such
   * lease.
   */
  revoke(id: Id): readonly Bytes[] {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new EtcdError("lease-not-found");
    this.#leases.delete(id);
    const keys = [...lease.keys].sort(compareBytes);
    for (const key of keys) this.#leaseOf.delete(key);
    return keys;
  }

  /**
   * Attaches a key to the lease `id`, and detaches it from its previous lease. With `NO_LEASE`, it only detaches the
   * key.
   */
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

  /** Applies a checkpoint from the log: the lease had `remaining` seconds left. 0 means its full time to live. */
  checkpoint(id: Id, remaining: number): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined) lease.remaining = remaining;
  }

  clear(): void {
    this.#leases.clear();
    this.#leaseOf.clear();
  }

  // The methods below manage the lease timers, which run only on the leader.

  /**
   * Starts the lease timers when this member becomes the leader. The previous leader's renewals are unknown, so each
   * lease gets the time from its last checkpoint, or else its full time to live. `extraUs` is added so that clients can
   * find the new leader.
   */
  promote(nowUs: number, extraUs: number): void {
    this.#isPrimary = true;
    for (const lease of this.#leases.values()) {
      lease.expiresUs = nowUs + (lease.remaining || lease.ttl) * SECOND_US + extraUs;
      lease.refreshedUs = nowUs;
      if (lease.remaining > 0) lease.checkpoints += 1;
    }
  }

  /** Called when this member loses its leadership. From then on, it must not expire any lease. */
  demote(): void {
    this.#isPrimary = false;
  }

  /**
   * Returns a checkpoint for each lease that was not granted, renewed or checkpointed within `everyUs`. Checkpoints let
   * the next leader continue the timers instead of restarting them. The remaining times are rounded up, so that no
   * lease ends early. The caller must propose them at once.
   */
  dueCheckpoints(nowUs: number, everyUs: number): readonly Checkpoint[] {
    if (!this.#isPrimary) return [];
    const due = [...this.#leases.values()].filter(
      ({ refreshedUs, expiresUs, renewals }) => renewals === 0 && nowUs - refreshedUs >= everyUs && expiresUs > nowUs,
    );
    return due.map((lease) => {
      lease.refreshedUs = nowUs;
      lease.checkpoints += 1;
      const remaining_TTL = Math.min(lease.ttl, Math.ceil((lease.expiresUs - nowUs) / SECOND_US));
      return { ID: lease.id, remaining_TTL, nonce: lease.nonce };
    });
  }

  /**
   * Resets the lease's remaining time in the log to its full time to live, if a checkpoint is in the log or may still
   * reach it. This must finish before a renewal is acknowledged. No new checkpoint is issued meanwhile, because with a
   * slow log the renewal would never finish.
   */
  async undoCheckpoints(id: Id, proposeCheckpoint: (whole: Checkpoint) => Promise<unknown>): Promise<void> {
    for (;;) {
      const lease = this.#leases.get(id);
      if (lease === undefined || lease.undoneCheckpoints === lease.checkpoints) return;
      const { checkpoints, nonce } = lease;
      lease.renewals += 1;
      try {
        await proposeCheckpoint({ ID: id, remaining_TTL: 0, nonce });
      } finally {
        lease.renewals -= 1;
      }
      lease.undoneCheckpoints = Math.max(lease.undoneCheckpoints, checkpoints);
    }
  }

  /**
   * Restarts the lease's timer and returns its time to live in seconds. Returns 0 if the lease does not exist or has
   * expired.
   */
  renew(id: Id, nowUs: number): number {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.expiresUs <= nowUs) return 0;
    lease.expiresUs = nowUs + lease.ttl * SECOND_US;
    lease.refreshedUs = nowUs;
    return lease.ttl;
  }

  /** Returns the seconds until the lease expires, rounded down. Negative if it has expired or does not exist. */
  remaining(id: Id, nowUs: number): number {
    const lease = this.#leases.get(id);
    return lease === undefined ? -1 : Math.floor((lease.expiresUs - nowUs) / SECOND_US);
  }

  /**
   * Returns the ids of the expired leases in order of expiry, for revocation. Empty unless this member is the leader.
   */
  expired(nowUs: number): readonly Id[] {
    if (!this.#isPrimary) return [];
    return this.#byEnd(nowUs).map(({ id }) => id);
  }

  /** Returns the ids of all leases, in order of expiry. */
  list(): readonly Id[] {
    return this.#byEnd().map(({ id }) => id);
  }

  #byEnd(untilUs: number = Infinity): readonly KnownLease[] {
    const leases = [...this.#leases.values()].filter(({ expiresUs }) => expiresUs <= untilUs);
    return leases.sort((a, b) => a.expiresUs - b.expiresUs || compareBytes(a.id, b.id));
  }
}
