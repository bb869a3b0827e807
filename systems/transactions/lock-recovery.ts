/**
 * Commits a read-committed transaction that has lost a lock, for example in a split. A new serializable transaction
 * takes over its reads, locks and writes. If none of those keys has changed, rerunning its statements would give the
 * same results, so the commit is valid.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { spanOf } from "../ranges/keys.ts";
import { WaitDeadline } from "./coordinator.ts";
import { asFailure, LockError, TransactionRetryError } from "./errors.ts";
import { type Granted, LOCK_KEYS_MAX, RANKS } from "./lock-messages.ts";
import type { Grant } from "./locker.ts";
import type { LockMode } from "./locking.ts";
import type { LockingAttempt } from "./locking-transaction.ts";
import { ReadSet } from "./read-set.ts";
import { batchesOf } from "./scatter.ts";
import type { LockingSession } from "./session.ts";
import type { Statement } from "./statement.ts";
import { ALL_KEYS } from "./write-buffer.ts";

const ATTEMPTS_MAX = 10;

export class LockRecovery {
  /** The keys that all the transaction's statements have read, including the keys that were locked or inspected. */
  readonly reads: ReadSet;
  readonly #session: LockingSession;
  /** The version of each locked key when it was first locked, or 0 if the key was absent. */
  readonly #versions = new Map<Bytes, Timestamp>();

  constructor(session: LockingSession) {
    this.#session = session;
    this.reads = new ReadSet(session.locker.client.limits.readBytesMax);
  }

  note(key: Bytes, granted: Granted, isLocked: boolean): void {
    this.reads.add(spanOf(key));
    if (isLocked && !this.#versions.has(key)) this.#versions.set(key, versionOf(granted));
  }

  async commit(first: LockingAttempt): Promise<Timestamp> {
    const { locker } = this.#session;
    const grants = [...locker.transactionLocks.values()];
    const sessionLocks = [...locker.sessionLocks.values()];
    for (let count = 1, attempt = first; ; count++) {
      try {
        if (attempt !== first) await this.#takeOver(first, attempt, grants);
        return await attempt.commitOnce(sessionLocks);
      } catch (error) {
        if (attempt !== first) attempt.rollback();
        if (error instanceof LockError) throw new TransactionRetryError("lock-lost");
        // Retry after "aborted" too: a commit is aborted if its heartbeats are delayed by the election in a new range.
        const isPassing = error instanceof TransactionRetryError && ["lock-lost", "aborted"].includes(error.reason);
        if (!isPassing || this.#session.isClosed || count === ATTEMPTS_MAX) throw asFailure(error);
      }
      locker.client.host.mark("txn.locks-recovering");
      attempt = this.#session.attempt("serializable");
    }
  }

  async #takeOver(first: LockingAttempt, next: LockingAttempt, grants: readonly Grant[]): Promise<void> {
    // Do not relock a key whose write implies the lock, since that write breaks any conflicting lock. A retaken lock
    // would be lost again in the splits that the write causes.
    const isImplied = ({ key, mode }: Grant): boolean => {
      const write = first.writes.get(key);
      return write !== undefined && (mode !== "update" || write.value === null || this.#versions.get(key) === 0);
    };
    for (const mode of Object.keys(RANKS) as LockMode[])
      await this.#compare(
        next,
        grants.filter((grant) => grant.mode === mode && !isImplied(grant)),
        mode,
      );
    const { snapshot } = next.statement() as Statement;
    await snapshot.adopt(this.reads.spans(), first.coordinator.self.priority, new WaitDeadline(next.coordinator));
    // Also compare the versions of the written keys. The refresh alone would miss a write from a slow clock, whose
    // timestamp is below the transaction's start.
    await this.#compare(next, grants.filter(isImplied), null);
    for (const { key, value } of first.writes.within(ALL_KEYS)) next.writes.set(key, value, null);
  }

  /**
   * Locks the keys without waiting, or only inspects them if `mode` is null. Rejects if any has changed since it was
   * first locked.
   */
  async #compare(next: LockingAttempt, grants: readonly Grant[], mode: LockMode | null): Promise<void> {
    const txn = next.coordinator.self.id;
    for (const batch of batchesOf([...new Set(grants.map(({ key }) => key))].sort(), () => 1, LOCK_KEYS_MAX)) {
      const keys = batch.map((key) => ({ key, grant: undefined }));
      const answers = await this.#session.acquire({ txn, keys, mode, waiting: { wait: "nowait" } });
      if (answers.some((answer, at) => versionOf(answer!) !== this.#versions.get(batch[at]!)))
        throw new TransactionRetryError("conflict");
    }
  }
}

function versionOf({ value, version }: Granted): Timestamp {
  return value === null ? 0 : version;
}
