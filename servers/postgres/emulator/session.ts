/**
 * One connection's use of the shared backend. A turn lasts until the connection is idle outside of a transaction. Its
 * settings and advisory locks are put into the backend when a turn starts, and taken out when it ends.
 */
import { type AdvisoryLocks, LOCK_IS_HELD } from "./advisory-locks.ts";
import type { Backend } from "./backend.ts";
import { type Channels, Subscriptions } from "./notifications.ts";
import { errorOf, isIdle, PostgresError, tagsOf } from "./protocol.ts";
import { typeOf } from "../wire.ts";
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
  /** Null between turns. */
  #release: (() => void) | null = null;
  /** The turn so far. Null if it cannot meet a held lock, or may have committed something and cannot be repeated. */
  #turn: Exchange[] | null = null;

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

  /** Sends the reply. Throws PostgresError when the connection has to end. */
  async run(message: Buffer): Promise<void> {
    if (!this.hasBackend) await this.#startTurn();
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
    if (isIdle(reply)) await this.#endTurn(() => this.#locks.save(this));
  }

  /** Rolls back an open transaction, and releases all that the connection has. */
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
    // Procedures and DO blocks can commit without a tag.
    const mayCommit = /^\s*(?:call\b|do\b.*\bcommit\b)/is;
    if (this.#turn !== null && (tagsOf(reply).includes("COMMIT") || mayCommit.test(sql ?? ""))) this.#turn = null;
    return reply;
  }

  /**
   * The backend cannot wait for a lock, since its holder needs the backend to release it. So the turn is rolled back
   * and run again later. The client cannot tell, provided that the replies which it already has are still the same.
   */
  async #repeatAfterRelease(turn: readonly Exchange[], timeoutMs: number): Promise<void> {
    const released = this.#locks.released(timeoutMs);
    await this.#backend.rollBack();
    this.#statements.invalidate();
    await this.#endTurn(() => this.#locks.discard());
    await released;
    await this.#startTurn();
    // Notices and parameter reports depend on what the backend has sent to other connections.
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
