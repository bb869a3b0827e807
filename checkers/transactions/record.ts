/**
 * The types of the observations that `seedbed/transactions` publishes. Keys and values are byte strings, and keys lack
 * the service's prefix. A null value is a deletion. Timestamps are microseconds on hybrid clocks, and `txn` is the id
 * of one attempt.
 */

export type TxnRecords = {
  readonly "txn.coordinator": CoordinatorRecord;
  readonly "txn.served": ServedRecord;
  readonly "txn.applied": AppliedRecord;
};

export type LockRecords = {
  readonly "txn.locker": LockerStep & { readonly session: string };
  readonly "txn.lock-table": LockTableRecord;
  /** The locks that the application has taken and not released. It publishes them just before it commits. */
  readonly "txn.wanted": readonly WantedLock[];
};

export type WantedLock = { readonly key: string; readonly mode: ModeRecord; readonly isOfSession: boolean };

export type IsolationRecord = "serializable" | "snapshot" | "read-committed";
export type SpanRecord = { readonly start: string; readonly end: string | null };
export type WriteRecord = { readonly key: string; readonly value: string | null };

/** A step of a transaction's coordinator, which runs in the client. */
export type CoordinatorRecord = {
  readonly txn: string;
} & (
  | {
      readonly kind: "begin";
      readonly isolation: IsolationRecord;
      readonly priority: number;
      /** True for a session's transaction, whose application handles keys that changed after its snapshot. */
      readonly isLocking?: true;
    }
  /**
   * The transaction takes a snapshot: once, or for each read under read committed. `limit` is the end of its
   * uncertainty interval.
   */
  | { readonly kind: "snapshot"; readonly timestamp: number; readonly limit: number }
  /** The coordinator has accepted a range's reply to a read. */
  | { readonly kind: "read"; readonly span: SpanRecord; readonly timestamp: number }
  /** The coordinator has refreshed all its reads, and advanced its snapshot to `timestamp`. */
  | { readonly kind: "advance"; readonly timestamp: number }
  /** The application has asked the coordinator to commit these writes. */
  | { readonly kind: "commit"; readonly writes: readonly WriteRecord[] }
  /** The coordinator starts to write intents. The transaction's record can be created only before `expires`. */
  | { readonly kind: "prepare"; readonly expires: number }
  /** The coordinator asks to keep the transaction's record alive until `expires`. */
  | { readonly kind: "heartbeat"; readonly expires: number }
  /** The outcome that the coordinator reports to the application. `timestamp` is 0 unless the transaction committed. */
  | { readonly kind: "outcome"; readonly outcome: "committed" | "aborted" | "ambiguous"; readonly timestamp: number }
);

/** A leaseholder's reply that changes no row. A request may be served more than once. */
export type ServedRecord = { readonly txn: string; readonly range: number } & (
  | {
      readonly kind: "read";
      readonly span: SpanRecord;
      readonly timestamp: number;
      /** The end of the uncertainty interval of the read's snapshot. */
      readonly limit: number;
      readonly rows: readonly WriteRecord[];
    }
  /**
   * The leaseholder confirms that no other transaction has committed in the key span after `from` and up to
   * `timestamp`, and that none will.
   */
  | { readonly kind: "refresh"; readonly span: SpanRecord; readonly from: number; readonly timestamp: number }
  /** A write of `txn` was blocked by an intent of the transaction `by`. */
  | { readonly kind: "blocked"; readonly by: string }
  /** `txn` has no record at the time `at`, and it is too late to create one, so the transaction counts as aborted. */
  | { readonly kind: "missing"; readonly at: number }
);

/**
 * The reason why a transaction's record was written: a request of its coordinator (`heartbeat`, `commit`, `rollback`),
 * of a reader (`push`) or of an older writer (`wound`), or the end of its heartbeats (`expired`).
 */
export type RecordCause = "heartbeat" | "commit" | "rollback" | "push" | "wound" | "expired";

export type TxnStep =
  | {
      readonly kind: "one-phase" | "intents";
      readonly txn: string;
      readonly timestamp: number;
      readonly writes: readonly WriteRecord[];
    }
  /**
   * A transaction's record is created or changed. While it is pending, `timestamp` is the lowest at which the
   * transaction may commit.
   */
  | {
      readonly kind: "record";
      readonly txn: string;
      readonly status: "pending" | "committed" | "aborted";
      readonly timestamp: number;
      readonly expires: number;
      readonly cause: RecordCause;
      /** The transaction that requested this change, or an empty string if the leaseholder made it on its own. */
      readonly by: string;
    }
  /** An intent has become a committed version at `timestamp`, or was discarded if that is null. */
  | { readonly kind: "resolved"; readonly txn: string; readonly key: string; readonly timestamp: number | null }
  | { readonly kind: "removed"; readonly txn: string }
  /**
   * Old versions of a key were garbage-collected. `kept` has the timestamps of the remaining versions, newest first.
   */
  | { readonly kind: "collected"; readonly key: string; readonly threshold: number; readonly kept: readonly number[] };

/**
 * A replica has applied a command, whose steps take effect atomically. Every replica reports it, and again after a
 * restart, with the same `range` and `index`. `at` is the leaseholder's clock when it proposed the command.
 */
export type AppliedRecord = {
  readonly range: number;
  readonly index: number;
  readonly at: number;
  readonly steps: readonly TxnStep[];
};

export type ModeRecord = "key-share" | "share" | "no-key-update" | "update";

/**
 * A change in a session's view of its locks. Each lock has a number within the session, and `txn` is empty for a
 * session-level lock.
 */
export type LockerStep =
  | {
      readonly kind: "granted";
      readonly number: number;
      readonly txn: string;
      readonly key: string;
      readonly mode: ModeRecord;
      readonly isWrite: boolean;
      /** The key's newest committed value, as returned to the session with the grant. */
      readonly value: string | null;
    }
  | { readonly kind: "released"; readonly numbers: readonly number[] }
  /** The session must wait for a lock on `key`. If `mode` is null, it waits only for writers. */
  | { readonly kind: "waiting"; readonly key: string; readonly mode: ModeRecord | null }
  /**
   * `deadlock`: the session reports a deadlock to the application. `resumed`: its wait has ended, which also follows a
   * deadlock.
   */
  | { readonly kind: "deadlock" | "resumed" }
  /**
   * The session reports a lost lock on `key`, or on an unspecified key if that is null. `isUnconfirmed` means that it
   * gave the lock up because no leaseholder replied.
   */
  | { readonly kind: "lost"; readonly key: string | null; readonly isUnconfirmed: boolean };

/**
 * The reason why a node dropped a lock: the session's heartbeats stopped (`expired`), another node may have served the
 * key (`tenure`), or the transaction `by` wrote it without waiting (`written`).
 */
export type LockLoss = { readonly cause: "expired" | "tenure" } | { readonly cause: "written"; readonly by: string };

export type LockTableRecord =
  /** Exposes a node's lock table to the monitor. `inspect` returns the keys that have a holder or a waiter. */
  | { readonly kind: "table"; readonly inspect: () => readonly string[] }
  | { readonly kind: "heard"; readonly session: string; readonly lifeUs: number }
  | { readonly kind: "granted" | "released"; readonly session: string; readonly number: number }
  | ({ readonly kind: "lost"; readonly session: string; readonly number: number; readonly key: string } & LockLoss);
