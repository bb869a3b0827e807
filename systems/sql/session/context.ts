/** The state of one session, as its statements see it. */
import type { Access } from "../../../checkers/lost-updates/record.ts";
import type { Channel, Host } from "../../../sim/host.ts";
import type { Cancellation, Session as Locker, TransactionClient, Waiting } from "../../transactions/index.ts";
import { DatabaseName } from "../catalog/database-name.ts";
import type { Database } from "../catalog/database.ts";
import type { Sequence } from "../catalog/definition.ts";
import { SqlError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import type { Environment } from "../functions/index.ts";
import type { SqlLimits } from "../limits.ts";
import { Block } from "./block.ts";
import { MESSAGE_LEVELS, parameterOf } from "./parameters.ts";
import { Portals } from "./portals.ts";
import { type Assignments, Settings } from "./settings.ts";
import type { Statements } from "./statements.ts";

/** The state shared by all sessions of one SQL front end. */
export type Shared = {
  readonly host: Host;
  readonly db: TransactionClient;
  readonly database: Database;
  readonly limits: SqlLimits;
  readonly statements: Statements;
  readonly settings: Assignments;
  readonly sessions: Map<number, { readonly context: Context; cancel(): void }>;
  readonly accesses: Channel<Access>;
  readonly acceptsAnyDatabase: boolean;
  transactions: number;
};

export type ConnectOptions = {
  /** The session's user name. Default: "postgres". It is only reported back to the client. */
  readonly user?: string;
  /**
   * The name of the database. A store has one, and takes its name from the first session that creates or uses a table.
   * Statements of a session with another name fail with 3D000. A session without a name can use any store.
   */
  readonly database?: string;
  /** The client's address as "host:port", for the records that the session publishes. */
  readonly client?: string;
  /** Initial values of run-time parameters, as pairs of name and value. */
  readonly settings?: Assignments;
  readonly onNotice?: (severity: "NOTICE" | "WARNING", notice: SqlError) => void;
};

/**
 * The options of a session's backend. `onFatal` is called when the session cannot continue, and the caller must then
 * close it.
 */
export type BackendOptions = ConnectOptions & { readonly onFatal: (reason: SqlError) => void };

/**
 * An execution with its session's context. Plans are shared between sessions, so a SQL function finds its session
 * through the execution.
 */
export type SessionExecution = Execution & { readonly context: Context };

const PUBLIC: readonly string[] = ["public"];
const ID_MAX = 0x7fff_ffff;
const CHECKPOINTS_PER_TURN = 16;
/**
 * How long a statement sleeps when it yields, if the clock has not advanced since its last yield. A simulated clock
 * stands still during computation, and timeouts could otherwise never expire.
 */
const TURN_US = 100;

export class Context {
  readonly shared: Shared;
  readonly options: BackendOptions;
  /**
   * The session's id, reported as Postgres's backend process id. It is random, so that sessions on different front ends
   * are unlikely to share an id.
   */
  readonly id: number;
  readonly settings: Settings;
  readonly portals: Portals;
  readonly locker: Locker;
  readonly databaseName: DatabaseName | null;
  block: Block | null = null;
  /** True while a Query message with several statements is running. */
  isScript = false;
  /**
   * Counts the session's calls that take or release a session-level advisory lock. A rollback does not undo those
   * calls, so a statement that made one must not be restarted.
   */
  advisoryChanges = 0;
  /**
   * The value that this session last drew from each sequence, by sequence id, for `currval`. `lastSequence` is the id
   * of the sequence used last, for `lastval`.
   */
  readonly drawn: Map<number, bigint> = new Map();
  lastSequence = 0;
  #checkpoints = 0;
  #turnUs = -1;

  constructor(shared: Shared, options: BackendOptions, onLockLost: () => void) {
    const { host, sessions, limits } = shared;
    this.shared = shared;
    this.options = options;
    do this.id = host.random.between(1, ID_MAX);
    while (sessions.has(this.id));
    this.settings = new Settings(
      [...shared.settings, ...(options.settings ?? [])],
      limits.connectionsMax,
      options.user,
    );
    const { database } = options;
    this.databaseName =
      database === undefined || shared.acceptsAnyDatabase ? null : new DatabaseName(shared.db, database);
    this.portals = new Portals(limits);
    this.locker = shared.db.session({ onLockLost, recoversLocks: true });
  }

  /** Returns the session's current transaction, and starts an implicit one if there is none. */
  open(): Block {
    this.block ??= new Block(this);
    return this.block;
  }

  async commit(): Promise<void> {
    const { block } = this;
    this.block = null;
    await block?.commit();
  }

  rollback(): void {
    this.block?.rollback();
    this.block = null;
  }

  waiting(signal: Cancellation): Waiting {
    const timeoutUs = this.settings.durationUs("lock_timeout");
    const deadlockUs = this.settings.durationUs("deadlock_timeout");
    return timeoutUs === 0 ? { signal, deadlockUs } : { signal, deadlockUs, timeoutUs };
  }

  path(): readonly string[] {
    return this.settings.get("search_path").includes("public") ? PUBLIC : [];
  }

  /** Returns the environment of SQL functions for a statement that starts now. */
  environment(): Environment {
    const { clock, random } = this.shared.host;
    const { user = "postgres", database = user } = this.options;
    const clockUs = (): bigint => BigInt(clock.wallUs());
    const transactionUs = this.open().startUs;
    const zoneUs = this.settings.zoneUs();
    return {
      transactionUs,
      statementUs: clockUs(),
      clockUs,
      random,
      user,
      database,
      path: this.path(),
      backendPid: this.id,
      zoneUs,
    };
  }

  requireWritable(command: string): void {
    if (this.open().isReadOnly) throw new SqlError("25006", `cannot execute ${command} in a read-only transaction`);
  }

  async nextValue(sequence: Sequence): Promise<bigint> {
    const value = await this.shared.database.nextValue(sequence);
    this.drawn.set(sequence.id, value);
    this.lastSequence = sequence.id;
    return value;
  }

  /**
   * Throws if the statement is cancelled. Every CHECKPOINTS_PER_TURN calls it also yields, so that sockets, timers and
   * other sessions can run.
   */
  checkpoint(signal: Cancellation): Promise<void> | undefined {
    signal.check();
    if (++this.#checkpoints % CHECKPOINTS_PER_TURN !== 0) return undefined;
    const { clock, timers } = this.shared.host;
    return timers.sleep(clock.monotonicUs() === this.#turnUs ? TURN_US : 0).then(() => {
      this.#turnUs = clock.monotonicUs();
      signal.check();
    });
  }

  notice(severity: "NOTICE" | "WARNING", code: string, message: string): void {
    const least = MESSAGE_LEVELS.indexOf(this.settings.get("client_min_messages"));
    if (MESSAGE_LEVELS.indexOf(severity.toLowerCase()) >= least)
      this.options.onNotice?.(severity, new SqlError(code, message));
  }

  /** Returns the current value of a run-time parameter, or null for a custom parameter that has not been set. */
  setting(given: string): string | null {
    const { name } = parameterOf(given);
    if (name === "transaction_isolation") return this.open().level;
    if (name === "transaction_read_only") return this.open().isReadOnly ? "on" : "off";
    return this.settings.find(name);
  }

  /** Sets a run-time parameter, only for the current transaction if `isLocal`. A null `text` restores the default. */
  set(given: string, text: string | null, isLocal: boolean): void {
    const { name, initial, read } = parameterOf(given);
    const block = this.open();
    if (name === "transaction_isolation") block.setLevel(read!(text ?? initial, name));
    else if (name === "transaction_read_only") block.setReadOnly(read!(text ?? initial, name) === "on");
    else this.settings.set(name, text, isLocal);
  }
}
