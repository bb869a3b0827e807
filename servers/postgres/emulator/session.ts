/**
 * One connection's use of PGlite's shared backend. The connection holds the backend for a turn, which lasts until it is
 * idle outside a transaction. Its settings and advisory locks are loaded into the backend when a turn starts, and saved
 * when the turn ends.
 */
import { type AdvisoryLocks, LOCK_IS_HELD } from "./advisory-locks.ts";
import type { Backend } from "./backend.ts";
import { type Channels, Subscriptions } from "./notifications.ts";
import { errorOf, isIdle, PostgresError, tagsOf } from "./protocol.ts";
import { typeOf } from "../wire.ts";
import { reports } from "./reports.ts";
import { Settings, type SettingValues } from "./settings.ts";
import { Statements } from "./statements.ts";

export type SharedState = {
  readonly backend: Backend;
  readonly locks: AdvisoryLocks;
  readonly channels: Channels;
  readonly defaults: SettingValues;
};

type Exchange = { readonly message: Buffer; readonly reply: readonly Buffer[] };

export class Session {
  readonly settings: Settings;
  readonly #backend: Backend;
  readonly #locks: AdvisoryLocks;
  readonly #statements: Statements;
  readonly #subscriptions: Subscriptions;
  readonly #send: (bytes: Buffer) => void;
  /** The function that releases the shared backend, or null while this connection does not hold it. */
  #release: (() => void) | null = null;
  /**
   * The messages and replies since the backend was acquired, kept for replay after a lock wait. Null if no other
   * connection holds an advisory lock, or if something may have been committed, which rules out a replay.
   */
  #turn: Exchange[] | null = null;
  /** True if the client has left a transaction open between two requests. */
  #isInTransaction = false;

  /** `send` delivers replies, and notifications from other connections. */
  constructor(shared: SharedState, startup: SettingValues, send: (message: Buffer) => void) {
    this.#backend = shared.backend;
    this.#locks = shared.locks;
    this.#send = send;
    this.settings = new Settings(shared.backend, shared.defaults, startup);
    this.#statements = new Statements(shared.backend);
    this.#subscriptions = new Subscriptions(shared.backend, shared.channels, send);
  }

  get hasBackend(): boolean {
    return this.#release !== null;
  }

  /** Executes one client message, and sends the reply. Throws PostgresError if the connection must be terminated. */
  async run(message: Buffer): Promise<void> {
    if (!this.hasBackend) await this.#startTurn();
    else if (this.#isInTransaction && this.#backend.isContended) reports.wait();
    let reply = await this.#execute(message);
    let deadlineMs: number | null = null;
    while (this.#turn !== null && errorOf(reply)?.message === LOCK_IS_HELD) {
      const timeoutsMs = ["lock_timeout", "statement_timeout"].map((name) => this.settings.timeoutMs(name));
      deadlineMs ??= performance.now() + Math.min(...timeoutsMs);
      if (performance.now() >= deadlineMs) break;
      await this.#repeatAfterRelease(this.#turn, deadlineMs - performance.now());
      reply = await this.#execute(message);
    }
    this.#turn?.push({ message, reply });
    this.#send(Buffer.concat(this.#subscriptions.route(reply)));
    if (reply.some((each) => typeOf(each) === "Z")) this.#isInTransaction = !isIdle(reply);
    if (isIdle(reply)) await this.#endTurn(() => this.#locks.save(this));
  }

  /** Rolls back any open transaction, and releases the connection's locks, subscriptions and prepared statements. */
  async close(): Promise<void> {
    this.#subscriptions.unlistenAll();
    try {
      if (this.hasBackend) {
        await this.#backend.rollBack();
        await this.#endTurn(() => this.#locks.save(this));
      }
    } finally {
      this.#locks.releaseAll(this);
    }
    if (!this.#statements.hasNamed) return;
    const release = await this.#backend.acquire();
    await this.#statements.closeAll().finally(release);
  }

  async #execute(message: Buffer): Promise<Buffer[]> {
    const sql = this.#statements.sqlOf(message);
    if (sql !== null) for (const part of [this.settings, this.#locks, this.#subscriptions]) part.note(sql);
    const reply = await this.#statements.execute(message);
    // Procedures and DO blocks can commit without returning a COMMIT command tag.
    const mayCommit = /^\s*(?:call\b|do\b.*\bcommit\b)/is;
    if (this.#turn !== null && (tagsOf(reply).includes("COMMIT") || mayCommit.test(sql ?? ""))) this.#turn = null;
    return reply;
  }

  /**
   * Waits for an advisory lock by rolling back, releasing the backend, and later replaying the messages in `turn`. The
   * backend itself cannot wait, because the lock's holder needs it to release the lock. This is invisible to the client
   * if the replayed replies are unchanged; otherwise it throws.
   */
  async #repeatAfterRelease(turn: readonly Exchange[], timeoutMs: number): Promise<void> {
    const released = this.#locks.released(timeoutMs);
    await this.#backend.rollBack();
    this.#statements.invalidate();
    await this.#endTurn(() => this.#locks.discard());
    await released;
    await this.#startTurn();
    // Ignore notices and parameter reports in the comparison, because they depend on what the backend has sent to other
    // connections.
    const results = (reply: readonly Buffer[]): Buffer =>
      Buffer.concat(reply.filter((each) => !"NS".includes(typeOf(each))));
    for (const exchange of turn) {
      if (!results(await this.#execute(exchange.message)).equals(results(exchange.reply)))
        throw new PostgresError(
          "0A000",
          "this server cannot wait for an advisory lock in a transaction whose earlier results have changed meanwhile: take the lock first",
        );
      this.#turn?.push(exchange);
    }
  }

  async #startTurn(): Promise<void> {
    this.#release = await this.#backend.acquire();
    this.#turn = this.#locks.isHeldByOthers(this) ? [] : null;
    await this.#locks.apply(this);
    await this.settings.apply();
  }

  async #endTurn(removeLocks: () => Promise<void>): Promise<void> {
    try {
      await this.settings.save();
      await removeLocks();
      await this.#subscriptions.restore();
    } finally {
      this.#release?.();
      this.#release = null;
    }
  }
}
