/** Sessions and locking transactions, as the application sees them. See docs/locks.md. */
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
  readonly signal?: Cancellation;
  /** After waiting this long for one key, the call rejects with LockError. Default: no limit. */
  readonly timeoutUs?: number;
  /** How long it waits for one key before it looks for a deadlock. Default: 1 s. */
  readonly deadlockUs?: number;
  /** Marks the lock as a writer's, for which `inspect` waits. */
  readonly isWrite?: boolean;
  /** The lock is granted whenever no holder conflicts, ahead of earlier waiters. */
  readonly isOvertaking?: boolean;
};

export type Locked = {
  /** The transaction's own latest write, or else the newest committed value. */
  readonly value: string | null;
  /** Another transaction has written the key after the latest statement's snapshot. False before the first statement. */
  readonly isChanged: boolean;
  /** The transaction has written the key since its latest statement began. */
  readonly isWrittenByStatement: boolean;
  /** Undoes this call's grant. */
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
export type Savepoint = { readonly sequence: number };

export type LockingTransaction = {
  readonly isolation: Isolation;
  /**
   * Locks keys until the transaction ends. They need not exist. The results are in the order of `keys`, and null for a
   * skipped one. LockError and cancellation fail only the call, which may have locked some of its keys.
   */
  lock(keys: readonly string[], mode: LockMode, waiting?: Waiting): Promise<(Locked | null)[]>;
  /** Under read committed each statement takes a snapshot. At the other levels the first takes the transaction's. */
  statement(): Reader;
  /** A new snapshot at every level, with all own writes. It does not count as read. */
  latest(): Reader;
  /** Waits while another session holds a writer's lock. It takes no lock. */
  inspect(keys: readonly string[], waiting?: Waiting): Promise<Locked[]>;
  /** Whether a serializable transaction has read the key. */
  hasRead(key: string): boolean;
  /** Writes stay in the client until the commit. They take no lock. */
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
};

/** One locker: its locks never conflict with each other. It runs one transaction, and one call of `lock`, at a time. */
export type Session = {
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
