/**
 * What locks promise to the transactions that commit. A lock may be lost at any time, so two sessions may believe that
 * they hold conflicting ones; then at most one of them may commit.
 */
import { type Demand, quoted } from "./transaction-state.ts";
import type { LockRecords, ModeRecord, WriteRecord } from "./record.ts";

type Grant = Extract<LockRecords["txn.locker"], { kind: "granted" }>;

/** `order` counts the grants and the requests to commit before this one. */
export type Lock = Grant & {
  readonly order: number;
  readonly grantedUs: number;
  /** The timestamp of its session's first snapshot after the grant. */
  nextSnapshot: number | null;
  hasOutlastedTenure: boolean;
};

type Asked = {
  readonly order: number;
  readonly writes: readonly WriteRecord[];
  readonly locks: readonly Lock[];
  /** A lock whose key had another value than the one returned with the grant. */
  readonly stale: Lock | undefined;
};

/** A committed transaction has relied on the lock until `order`. `timestamp` is 0 if it wrote nothing. */
type Use = { readonly txn: string; readonly lock: Lock; readonly order: number; readonly timestamp: number };

const CONFLICTS: { readonly [Mode in ModeRecord]: readonly ModeRecord[] } = {
  "key-share": ["update"],
  share: ["no-key-update", "update"],
  "no-key-update": ["share", "no-key-update", "update"],
  update: ["key-share", "share", "no-key-update", "update"],
};

export function conflict(a: ModeRecord, b: ModeRecord): boolean {
  return CONFLICTS[a].includes(b);
}

export class ExclusionRules {
  readonly #demand: Demand;
  readonly #asked = new Map<string, Asked>();
  readonly #uses = new Map<string, Use[]>();
  /** The newest committed values. */
  readonly #values = new Map<string, string | null>();
  #order = 0;

  constructor(demand: Demand) {
    this.#demand = demand;
  }

  grant(grant: Grant, grantedUs: number): Lock {
    return { ...grant, order: this.#order++, grantedUs, nextSnapshot: null, hasOutlastedTenure: false };
  }

  /** The application asks to commit. Writes also rely on the session's own locks. */
  ask(txn: string, writes: readonly WriteRecord[], held: readonly Lock[]): void {
    const locks = held.filter((lock) => lock.txn === txn || (lock.txn === "" && writes.length > 0));
    const stale = locks.find(({ txn: owner, key, mode, value }) => {
      return owner === txn && mode !== "key-share" && value !== (this.#values.get(key) ?? null);
    });
    this.#asked.set(txn, { order: this.#order++, writes, locks, stale });
  }

  /** Returns the locks that it has relied on, and none if the commit is known already. */
  commit(txn: string, timestamp: number): readonly Lock[] {
    const asked = this.#asked.get(txn);
    if (asked === undefined) return [];
    const { order, writes, locks, stale } = asked;
    this.#asked.delete(txn);
    this.#demand(stale === undefined, "locked-value-is-newest", () => {
      return `${txn} committed with a lock on ${quoted(stale!.key)} and its value ${JSON.stringify(stale!.value)}, which was not the newest.`;
    });
    for (const { key, value } of writes) this.#values.set(key, value);
    for (const lock of locks) {
      const use = { txn, lock, order, timestamp: writes.length > 0 ? timestamp : 0 };
      const uses = this.#uses.get(lock.key) ?? [];
      for (const other of uses) {
        if (other.lock.session === lock.session || !conflict(other.lock.mode, lock.mode)) continue;
        if (other.order < order) this.#compare(other, use);
        else this.#compare(use, other);
      }
      this.#uses.set(lock.key, [...uses, use]);
    }
    return locks;
  }

  #compare(earlier: Use, { txn, lock }: Use): void {
    const key = quoted(lock.key);
    this.#demand(earlier.order < lock.order, "locks-exclude", () => {
      return `${earlier.txn} (${earlier.lock.mode}) and ${txn} (${lock.mode}) held ${key} at the same time, and both committed.`;
    });
    if (earlier.order > lock.order) return;
    this.#demand((lock.nextSnapshot ?? Infinity) >= earlier.timestamp, "next-holder-sees-commit", () => {
      return `${txn} locked ${key} and took a snapshot at ${lock.nextSnapshot}, below the commit of the earlier holder ${earlier.txn} at ${earlier.timestamp}.`;
    });
  }
}
