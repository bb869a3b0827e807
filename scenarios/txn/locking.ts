/**
 * Runs a workload's transactions in a locking session, as a SQL front end would. A transaction locks the keys that it
 * writes and, except under read committed, fails if a key changed after its snapshot. Between steps it takes unneeded
 * locks, to exercise every lock mode and wait option.
 */
import type { WantedLock } from "../../checkers/transactions/record.ts";
import type { Host } from "../../sim/host.ts";
import { Cancellation, LockError, TransactionRetryError } from "../../systems/transactions/index.ts";
import type { Isolation, KeyValue, Locked, LockingTransaction, LockMode } from "../../systems/transactions/index.ts";
import type { Operations, ScanOptions, Session, Waiting } from "../../systems/transactions/index.ts";
import { keysOf, type TxnContext } from "./settings.ts";

const MODES: readonly LockMode[] = ["key-share", "key-share", "share", "share", "no-key-update", "update"];
const DETOURS = ["keep", "keep", "savepoint", "savepoint", "release", "inspect"] as const;
const ENDINGS = ["wait", "wait", "wait", "nowait", "skip", "timeout", "cancel"] as const;
const GIVE_UP_US_MAX = 60_000;
const CANCELLED = "cancelled";

/**
 * Runs `body` in a locking transaction and commits it, without retries. Some transactions first take a session-level
 * lock.
 */
export async function runLocking<T>(
  host: Host,
  context: TxnContext,
  session: Session,
  isolation: Isolation,
  body: (txn: Operations) => Promise<T>,
): Promise<T> {
  const txn = session.begin({ isolation });
  const operations = new LockingOperations(host, context, txn);
  try {
    if (host.random.chance(context.settings.detoursPerMille * 400)) await operations.lockInSession(session);
    const result = await body(operations);
    await operations.flush();
    host.observe("txn.wanted", () => operations.wanted);
    await txn.commit();
    return result;
  } finally {
    txn.rollback();
    session.unlockAll();
  }
}

