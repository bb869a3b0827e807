/** Sessions and locking transactions, as the application sees them. See systems/transactions/docs/locks.md. */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { Cancellation } from "./cancellation.ts";
import type { ScanOptions } from "./encoding.ts";
import type { Isolation } from "./transaction.ts";

/** The lock modes, from weakest to strongest. They conflict in the same way as Postgres's row locks. */
export type LockMode = "key-share" | "share" | "no-key-update" | "update";

export type Waiting = {
  /**
   * What to do if another session has locked a key: wait, reject with LockError ("nowait"), or skip that key. Default:
   * "wait".
   */
  readonly wait?: "wait" | "nowait" | "skip";
  /** Cancels the wait for a lock. The call then rejects with the signal's reason. */
  readonly signal?: Cancellation | undefined;
  /** After waiting this long for one key, the call rejects with LockError. Default: no limit. */
  readonly timeoutUs?: number | undefined;
  /** How long to wait for one key before checking for a deadlock. Default: 1 s. */
  readonly deadlockUs?: number | undefined;
  /** Marks the lock as a writer's lock. Other sessions' `inspect` calls wait only for such locks. */
  readonly isWrite?: boolean;
  /** If true, the call waits only for the lock's holders, and does not queue behind other waiters. */
  readonly isOvertaking?: boolean;
};

export type Locked = {
  /**
   * The key's value: the transaction's own latest write, or else the newest committed value. Null if the key has no
   * value.
   */
  readonly value: string | null;
  /**
   * True if another transaction wrote the key after the snapshot of the latest statement. False before the first
   * statement.
   */
  readonly isChanged: boolean;
  /** True if this transaction has written the key since its latest statement began. */
  readonly isWrittenByStatement: boolean;
  /** Releases the lock that this call took on the key. Locks taken by other calls remain. */
  release(): void;
};

export type KeyValue = { readonly key: string; readonly value: string };

/**
 * The reads of one statement. They see one snapshot, plus the writes that the transaction made before the statement
 * began. A reader stays valid during later statements. After a TransactionRetryError, a read-committed transaction may
 * continue with a new statement, but any other has ended.
 */
export type Reader = {
  get(key: string): Promise<string | null>;
  getMany(keys: readonly string[]): Promise<(string | null)[]>;
  /**
   * Scans in non-empty pages, each read on demand. The first page has about `firstPageSize` entries, and later pages
   * are larger.
   */
  pages(options?: ScanOptions & { readonly firstPageSize?: number }): AsyncGenerator<KeyValue[], void>;
};

/**
 * A point to which a transaction can be rolled back. It is valid until the transaction ends, or is rolled back to an
 * earlier savepoint.
 */
export type Savepoint = { readonly txn: string; readonly epoch: number; readonly lock: number };

export type LockingTransaction = {
  readonly isolation: Isolation;
  /**
   * Locks keys, which need not exist, until the transaction ends. The results are in the order of `keys`, with null for
   * a skipped key. A call that fails locks nothing, and the transaction stays usable.
   */
  lock(keys: readonly string[], mode: LockMode, waiting?: Waiting): Promise<(Locked | null)[]>;
  /** Reads keys like `lock`, but takes no lock. It waits only while another session holds a key with `isWrite`. */
  inspect(keys: readonly string[], waiting?: Waiting): Promise<Locked[]>;
  /**
   * Begins a statement, and returns its reader. Under read committed each statement takes a new snapshot. At the other
   * levels all share the snapshot that the first takes. A read that `signal` cancels rejects with its reason, and the
   * transaction stays usable.
   */
  statement(signal?: Cancellation): Reader;
  /**
   * Returns a reader of a new snapshot, at any isolation level, that also sees all the transaction's writes so far. It
   * does not begin a statement, and its reads are not validated at commit.
   */
  latest(signal?: Cancellation): Reader;
  /** True if the transaction is serializable and its statements may have read the key. */
  hasRead(key: string): boolean;
  /**
   * Writes a key. Writes are buffered in the client until the commit. They take no lock, and overwrite any value
   * committed in the meantime.
   */
  put(key: string, value: string): void;
  delete(key: string): void;
  savepoint(): Savepoint;
  /** Undoes the writes made after the savepoint, and releases the locks taken after it. */
  rollbackTo(savepoint: Savepoint): void;
  /**
   * Commits the transaction, releases its locks, and resolves with the commit timestamp. Rejects with
   * TransactionRetryError or AmbiguousCommitError.
   */
  commit(): Promise<Timestamp>;
  /**
   * Discards the transaction's writes and releases its locks. Does nothing once `commit` has been called or the
   * transaction has ended.
   */
  rollback(): void;
};

export type SessionOptions = {
  /**
   * Called when a lock taken with `session.lock` is found to be lost. The session then no longer holds that key in any
   * mode.
   */
  readonly onLockLost?: (key: string) => void;
  /**
   * If true, a read-committed transaction that has lost a lock still commits, provided that nothing it read or locked
   * has changed.
   */
  readonly recoversLocks?: boolean;
};

/**
 * An owner of locks, like a database connection. Its locks never conflict with each other. It runs one transaction, and
 * one lock call, at a time.
 */
export type Session = {
  /** True while a lock call of this session is waiting for a key. */
  readonly isWaiting: boolean;
  /** Begins a transaction, without sending a request. The default isolation level is "serializable". */
  begin(options?: { readonly isolation?: Isolation }): LockingTransaction;
  /**
   * Takes a session-level lock, which outlasts transactions and is held until `unlock` has been called as often as
   * `lock`. Resolves to false if the key was skipped because it is locked.
   */
  lock(key: string, mode: LockMode, waiting?: Waiting): Promise<boolean>;
  /** Undoes one `lock` call. Returns false if the session holds no session-level lock on the key in this mode. */
  unlock(key: string, mode: LockMode): boolean;
  /** Releases all session-level locks. */
  unlockAll(): void;
  /** Closes the session: rolls back its transaction, and releases all its locks. */
  close(): void;
};
