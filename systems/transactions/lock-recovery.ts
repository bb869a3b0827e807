/**
 * Commits a read-committed transaction that has lost a lock, as at a split. A new serializable transaction takes over
 * its reads, locks and writes. If none of those keys has changed, running its statements again would give the same.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { spanOf } from "../ranges/keys.ts";
import { Patience } from "./coordinator.ts";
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
  /** Of all statements, with the keys that were locked or inspected. */
  readonly reads: ReadSet;
  readonly #session: LockingSession;
  /** As first seen under each key's lock; 0 for an absent key. */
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
        // A commit is aborted if its heartbeats wait too long for the election in a new range.
        const isPassing = error instanceof TransactionRetryError && ["lock-lost", "aborted"].includes(error.reason);
        if (!isPassing || this.#session.isClosed || count === ATTEMPTS_MAX) throw asFailure(error);
      }
      locker.client.host.mark("txn.locks-recovering");
      attempt = this.#session.attempt("serializable");
    }
  }

  async #takeOver(first: LockingAttempt, next: LockingAttempt, grants: readonly Grant[]): Promise<void> {
    // A write breaks the locks that conflict with these. Taken again, they would be lost at the splits that it causes.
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
    await snapshot.adopt(this.reads.spans(), first.coordinator.self.priority, new Patience(next.coordinator));
    // The refresh alone would miss a write from a slow clock, below the start of the transaction.
    await this.#compare(next, grants.filter(isImplied), null);
    for (const { key, value } of first.writes.within(ALL_KEYS)) next.writes.set(key, value, null);
  }

  /** Locks or (null) inspects the keys without waiting, and rejects if one has changed. */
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
