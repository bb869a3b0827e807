/** A transaction in a session. Its writes are protected by its locks, not by a conflict check against its snapshot. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains } from "../ranges/keys.ts";
import type { Cancellation } from "./cancellation.ts";
import { Commit, type Committing } from "./commit.ts";
import { CommitLocks } from "./commit-locks.ts";
import { type Coordinator, noteOutcome, observeStep, WaitDeadline } from "./coordinator.ts";
import { decodeText, type Encoding, encodeKey, encodeValue } from "./encoding.ts";
import { AmbiguousCommitError, asFailure, TransactionRetryError, TransactionUsageError } from "./errors.ts";
import { HeldKeys } from "./held-keys.ts";
import { type Answer, checkMode, checkWaiting, type Wanted } from "./lock-call.ts";
import { LockRecovery } from "./lock-recovery.ts";
import type { Grant } from "./locker.ts";
import type { Locked, LockingTransaction, LockMode, Reader, Savepoint, Waiting } from "./locking.ts";
import type { LockingSession } from "./session.ts";
import { Snapshot } from "./snapshot.ts";
import { type Reads, Statement } from "./statement.ts";
import type { Isolation } from "./transaction.ts";
import { ALL_KEYS, WriteBuffer } from "./write-buffer.ts";

export class LockingAttempt implements LockingTransaction, Reads {
  readonly isolation: Isolation;
  readonly coordinator: Coordinator;
  readonly encoding: Encoding;
  readonly writes: WriteBuffer = new WriteBuffer();
  /**
   * True once the transaction has committed, failed or been rolled back. It is still false while a commit is in
   * progress.
   */
  isOver = false;
  readonly #session: LockingSession;
  readonly #held: HeldKeys;
  readonly #recovery: LockRecovery | null;
  #statement: Statement | null = null;
  /**
   * The coordinator for reads through `latest`. It has a separate id, so that those reads are not part of the
   * transaction's snapshot.
   */
  #aside: Coordinator | null = null;
  /**
   * The highest version that lock calls have returned. Such values come from outside the snapshot, so the commit
   * timestamp must not be lower.
   */
  #seen: Timestamp = 0;
  #latest: Snapshot | null = null;
  #isOpen = true;
  /** The error of the failed read that ended the transaction, or null. Later calls rethrow it. */
  #failure: unknown = null;

  constructor(session: LockingSession, id: Bytes, isolation: Isolation) {
    const { host, router, limits, open } = session.locker.client;
    const priority = router.clock.now();
    this.isolation = isolation;
    this.coordinator = { host, router, limits, open, self: { id, priority } };
    open?.add(this.coordinator.self);
    this.encoding = session.encoding;
    this.#session = session;
    this.#held = new HeldKeys(session.locker);
    this.#recovery = session.recoversLocks && isolation === "read-committed" ? new LockRecovery(session) : null;
    observeStep(this.coordinator, { kind: "begin", isolation, priority, isLocking: true });
  }

  async lock(keys: readonly string[], mode: LockMode, waiting: Waiting = {}): Promise<(Locked | null)[]> {
    checkMode(mode);
    return await this.#lock(keys, mode, waiting);
  }

  async inspect(keys: readonly string[], waiting: Waiting = {}): Promise<Locked[]> {
    if (waiting.wait === "skip" || waiting.isWrite) throw new TransactionUsageError("inspect neither skips nor locks.");
    return (await this.#lock(keys, null, waiting)) as Locked[];
  }

  statement(signal?: Cancellation): Reader {
    this.requireOpen();
    const kept = this.isolation === "read-committed" ? undefined : this.#statement?.snapshot;
    this.#statement = new Statement(this, kept ?? new Snapshot(this.coordinator, this.#recovery?.reads), signal);
    return this.#statement;
  }

  latest(signal?: Cancellation): Reader {
    this.requireOpen();
    if (this.#aside === null) {
      const { id, priority } = this.coordinator.self;
      this.#aside = { ...this.coordinator, self: { id: `${id}+`, priority } };
      observeStep(this.#aside, { kind: "begin", isolation: "read-committed", priority, isLocking: true });
    }
    this.#latest = new Snapshot(this.#aside, this.#recovery?.reads);
    return new Statement(this, this.#latest, signal);
  }

  hasRead(text: string): boolean {
    const key = encodeKey(text, this.encoding);
    const spans = this.isolation === "serializable" ? this.#statement?.snapshot.spans() : undefined;
    return spans?.some((span) => contains(span, key)) ?? false;
  }

  put(key: string, value: string): void {
    this.requireOpen();
    this.writes.set(encodeKey(key, this.encoding), encodeValue(value, this.encoding), null);
  }

  delete(key: string): void {
    this.requireOpen();
    this.writes.set(encodeKey(key, this.encoding), null, null);
  }

  savepoint(): Savepoint {
    this.requireOpen();
    return { txn: this.coordinator.self.id, epoch: this.writes.mark(), lock: this.#session.locker.next };
  }

  rollbackTo({ txn, epoch, lock }: Savepoint): void {
    this.requireOpen();
    if (txn !== this.coordinator.self.id) throw new TransactionUsageError("The savepoint is another transaction's.");
    this.#session.interrupt(txn);
    this.writes.rollBack(epoch);
    this.#held.releaseFrom(lock);
  }

  commit(): Promise<Timestamp> {
    return this.#recovery?.commit(this) ?? this.commitOnce(this.#session.locker.sessionLocks.values());
  }

  async commitOnce(sessionLocks: Iterable<Grant>): Promise<Timestamp> {
    this.requireOpen();
    this.#session.requireNoCall();
    const { snapshot } = this.#statement ?? (this.statement() as Statement);
    this.#isOpen = false;
    const { locker } = this.#session;
    const first = locker.transactionLocks.keys().next().value ?? locker.next;
    const isWritten = new Uint8Array(locker.next - first);
    const writes = this.writes.within(ALL_KEYS).map(({ key, value }) => {
      const grant = this.#held.covering(key, "no-key-update", false);
      if (grant !== undefined) isWritten[grant.number - first] = 1;
      return { key, value, since: grant?.since ?? null };
    });
    const unwritten = [...locker.transactionLocks.values()].filter(({ number }) => !isWritten[number - first]);
    // If there are writes, also verify the session-level locks, since the writes may rely on them.
    const grants = writes.length === 0 ? unwritten : [...unwritten, ...sessionLocks];
    const locks = new CommitLocks(locker, this.coordinator.self.id, grants);
    try {
      observeStep(this.coordinator, { kind: "commit", writes });
      if (writes.length === 0) await locks.forReads(this.isolation === "read-committed" ? null : snapshot.timestamp);
      const timestamp = writes.length === 0 ? snapshot.timestamp : await this.#commitWrites(writes, snapshot, locks);
      this.coordinator.router.clock.update(timestamp);
      this.#end("committed", timestamp, locks.isReleased);
      return timestamp;
    } catch (error) {
      this.#noteLoss(error);
      this.#end(error instanceof AmbiguousCommitError ? "ambiguous" : "aborted", 0, false);
      throw asFailure(error);
    }
  }

  rollback(): void {
    if (!this.#isOpen) return;
    this.#session.interrupt(this.coordinator.self.id);
    this.#end("aborted", 0, false);
  }

  requireOpen(): void {
    if (!this.#isOpen) throw this.#failure ?? new TransactionUsageError("The transaction has ended.");
  }

  fail(error: unknown): unknown {
    if (this.isolation === "read-committed" || !this.#isOpen) return asFailure(error);
    this.#failure = asFailure(error);
    this.rollback();
    return this.#failure;
  }

  /**
   * Commits the writes. A serializable transaction uses the lowest safe timestamp, since its reads must still be valid
   * there. That timestamp must be above every existing snapshot, which means the current time unless this is the
   * store's only client.
   */
  async #commitWrites(writes: Committing["writes"], snapshot: Snapshot, locks: CommitLocks): Promise<Timestamp> {
    const { coordinator } = this;
    if (this.isolation !== "serializable" || snapshot.spans().length === 0) {
      const timestamp = coordinator.router.clock.now();
      return new Commit(coordinator, { writes, timestamp, snapshot: null, locks }).run();
    }
    const floor = coordinator.open?.commitFloor(coordinator.self) ?? coordinator.router.clock.now();
    const lowest = Math.max(floor, this.#seen, this.#latest?.timestamp ?? 0);
    if (lowest > snapshot.timestamp) await snapshot.advance(lowest, new WaitDeadline(coordinator));
    return new Commit(coordinator, { writes, timestamp: snapshot.timestamp, snapshot, locks }).run();
  }

  #end(outcome: "committed" | "aborted" | "ambiguous", timestamp: Timestamp, isReleased: boolean): void {
    this.#isOpen = false;
    this.isOver = true;
    noteOutcome(this.coordinator, outcome, timestamp);
    this.#session.locker.endTransaction(isReleased);
  }

  async #lock(texts: readonly string[], mode: LockMode | null, waiting: Waiting): Promise<(Locked | null)[]> {
    this.requireOpen();
    checkWaiting(waiting);
    const all = texts.map((text) => encodeKey(text, this.encoding));
    const sorted = all.every((key, at) => at === 0 || all[at - 1]! < key) ? all : [...new Set(all)].sort();
    const results: (Locked | null)[] = [];
    const keys: { readonly key: Bytes; readonly grant: Grant | undefined; readonly at: number }[] = [];
    for (const key of sorted) {
      const grant = this.#held.covering(key, mode ?? "no-key-update", mode !== null && waiting.isWrite === true);
      // A key that this transaction has already locked and written needs no request: its value is that write.
      const isKnown = grant !== undefined && this.writes.get(key) !== undefined;
      const shared = mode === null ? undefined : grant;
      if (!isKnown) keys.push({ key, grant: shared, at: results.length });
      results.push(isKnown ? this.#locked(key, null, shared) : null);
    }
    if (keys.length > 0) {
      try {
        const answers = await this.#acquire({ txn: this.coordinator.self.id, keys, mode, waiting });
        this.requireOpen();
        answers.forEach((answer, i) => {
          results[keys[i]!.at] = answer && this.#locked(keys[i]!.key, answer, answer.grant);
        });
      } catch (error) {
        this.#noteLoss(error);
        throw error;
      }
    }
    if (sorted === all) return results;
    const byKey = new Map(sorted.map((key, at) => [key, results[at]!]));
    return all.map((key) => byKey.get(key)!);
  }

  /**
   * Acquires locks. With `recoversLocks`, if a lock held earlier turns out to be lost, the keys are locked again, and
   * the commit detects the loss.
   */
  #acquire(wanted: Wanted): Promise<readonly Answer[]> {
    const answers = this.#session.acquire(wanted);
    if (this.#recovery === null) return answers;
    return answers.catch((error: unknown) => {
      if (!(error instanceof TransactionRetryError && error.reason === "lock-lost" && this.#isOpen)) throw error;
      return this.#session.acquire({ ...wanted, keys: wanted.keys.map(({ key }) => ({ key, grant: undefined })) });
    });
  }

  #locked(key: Bytes, answer: Answer, grant: Grant | undefined): Locked {
    const statement = this.#statement;
    const own = this.writes.get(key);
    const { value } = own ?? answer!;
    const version = answer?.version ?? 0;
    this.#seen = Math.max(this.#seen, version);
    if (answer !== null) this.#recovery?.note(key, answer, grant !== undefined);
    return {
      value: value === null ? null : decodeText(value, this.encoding),
      isChanged: own === undefined && statement !== null && version > statement.snapshot.timestamp,
      isWrittenByStatement: own !== undefined && own.epoch >= (statement?.epoch ?? 0),
      release: this.#held.use(grant),
    };
  }

  #noteLoss(error: unknown): void {
    if (error instanceof TransactionRetryError && error.reason === "lock-lost")
      this.#session.locker.observe(() => ({ kind: "lost", key: null, isUnconfirmed: false }));
  }
}
