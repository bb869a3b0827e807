/** Sessions and locking transactions, as the application sees them. See docs/systems/locks.md. */
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { Cancellation } from "./cancellation.ts";
import type { ScanOptions } from "./encoding.ts";
import type { Isolation } from "./transaction.ts";

/** From the weakest to the strongest. They conflict as Postgres's row locks do. */
export type LockMode = "key-share" | "share" | "no-key-update" | "update";

export type Waiting = {
  /** For a key that another session has locked: wait, reject with LockError, or leave it out. Default: "wait". */
  readonly wait?: "wait" | "nowait" | "skip";
  /** Ends the wait. The call rejects with the signal's reason. */
  readonly signal?: Cancellation | undefined;
  /** After waiting this long for one key, the call rejects with LockError. Default: no limit. */
  readonly timeoutUs?: number | undefined;
  /** How long it waits for one key before it looks for a deadlock. Default: 1 s. */
  readonly deadlockUs?: number | undefined;
  /** Marks the lock as a writer's, for which `inspect` waits. */
  readonly isWrite?: boolean;
  /** It waits only for holders, not behind other waiters. */
  readonly isOvertaking?: boolean;
};

export type Locked = {
  /** The transaction's own latest write, or else the newest committed value. */
  readonly value: string | null;
  /** Another transaction has written the key after the latest statement's snapshot. False before the first statement. */
  readonly isChanged: boolean;
  /** The transaction has written the key since its latest statement began. */
  readonly isWrittenByStatement: boolean;
  /** Undoes this call's lock on the key. Locks of other calls stay. */
  release(): void;
};

export type KeyValue = { readonly key: string; readonly value: string };

/**
 * Reads one snapshot, and the writes that its transaction made before the statement began. It stays valid during later
 * statements. After a TransactionRetryError a read-committed transaction may go on with a new statement; any other has ended.
 */
export type Reader = {
  get(key: string): Promise<string | null>;
  getMany(keys: readonly string[]): Promise<(string | null)[]>;
  /** Batches that are not empty, each read when it is asked for. The first has about `firstPageSize` entries, and later ones grow. */
  pages(options?: ScanOptions & { readonly firstPageSize?: number }): AsyncGenerator<KeyValue[], void>;
};

/** Valid until the transaction ends or is rolled back to an earlier one. */
export type Savepoint = { readonly txn: string; readonly epoch: number; readonly lock: number };

export type LockingTransaction = {
  readonly isolation: Isolation;
  /**
   * Locks keys until the transaction ends. They need not exist. The results are in the order of `keys`, and null for a
   * skipped one. A call that fails has locked nothing, and the transaction goes on.
   */
  lock(keys: readonly string[], mode: LockMode, waiting?: Waiting): Promise<(Locked | null)[]>;
  /** As `lock`, but it takes no lock, and waits only while another session holds a key with `isWrite`. */
  inspect(keys: readonly string[], waiting?: Waiting): Promise<Locked[]>;
  /**
   * Under read committed each statement takes a snapshot. At the other levels the first takes the transaction's. A read
   * that `signal` cancels rejects with its reason, and the transaction goes on.
   */
  statement(signal?: Cancellation): Reader;
  /** A new snapshot at every level, under all its writes so far. It is no statement, and its reads are not refreshed. */
  latest(signal?: Cancellation): Reader;
  /** Whether it is serializable, and its statements may have read the key. */
  hasRead(key: string): boolean;
  /** Writes stay in the client until the commit. They take no lock, and replace whatever was committed in between. */
  put(key: string, value: string): void;
  delete(key: string): void;
  savepoint(): Savepoint;
  /** Undoes the later writes, and releases the later locks. */
  rollbackTo(savepoint: Savepoint): void;
  /** Resolves with the commit's timestamp. Rejects with TransactionRetryError or AmbiguousCommitError. Releases the locks. */
  commit(): Promise<Timestamp>;
  /** Releases the locks. It does nothing once `commit` has been called or the transaction has ended. */
  rollback(): void;
};

export type SessionOptions = {
  /** Called when a lock that `session.lock` took turns out to be lost. The session no longer holds it in any mode. */
  readonly onLockLost?: (key: string) => void;
  /** A read-committed transaction that has lost a lock still commits if nothing that it read or locked has changed. */
  readonly recoversLocks?: boolean;
};

/** One locker: its locks never conflict with each other. It runs one transaction, and one call for locks, at a time. */
export type Session = {
  /** Whether a call is in the queue of a key. */
  readonly isWaiting: boolean;
  /** Sends nothing. The default level is "serializable". */
  begin(options?: { readonly isolation?: Isolation }): LockingTransaction;
  /** Locks a key beyond the end of transactions, until as many calls of `unlock`. False if it was skipped. */
  lock(key: string, mode: LockMode, waiting?: Waiting): Promise<boolean>;
  /** False if `lock` has not taken the key in this mode. */
  unlock(key: string, mode: LockMode): boolean;
  /** Undoes all calls of `lock`. */
  unlockAll(): void;
  /** Rolls back its transaction, and releases all locks. */
  close(): void;
};
