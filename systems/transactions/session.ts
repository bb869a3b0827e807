/**
 * Implements a session: an owner of locks that runs one transaction at a time, and may hold session-level locks across
 * transactions.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Bytes } from "../kit/byte-string.ts";
import { ignoreExpected } from "../ranges/errors.ts";
import { decodeText, type Encoding, encodeKey } from "./encoding.ts";
import { TransactionLimitError, TransactionUsageError } from "./errors.ts";
import { type Answer, checkMode, checkWaiting, LockCall, type Wanted } from "./lock-call.ts";
import { type Client, type Grant, LOCK_HEARTBEATS_MISSED_MAX, Locker } from "./locker.ts";
import type { LockingTransaction, LockMode, Session, SessionOptions, Waiting } from "./locking.ts";
import { LockingAttempt } from "./locking-transaction.ts";
import { TRANSACTION_LIMITS } from "./protocol.ts";
import { type Isolation, isolationOf } from "./transaction.ts";

/**
 * A session-level lock. `count` is the number of unmatched `lock` calls, and `missed` the number of heartbeats since a
 * leaseholder last confirmed the lock.
 */
type SessionLock = { readonly grant: Grant; count: number; missed: number };

export class LockingSession implements Session {
  readonly locker: Locker;
  readonly encoding: Encoding;
  readonly recoversLocks: boolean;
  readonly #onLockLost: SessionOptions["onLockLost"];
  /** The session-level locks by key, with one entry per mode. */
  readonly #kept = new Map<Bytes, SessionLock[]>();
  #transaction: LockingAttempt | null = null;
  #transactions = 0;
  #call: LockCall | null = null;
  #isClosed = false;

  constructor(client: Client, id: Bytes, encoding: Encoding, { onLockLost, recoversLocks, ...others }: SessionOptions) {
    refuseUnknown(
      "A session",
      others,
      { names: "onLockLost recoversLocks" },
      (text) => new TransactionUsageError(text),
    );
    this.locker = new Locker(client, id, () => this.#confirm());
    this.encoding = encoding;
    // An embedded store needs no lock recovery, because no other node can take over its ranges.
    this.recoversLocks = recoversLocks === true && client.open === null;
    this.#onLockLost = onLockLost;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }
  get isWaiting(): boolean {
    return this.#call?.isWaiting ?? false;
  }

  begin(options: { readonly isolation?: Isolation } = {}): LockingTransaction {
    this.#requireOpen();
    if (this.#transaction?.isOver === false)
      throw new TransactionUsageError("The session's transaction has not ended.");
    return this.attempt(isolationOf(options));
  }

  /** Starts a new transaction in this session. The previous transaction must have ended. */
  attempt(isolation: Isolation): LockingAttempt {
    this.#transaction = new LockingAttempt(this, `${this.locker.id}/${(++this.#transactions).toString(36)}`, isolation);
    return this.#transaction;
  }

  async lock(text: string, mode: LockMode, waiting: Waiting = {}): Promise<boolean> {
    this.#requireOpen();
    checkMode(mode);
    checkWaiting(waiting);
    const key = encodeKey(text, this.encoding);
    const known = this.#find(key, mode);
    if (known !== undefined) {
      known.count += 1;
      return true;
    }
    const [answer] = await this.acquire({ txn: "", keys: [{ key, grant: undefined }], mode, waiting });
    this.#requireOpen();
    if (!answer) return false;
    this.#kept.set(key, [...(this.#kept.get(key) ?? []), { grant: answer.grant!, count: 1, missed: 0 }]);
    return true;
  }

  unlock(text: string, mode: LockMode): boolean {
    const key = encodeKey(text, this.encoding);
    const kept = this.#find(key, mode);
    if (kept === undefined) return false;
    if (--kept.count > 0) return true;
    const others = this.#kept.get(key)!.filter((other) => other !== kept);
    if (others.length > 0) this.#kept.set(key, others);
    else this.#kept.delete(key);
    this.locker.release([kept.grant]);
    return true;
  }

  unlockAll(): void {
    this.locker.release([...this.#kept.values()].flat().map(({ grant }) => grant));
    this.#kept.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.#call?.fail(new TransactionUsageError("The session is closed."));
    this.#transaction?.rollback();
    this.#kept.clear();
    this.locker.release([...this.locker.sessionLocks.values()]);
    // A commit in progress still needs the lock heartbeats. They stop by themselves once it has released its locks.
    if (this.#transaction?.isOver !== false) this.locker.close();
  }

  /** Starts a lock call. Throws if the session already has one in progress, or would exceed its limit of locks. */
  acquire(wanted: Wanted): Promise<readonly Answer[]> {
    const { transactionLocks, sessionLocks } = this.locker;
    this.requireNoCall();
    wanted.waiting.signal?.check();
    if (transactionLocks.size + sessionLocks.size + wanted.keys.length > TRANSACTION_LIMITS.locks)
      throw new TransactionLimitError(`A session can hold at most ${TRANSACTION_LIMITS.locks} locks.`);
    this.#call = new LockCall(this.locker, wanted);
    return this.#call.answers;
  }

  requireNoCall(): void {
    if (this.#call?.isRunning) throw new TransactionUsageError("Await the session's last call for locks.");
  }

  /** Fails the lock call in progress, if it belongs to the transaction `txn`. */
  interrupt(txn: Bytes): void {
    if (this.#call?.isRunning && this.#call.txn === txn)
      this.#call.fail(new TransactionUsageError("The transaction was rolled back."));
  }

  /**
   * Verifies the session-level locks. A lock counts as lost if its leaseholder reports that, or has not responded for
   * as long as a node keeps a lock without heartbeats.
   */
  async #confirm(): Promise<void> {
    const all = [...this.#kept.values()].flat();
    for (const kept of all) if (++kept.missed > LOCK_HEARTBEATS_MISSED_MAX) this.#lose(kept.grant, true);
    const grants = all.map(({ grant }) => grant);
    const verified = await this.locker.verify("", grants, null).catch(ignoreExpected);
    if (verified === undefined) return;
    for (const kept of all) kept.missed = 0;
    for (const grant of verified.lost) this.#lose(grant, false);
  }

  #lose({ key, number }: Grant, isUnconfirmed: boolean): void {
    if (!this.locker.holds(number)) return;
    this.locker.observe(() => ({ kind: "lost", key, isUnconfirmed }));
    this.locker.release(this.#kept.get(key)!.map(({ grant }) => grant));
    this.#kept.delete(key);
    this.#onLockLost?.(decodeText(key, this.encoding));
  }

  #find(key: Bytes, mode: LockMode): SessionLock | undefined {
    return this.#kept.get(key)?.find(({ grant }) => grant.mode === mode);
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new TransactionUsageError("The session is closed.");
  }
}
