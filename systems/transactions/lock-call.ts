/**
 * One call that acquires locks. It locks its keys in ascending order and waits for one key at a time. If it fails, it
 * releases all locks that it acquired.
 */
import { unknownOptionText } from "../../sim/unknown-options.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { WaitDeadline } from "./coordinator.ts";
import { asFailure, LockError, TransactionLimitError, TransactionRetryError, TransactionUsageError } from "./errors.ts";
import { type Granted, LOCK_KEYS_MAX, RANKS } from "./lock-messages.ts";
import { LockWait } from "./lock-wait.ts";
import type { Grant, Locker } from "./locker.ts";
import type { LockMode, Waiting } from "./locking.ts";
import type { Blocker, RequestOf, Response } from "./protocol.ts";
import { groupBlockers, push } from "./recovery.ts";
import { expected, send } from "./scatter.ts";

export type Wanted = {
  /** The id of the transaction that owns the locks, or "" for session-level locks. */
  readonly txn: Bytes;
  /** The keys to lock, in ascending order. A key with a `grant` is already locked, and only its value is read. */
  readonly keys: readonly { readonly key: Bytes; readonly grant: Grant | undefined }[];
  /** The lock mode. Null takes no lock, and only waits until no other session holds the key with `isWrite`. */
  readonly mode: LockMode | null;
  readonly waiting: Waiting;
};

/** The result of a lock call for one key: its value and its lock. Null if the key was skipped because it is locked. */
export type Answer = (Granted & { readonly grant: Grant | undefined }) | null;

const WAITING_OPTIONS = ["wait", "signal", "timeoutUs", "deadlockUs", "isWrite", "isOvertaking"];
const WAITS = [undefined, "wait", "nowait", "skip"];

/** Throws TransactionUsageError unless `mode` is a valid lock mode. */
export function checkMode(mode: LockMode): void {
  if (!Object.hasOwn(RANKS, mode))
    throw new TransactionUsageError(`The modes of a lock are ${Object.keys(RANKS).join(", ")}.`);
}

/** Throws TransactionUsageError if the options of a lock call are invalid. */
export function checkWaiting(waiting: Waiting): void {
  for (const name in waiting)
    if (!WAITING_OPTIONS.includes(name))
      throw new TransactionUsageError(unknownOptionText("A lock", name, WAITING_OPTIONS));
  if (!WAITS.includes(waiting.wait)) throw new TransactionUsageError('wait must be "wait", "nowait" or "skip".');
  const { timeoutUs = 1, deadlockUs = 1 } = waiting;
  if (!(timeoutUs > 0 && deadlockUs > 0)) throw new TransactionUsageError("timeoutUs and deadlockUs must be positive.");
}

export class LockCall {
  /** The call's result for each key, in the order of the keys. */
  readonly answers: Promise<readonly Answer[]>;
  readonly txn: Bytes;
  readonly #locker: Locker;
  readonly #wanted: Wanted;
  /** The lock number assigned to the call's first key. The other keys have the following numbers. */
  readonly #first: number;
  readonly #answers: Answer[] = [];
  #wait: LockWait | null = null;
  /**
   * Set while write intents block the next key: the time at which they were first encountered, and the deadline for
   * waiting.
   */
  #delay: { readonly cutoff: Timestamp; readonly deadline: WaitDeadline } | null = null;
  #stopListening: (() => void) | undefined;
  #reject: ((error: unknown) => void) | null = null;

  constructor(locker: Locker, wanted: Wanted) {
    const { signal } = wanted.waiting;
    this.txn = wanted.txn;
    this.#locker = locker;
    this.#wanted = wanted;
    this.#first = locker.next;
    locker.next += wanted.keys.length;
    this.#stopListening = signal?.onCancel(() => this.fail(signal.reason));
    this.answers = new Promise((resolve, reject) => {
      this.#reject = reject;
      this.#run(resolve).catch((error) => this.fail(asFailure(error)));
    });
  }

  get isRunning(): boolean {
    return this.#reject !== null;
  }

  get isWaiting(): boolean {
    return this.#wait !== null;
  }

