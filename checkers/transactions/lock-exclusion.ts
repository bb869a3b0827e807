/**
 * Checks mutual exclusion among committed transactions. A lock may be lost at any time, so two sessions may believe
 * that they hold conflicting locks; at most one of them may then commit.
 */
import { type RuleCheck, quoted } from "./transaction-state.ts";
import type { LockRecords, ModeRecord, WriteRecord } from "./record.ts";

type Grant = Extract<LockRecords["txn.locker"], { kind: "granted" }>;

/** A granted lock. `order` is its position in the sequence of all grants and commit requests. */
export type Lock = Grant & {
  readonly order: number;
  readonly grantedUs: number;
  /** The timestamp of the first snapshot that the lock's session took after the grant, or null if it has taken none. */
  nextSnapshot: number | null;
  hasOutlastedTenure: boolean;
};

type CommitRequest = {
  readonly order: number;
  readonly writes: readonly WriteRecord[];
  readonly locks: readonly Lock[];
  /**
   * A held lock whose key's committed value, at the commit request, differed from the value returned with the grant.
   */
  readonly stale: Lock | undefined;
};

/**
 * A committed transaction's reliance on a lock, which lasted until its commit request at position `order`. `timestamp`
 * is the commit's, or 0 if it wrote nothing.
 */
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
  readonly #check: RuleCheck;
  readonly #requests = new Map<string, CommitRequest>();
  readonly #uses = new Map<string, Use[]>();
  /** The newest committed value of each key. */
  readonly #values = new Map<string, string | null>();
  #order = 0;

  constructor(check: RuleCheck) {
    this.#check = check;
  }

  grant(grant: Grant, grantedUs: number): Lock {
    return { ...grant, order: this.#order++, grantedUs, nextSnapshot: null, hasOutlastedTenure: false };
  }

  /**
   * Records a commit request and the locks that it relies on: the transaction's own and, if it writes, its session's.
   */
  requestCommit(txn: string, writes: readonly WriteRecord[], held: readonly Lock[]): void {
    const locks = held.filter((lock) => lock.txn === txn || (lock.txn === "" && writes.length > 0));
    const stale = locks.find(({ txn: owner, key, mode, value }) => {
      return owner === txn && mode !== "key-share" && value !== (this.#values.get(key) ?? null);
    });
    this.#requests.set(txn, { order: this.#order++, writes, locks, stale });
  }

  /**
   * Checks a commit against earlier commits with conflicting locks. Returns the locks that it relied on, or none if the
   * commit was already processed.
   */
  commit(txn: string, timestamp: number): readonly Lock[] {
    const request = this.#requests.get(txn);
    if (request === undefined) return [];
    const { order, writes, locks, stale } = request;
    this.#requests.delete(txn);
    this.#check(stale === undefined, "locked-value-is-newest", () => {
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
    this.#check(earlier.order < lock.order, "locks-exclude", () => {
      return `${earlier.txn} (${earlier.lock.mode}) and ${txn} (${lock.mode}) held ${key} at the same time, and both committed.`;
    });
    if (earlier.order > lock.order) return;
    this.#check((lock.nextSnapshot ?? Infinity) >= earlier.timestamp, "next-holder-sees-commit", () => {
      return `${txn} locked ${key} and took a snapshot at ${lock.nextSnapshot}, below the commit of the earlier holder ${earlier.txn} at ${earlier.timestamp}.`;
    });
  }
}
