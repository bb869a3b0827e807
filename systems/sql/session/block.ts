/** One transaction of a session, explicit or implicit, with its savepoints. */
import type { Isolation, LockingTransaction, Savepoint } from "../../transactions/index.ts";
import { OpenTables } from "../catalog/open-tables.ts";
import { LimitError, SqlError } from "../errors.ts";
import type { Context } from "./context.ts";
import type { SettingsState } from "./settings.ts";

export type Started = { readonly transaction: LockingTransaction; readonly tables: OpenTables };

type SavepointState = {
  readonly name: string;
  readonly savepoint: Savepoint;
  readonly settings: SettingsState;
  readonly isReadOnly: boolean;
  readonly portalsBound: number;
};

const ISOLATIONS: { readonly [level: string]: Isolation } = {
  "read uncommitted": "read-committed",
  "read committed": "read-committed",
  "repeatable read": "snapshot",
  serializable: "serializable",
};

export class Block {
  readonly number: number;
  readonly startUs: bigint;
  /** True if the transaction was started with BEGIN, and so lasts until COMMIT or ROLLBACK. */
  isExplicit = false;
  /** True after an error in the transaction. Only COMMIT, ROLLBACK and ROLLBACK TO are then accepted. */
  isFailed = false;
  level: string;
  isReadOnly: boolean;
  readonly #context: Context;
  readonly #settings: SettingsState;
  readonly #savepoints: SavepointState[] = [];
  #started: Started | null = null;
  #undos = 0;
  /**
   * The error after which the store's transaction was aborted as a whole, or null. A rollback to a savepoint cannot
   * recover from it.
   */
  #abortError: SqlError | null = null;

  constructor(context: Context) {
    const { settings, shared } = context;
    this.#context = context;
    this.#settings = settings.state;
    this.number = ++shared.transactions;
    this.startUs = BigInt(shared.host.clock.wallUs());
    this.level = settings.get("default_transaction_isolation");
    this.isReadOnly = settings.get("default_transaction_read_only") === "on";
  }

  /** The transaction id in the records on the channel "sql.access". It changes with each rollback to a savepoint. */
  get accessId(): string {
    return `${this.number}.${this.#undos}`;
  }

  /** Returns the store's transaction, and begins it on first use. From then on, the isolation level cannot change. */
  start(): Started {
    if (this.#abortError !== null) throw this.#abortError;
    if (this.#started !== null) return this.#started;
    const transaction = this.#context.locker.begin({ isolation: ISOLATIONS[this.level]! });
    const { shared, databaseName } = this.#context;
    this.#started = { transaction, tables: new OpenTables(shared.database, databaseName, transaction) };
    return this.#started;
  }

  setLevel(level: string): void {
    if (level !== this.level && this.#started !== null)
      throw new SqlError("25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query");
    this.level = level;
  }

  setReadOnly(isReadOnly: boolean): void {
    if (this.isReadOnly && !isReadOnly && this.#started !== null)
      throw new SqlError("25001", "transaction read-write mode must be set before any query");
    this.isReadOnly = isReadOnly;
  }

  savepoint(name: string): void {
    const { settings, portals, shared } = this.#context;
    if (this.#savepoints.length >= shared.limits.savepointsMax)
      throw new LimitError(`a transaction can have at most ${shared.limits.savepointsMax} savepoints`);
    const savepoint = this.start().transaction.savepoint();
    const { isReadOnly } = this;
    this.#savepoints.push({ name, savepoint, isReadOnly, settings: settings.state, portalsBound: portals.bound });
  }

  release(name: string): void {
    this.isReadOnly = this.#savepoints.splice(this.#indexOf(name))[0]!.isReadOnly;
  }

  rollbackTo(name: string): void {
    this.#savepoints.length = this.#indexOf(name) + 1;
    this.#undo(this.#savepoints.at(-1)!);
    this.isFailed = false;
  }

  /**
   * Marks the transaction as failed. As in Postgres, it rolls back to the last savepoint at once, which releases the
   * locks taken since and so resolves a deadlock. If there is no savepoint, or if `isLost`, the whole transaction is
   * rolled back.
   */
  fail(error: SqlError, isLost: boolean): void {
    this.isFailed = true;
    const saved = this.#savepoints.at(-1);
    if (saved === undefined || isLost) {
      this.#abortError ??= error;
      this.#started?.transaction.rollback();
    }
    if (saved !== undefined) this.#undo(saved);
  }

  async commit(): Promise<void> {
    this.#context.portals.closeAfter(0);
    try {
      if (this.#abortError !== null) throw this.#abortError;
      await this.#started?.transaction.commit();
    } catch (error) {
      this.rollback();
      throw error;
    }
    this.#context.settings.commit();
    const { accesses } = this.#context.shared;
    if (accesses.hasSubscribers) accesses.publish({ type: "commit", transaction: this.accessId });
  }

  rollback(): void {
    this.#context.portals.closeAfter(0);
    this.#started?.transaction.rollback();
    this.#context.settings.state = this.#settings;
  }

  #undo({ savepoint, settings, isReadOnly, portalsBound }: SavepointState): void {
    this.#undos++;
    this.#context.portals.closeAfter(portalsBound);
    this.#context.settings.state = settings;
    this.isReadOnly = isReadOnly;
    if (this.#abortError !== null) return;
    const { transaction, tables } = this.start();
    transaction.rollbackTo(savepoint);
    tables.forget();
  }

  #indexOf(name: string): number {
    const index = this.#savepoints.findLastIndex((saved) => saved.name === name);
    if (index < 0) throw new SqlError("3B001", `savepoint "${name}" does not exist`);
    return index;
  }
}