class LockingOperations implements Operations {
  readonly isolation: Isolation;
  /** The locks that this transaction relies on at commit. They are published for the lock monitor. */
  readonly wanted: WantedLock[] = [];
  readonly #host: Host;
  readonly #settings: TxnContext["settings"];
  /** The keys that may be locked at random: the workload's keys, and two neighbouring keys that have no row. */
  readonly #keys: readonly string[];
  readonly #txn: LockingTransaction;
  /**
   * Writes whose keys are not locked yet. `put` and `delete` are synchronous, so their locks are taken before the next
   * step.
   */
  readonly #unlocked = new Map<string, string | null>();
  /** The latest queued step. Steps are chained, because a session runs one at a time. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(host: Host, context: TxnContext, txn: LockingTransaction) {
    const keys = keysOf(context);
    this.isolation = txn.isolation;
    this.#host = host;
    this.#settings = context.settings;
    this.#keys = [...keys, `${keys[0]}!`, `${keys.at(-1)}!`];
    this.#txn = txn;
  }

  get(key: string): Promise<string | null> {
    return this.#step(async () => {
      if (this.#host.random.chance(200_000)) return (await this.#lock(key, "share")).value;
      return this.#txn.statement().get(key);
    });
  }

  scan(options: ScanOptions = {}): Promise<KeyValue[]> {
    return this.#step(async () => {
      const entries: KeyValue[] = [];
      const firstPageSize = this.#host.random.pick([1, 100]);
      for await (const page of this.#txn.statement().pages({ ...options, firstPageSize })) entries.push(...page);
      return entries;
    });
  }

  put(key: string, value: string): void {
    this.#unlocked.set(key, value);
  }

  delete(key: string): void {
    this.#unlocked.set(key, null);
  }

  update(key: string, change: (value: string | null) => string | null): Promise<string | null> {
    return this.#step(() => this.#write(key, change));
  }

  flush(): Promise<void> {
    return this.#step(async () => {});
  }

  async lockInSession(session: Session): Promise<void> {
    const { random } = this.#host;
    await this.#trying(async (waiting) => {
      const key = random.pick(this.#keys);
      const mode = random.pick(MODES);
      if (await session.lock(key, mode, waiting)) this.wanted.push({ key, mode, isOfSession: true });
    });
  }

  #step<T>(work: () => Promise<T>): Promise<T> {
    const step = this.#last.then(async () => {
      for (const [key, value] of this.#unlocked) await this.#write(key, () => value);
      this.#unlocked.clear();
      if (this.#host.random.chance(this.#settings.detoursPerMille * 1_000)) await this.#detour();
      return work();
    });
    this.#last = step;
    return step;
  }

  async #write(key: string, change: (value: string | null) => string | null): Promise<string | null> {
    const mode = this.#host.random.pick(["no-key-update", "update"] as const);
    const value = change((await this.#lock(key, mode)).value);
    if (value === null && mode !== "update") await this.#lock(key, "update");
    if (value === null) this.#txn.delete(key);
    else this.#txn.put(key, value);
    return value;
  }

  async #lock(key: string, mode: LockMode): Promise<Locked> {
    this.#txn.statement();
    const [locked] = await this.#txn.lock([key], mode, { ...this.#waiting(), isWrite: mode !== "share" });
    this.wanted.push({ key, mode, isOfSession: false });
    if (locked!.isChanged && this.isolation !== "read-committed") throw new TransactionRetryError("conflict");
    return locked!;
  }

  /**
   * Takes, inspects or releases unneeded locks at random, with no effect on the data that the workload's checks see.
   */
  async #detour(): Promise<void> {
    const txn = this.#txn;
    const { random } = this.#host;
    const keys = Array.from({ length: random.between(1, 3) }, () => random.pick(this.#keys));
    const detour = random.pick(DETOURS);
    if (detour === "inspect") {
      await this.#trying((waiting) => txn.inspect(keys, waiting.wait === "skip" ? {} : waiting));
      await txn.latest().getMany(keys);
      return;
    }
    const savepoint = txn.savepoint();
    const mode = random.pick(MODES);
    const all = (await this.#trying((waiting) => txn.lock(keys, mode, waiting))) ?? [];
    this.#host.sometimes(all.includes(null), "locks: a locked key is skipped");
    if (detour === "keep")
      for (const [i, key] of keys.entries()) if (all[i]) this.wanted.push({ key, mode, isOfSession: false });
    if (detour === "release") for (const locked of all) locked?.release();
    if (detour !== "savepoint") return;
    for (const key of keys) txn.put(key, "rolled back");
    await this.#host.timers.sleep(random.between(0, this.#settings.pauseUsMax));
    txn.rollbackTo(savepoint);
  }

  /**
   * Runs a lock call with a random wait policy, timeout or cancellation. Returns null if the call fails in a way that
   * leaves the transaction usable.
   */
  async #trying<T>(call: (waiting: Waiting) => Promise<T>): Promise<T | null> {
    const host = this.#host;
    const ending = host.random.pick(ENDINGS);
    const afterUs = host.random.between(1, GIVE_UP_US_MAX);
    const signal = new Cancellation();
    if (ending === "cancel") host.timers.after(afterUs, () => signal.cancel(new Error(CANCELLED)));
    const wait = ending === "nowait" || ending === "skip" ? ending : "wait";
    try {
      return await call({ ...this.#waiting(), wait, signal, ...(ending === "timeout" ? { timeoutUs: afterUs } : {}) });
    } catch (error) {
      if (!(error instanceof LockError || error === signal.reason)) throw error;
      const reason = error instanceof LockError ? error.reason : CANCELLED;
      for (const each of ["deadlock", "nowait", "timeout", CANCELLED])
        host.sometimes(reason === each, `locks: a transaction goes on after a failed call (${each})`);
      return null;
    }
  }

  #waiting(): Waiting {
    return { deadlockUs: this.#settings.deadlockUs, isOvertaking: this.#host.random.chance(300_000) };
  }
}