  /** Rejects the call immediately, even while a request is in flight, and releases the locks that it has requested. */
  fail(error: unknown): void {
    if (this.#reject === null) return;
    this.#reject(error);
    const isNew = ({ number }: { readonly number: number }): boolean => number >= this.#first;
    const granted = this.#answers.flatMap((answer) => answer?.grant ?? []);
    const asked = this.#nextKeys().map((item) => ({ ...item, node: null }));
    this.#end();
    this.#locker.release([...granted, ...asked].filter(isNew));
  }

  #end(): void {
    this.#reject = null;
    this.#stopListening?.();
    this.#stopWaiting();
    this.#locker.answered = this.#first + this.#wanted.keys.length - 1;
  }

  #stopWaiting(): void {
    this.#wait?.end();
    this.#wait = null;
  }

  async #run(resolve: (answers: readonly Answer[]) => void): Promise<void> {
    const { txn, mode, waiting } = this.#wanted;
    const { client } = this.#locker;
    const mayWait = (waiting.wait ?? "wait") === "wait";
    while (this.isRunning && this.#answers.length < this.#wanted.keys.length) {
      const keys = this.#nextKeys();
      const response = await send(client.router, keys[0]!.key, {
        kind: "lock",
        locker: this.#locker.state(),
        txn,
        keys,
        mode,
        isWrite: waiting.isWrite === true,
        isOvertaking: waiting.isOvertaking === true || this.#wait?.mayOvertake === true,
        waitUs: mayWait ? (this.#wait?.nextUs() ?? 0) : null,
        cutoff: this.#delay?.cutoff ?? null,
      });
      if (!this.isRunning) return;
      if (response.kind === "refused") throw refusalOf(response.reason);
      if (response.kind === "blocked") await this.#clearBlockers(response.blockers);
      else if (response.kind !== "waiting") this.#accept(expected(response, "granted"));
      else if (this.#wait === null) this.#wait = new LockWait(this.#locker, keys[0]!, mode, waiting);
      else await this.#wait.continueWaiting(response);
    }
    if (!this.isRunning) return;
    this.#end();
    resolve(this.#answers);
  }

  #nextKeys(): RequestOf<"lock">["keys"] {
    const done = this.#answers.length;
    const keys = this.#wanted.keys.slice(done, done + LOCK_KEYS_MAX);
    return keys.map(({ key, grant }, i) => ({ key, number: grant?.number ?? this.#first + done + i }));
  }

  #accept({ node, grants }: Extract<Response, { kind: "granted" }>): void {
    const locker = this.#locker;
    const { txn, keys, mode, waiting } = this.#wanted;
    if (waiting.wait === "nowait" && grants.includes(null)) throw new LockError("nowait");
    this.#stopWaiting();
    this.#delay = null;
    for (const granted of grants) {
      const number = this.#first + this.#answers.length;
      const { key, grant: known } = keys[this.#answers.length]!;
      locker.answered = number;
      if (granted === null) {
        this.#answers.push(null);
        continue;
      }
      const { since, value, version } = granted;
      const isWrite = waiting.isWrite === true;
      const grant = known ?? (mode === null ? undefined : { key, number, node, since, txn, mode, isWrite });
      if (grant !== undefined && known === undefined) {
        locker.add(grant);
        locker.observe(() => ({ kind: "granted", ...grant, value }));
      }
      this.#answers.push({ since, value, version, grant });
    }
  }

  /**
   * Waits for the transactions whose intents block a lock, and resolves those intents. This cannot deadlock, because a
   * transaction with intents is committing and waits for no lock.
   */
  async #clearBlockers(blockers: readonly Blocker[]): Promise<void> {
    const { client } = this.#locker;
    const { router } = client;
    const { deadline } = (this.#delay ??= { cutoff: router.clock.now(), deadline: new WaitDeadline(client) });
    client.host.mark("txn.lock-meets-intent");
    const pending = await Promise.all(groupBlockers(blockers).map((blocking) => push(router, blocking, null, null)));
    if (pending.some((lowest) => lowest !== null)) await deadline.pause();
    deadline.check();
  }
}

function refusalOf(reason: Extract<Response, { kind: "refused" }>["reason"]): Error {
  if (reason !== "overloaded") return new TransactionRetryError(reason);
  return new TransactionLimitError("A node holds as many locks or sessions as it can.");
}
