/**
 * What `seedbed/transactions` observes. Keys and values are byte strings, keys without the service's prefix. A value of
 * null is a deletion. Timestamps are microseconds on hybrid clocks, and `txn` is the id of one attempt.
 */

export type TxnRecords = {
  readonly "txn.coordinator": CoordinatorRecord;
  readonly "txn.served": ServedRecord;
  readonly "txn.applied": AppliedRecord;
};

export type LockRecords = {
  readonly "txn.locker": LockerStep & { readonly session: string };
  readonly "txn.lock-table": LockTableRecord;
  /** From the application, just before it commits: the locks that it has taken and not given up. */
  readonly "txn.wanted": readonly WantedLock[];
};

export type WantedLock = { readonly key: string; readonly mode: ModeRecord; readonly isOfSession: boolean };

export type IsolationRecord = "serializable" | "snapshot" | "read-committed";
export type SpanRecord = { readonly start: string; readonly end: string | null };
export type WriteRecord = { readonly key: string; readonly value: string | null };

/** A step of a coordinator, which runs in the client. */
export type CoordinatorRecord = {
  readonly txn: string;
} /** With `isLocking` it is a session's, whose application decides about keys that changed after its snapshot. */ & (
  | {
      readonly kind: "begin";
      readonly isolation: IsolationRecord;
      readonly priority: number;
      readonly isLocking?: true;
    }
  /** It takes a snapshot: once, or for each read under read committed. `limit` ends the uncertainty interval. */
  | { readonly kind: "snapshot"; readonly timestamp: number; readonly limit: number }
  /** It has accepted a range's answer to a read. */
  | { readonly kind: "read"; readonly span: SpanRecord; readonly timestamp: number }
  /** It has refreshed all its reads and moved its snapshot. */
  | { readonly kind: "advance"; readonly timestamp: number }
  /** The application has asked it to commit these writes. */
  | { readonly kind: "commit"; readonly writes: readonly WriteRecord[] }
  /** It starts to write intents. Its record can be created only before `expires`. */
  | { readonly kind: "prepare"; readonly expires: number }
  /** It asks for its record to live until `expires`. */
  | { readonly kind: "heartbeat"; readonly expires: number }
  /** What it tells the application. `timestamp` is 0 unless it has committed. */
  | { readonly kind: "outcome"; readonly outcome: "committed" | "aborted" | "ambiguous"; readonly timestamp: number }
);

/** An answer of a leaseholder that changes no row. A request may be served more than once. */
export type ServedRecord = { readonly txn: string; readonly range: number } & (
  | {
      readonly kind: "read";
      readonly span: SpanRecord;
      readonly timestamp: number;
      /** That of the snapshot. */
      readonly limit: number;
      readonly rows: readonly WriteRecord[];
    }
  /** No other transaction has committed in the span after `from` and up to `timestamp`, and none will. */
  | { readonly kind: "refresh"; readonly span: SpanRecord; readonly from: number; readonly timestamp: number }
  /** A write of `txn` has met an intent of `by`. */
  | { readonly kind: "blocked"; readonly by: string }
  /** `txn` has no record at the time `at`, when it is too late to create one, so it counts as aborted. */
  | { readonly kind: "missing"; readonly at: number }
);

/**
 * Why a record was written: at the request of its coordinator (`heartbeat`, `commit`, `rollback`), of a reader (`push`)
 * or of an older writer (`wound`), or because its heartbeats stopped (`expired`).
 */
export type RecordCause = "heartbeat" | "commit" | "rollback" | "push" | "wound" | "expired";

export type TxnStep =
  | {
      readonly kind: "one-phase" | "intents";
      readonly txn: string;
      readonly timestamp: number;
      readonly writes: readonly WriteRecord[];
    }
  /** The record is created or changed. While it is pending, `timestamp` is the lowest at which it may commit. */
  | {
      readonly kind: "record";
      readonly txn: string;
      readonly status: "pending" | "committed" | "aborted";
      readonly timestamp: number;
      readonly expires: number;
      readonly cause: RecordCause;
      /** The transaction that asked for it; empty for a leaseholder's own work. */
      readonly by: string;
    }
  /** An intent has become a version at `timestamp`, or was discarded (null). */
  | { readonly kind: "resolved"; readonly txn: string; readonly key: string; readonly timestamp: number | null }
  | { readonly kind: "removed"; readonly txn: string }
  /** Old versions of a key were dropped. `kept` has the timestamps of the others, newest first. */
  | { readonly kind: "collected"; readonly key: string; readonly threshold: number; readonly kept: readonly number[] };

/**
 * A replica has applied a command, whose steps are atomic together. Every replica reports it, and again after a restart,
 * with the same `range` and `index`. `at` is the leaseholder's clock when it proposed the command.
 */
export type AppliedRecord = {
  readonly range: number;
  readonly index: number;
  readonly at: number;
  readonly steps: readonly TxnStep[];
};

export type ModeRecord = "key-share" | "share" | "no-key-update" | "update";

/** What a session believes of its locks. Each has a number within the session, and `txn` is empty for the session's own. */
export type LockerStep =
  | {
      readonly kind: "granted";
      readonly number: number;
      readonly txn: string;
      readonly key: string;
      readonly mode: ModeRecord;
      readonly isWrite: boolean;
      /** The key's newest committed value, as the session was told. */
      readonly value: string | null;
    }
  | { readonly kind: "released"; readonly numbers: readonly number[] }
  /** It was told that it must wait. With a mode of null it waits only for writers. */
  | { readonly kind: "waiting"; readonly key: string; readonly mode: ModeRecord | null }
  /** It reports a deadlock to the application. `resumed` follows, as at the end of every wait. */
  | { readonly kind: "deadlock" | "resumed" }
  /** It reports a lost lock: on `key`, or (null) on some key. `isUnconfirmed`: no leaseholder answers. */
  | { readonly kind: "lost"; readonly key: string | null; readonly isUnconfirmed: boolean };

/** The session was silent, another node may have served the key, or the transaction `by` wrote it without waiting. */
export type LockLoss = { readonly cause: "expired" | "tenure" } | { readonly cause: "written"; readonly by: string };

export type LockTableRecord =
  /** `inspect` returns the keys that have a holder or a waiter. */
  | { readonly kind: "table"; readonly inspect: () => readonly string[] }
  | { readonly kind: "heard"; readonly session: string; readonly lifeUs: number }
  | { readonly kind: "granted" | "released"; readonly session: string; readonly number: number }
  | ({ readonly kind: "lost"; readonly session: string; readonly number: number; readonly key: string } & LockLoss);
