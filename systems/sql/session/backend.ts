/**
 * The server side of one SQL session, with methods for the steps of Postgres's protocol. Calls must not overlap, except
 * for `cancel` and `terminate`.
 */
import type { Channel, Timer } from "../../../sim/host.ts";
import { Cancellation, TransactionRetryError } from "../../transactions/index.ts";
import { FIRST_ID } from "../catalog/database.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { StatementRecord } from "../records.ts";
import { kindOf } from "../syntax.ts";
import { type SqlType, TYPES, typeByOid, withAnyLabel } from "../types/index.ts";
import type { Block } from "./block.ts";
import { type BackendOptions, Context, type Shared } from "./context.ts";
import { reportFailure } from "./failures.ts";
import { type Outcome, statementRecord } from "./observing.ts";
import { NAMED_STATEMENTS, runNamed } from "./named-statements.ts";
import { compile, type Declared, openTables } from "./planning.ts";
import type { Portal, Prepared } from "./portals.ts";
import { Run, type Sink } from "./run.ts";
import { requireQuery, type Statement } from "./statements.ts";

export class Backend {
  readonly context: Context;
  /** The SQL text being processed. The position in an error refers to this text. */
  sql = "";
  readonly #records: Channel<StatementRecord>;
  /** The cancellation signal of the running statement, or null if none is running. */
  #signal: Cancellation | null = null;
  #idleTimer: Timer | null = null;
  #ending: SqlError | null = null;

  constructor(shared: Shared, options: BackendOptions) {
    const onLockLost = (): void => this.#end("08006", "because one of its advisory locks was lost");
    this.context = new Context(shared, options, onLockLost);
    this.#records = shared.host.channel("sql.statement");
    shared.sessions.set(this.context.id, this);
  }

  /** Fails the statement that is running, if there is one. A commit is never cancelled. */
  cancel(reason: SqlError = new SqlError("57014", "canceling statement due to user request")): void {
    this.#signal?.cancel(reason);
  }

  /** Makes the running statement and all later ones fail. */
  terminate(reason: SqlError): void {
    this.#ending ??= reason;
    this.cancel(reason);
  }

  /** Ends the session: rolls back its transaction, and releases all its locks. */
  close(): void {
    const { context } = this;
    this.wake();
    if (!context.shared.sessions.delete(context.id)) return;
    context.rollback();
    context.locker.close();
  }

  /**
   * Runs the statements of a simple Query message. They form one implicit transaction, unless they contain transaction
   * control statements.
   */
  async runScript(sql: string, sink: Sink): Promise<void> {
    const { context } = this;
    context.portals.deallocate("");
    context.portals.close("");
    const statements = this.#parse(sql);
    context.isScript = statements.length > 1;
    for (const statement of statements) {
      const signal = new Cancellation();
      const timer = this.#arm(signal);
      try {
        const tag = NAMED_STATEMENTS.includes(kindOf(statement.node))
          ? await this.#runNamed(statement, sink, signal)
          : await this.#runAll(
              { prepared: await this.#prepare(statement, null, signal), parameters: [], isBinary: [], run: null },
              sink,
              signal,
            );
        // Commit before sending the last command tag, so that a failed commit is reported in place of that tag.
        if (statement === statements.at(-1)) await this.sync();
        sink.end(tag!);
      } finally {
        this.#disarm(timer);
      }
    }
    if (statements.length > 0) return;
    await this.sync();
    sink.end("");
  }

  /**
   * Handles a Parse message: prepares `sql` under `name`. `oids` are the declared parameter types, and 0 means that the
   * type is inferred.
   */
  async prepare(name: string, sql: string, oids: readonly number[]): Promise<void> {
    const { portals } = this.context;
    if (name === "") portals.deallocate(name);
    const [statement = null, other] = this.#parse(sql);
    if (other !== undefined) throw new SqlError("42601", "cannot insert multiple commands into a prepared statement");
    const signal = new Cancellation();
    const timer = this.#arm(signal);
    try {
      portals.prepare(name, await this.#prepare(statement, oids.map(declaredType), signal));
    } finally {
      this.#disarm(timer);
    }
  }

  /**
   * Returns the prepared statement `name`. Throws if it does not exist, or cannot run because the transaction has
   * failed or the session has ended.
   */
  prepared(name: string): Prepared {
    const prepared = this.context.portals.prepared(name);
    this.#enter(prepared.statement);
    return prepared;
  }

  /**
   * Runs a portal for at most `rowsMax` rows. Resolves with the command tag, or with null if the portal is suspended at
   * that limit.
   */
  async execute(name: string, rowsMax: number, sink: Sink): Promise<string | null> {
    const portal = this.context.portals.portal(name);
    if (portal.prepared.statement === null) return "";
    this.#enter(portal.prepared.statement);
    const run = (portal.run ??= new Run(this.context, portal));
    const timer = this.#arm(run.signal);
    try {
      return await this.#fetch(run, portal, rowsMax, sink);
    } catch (error) {
      this.context.portals.close(name);
      throw error;
    } finally {
      this.#disarm(timer);
    }
  }

  /** Commits the current transaction if it is implicit, as a Sync message requires. */
  async sync(): Promise<void> {
    const { block } = this.context;
    if (block === null || block.isExplicit) return;
    const startUs = this.context.shared.host.clock.monotonicUs();
    try {
      await this.context.commit();
    } catch (error) {
      this.#record(block, "COMMIT", startUs, null, { error });
      throw error;
    }
  }

  /**
   * Handles any error of a statement: marks an explicit transaction as failed, or rolls back an implicit one. Returns
   * the error to send to the client.
   */
  fail(thrown: unknown): SqlError {
    const { context } = this;
    const error = reportFailure(context.shared.host, thrown, this.sql);
    if (context.block?.isExplicit) context.block.fail(error, thrown instanceof TransactionRetryError);
    else context.rollback();
    return error;
  }

  /**
   * Called when the session starts to wait for its client. Starts the idle-in-transaction timer, and returns the status
   * for ReadyForQuery: idle, in a transaction, or in a failed transaction.
   */
  rest(): "I" | "T" | "E" {
    const { context } = this;
    context.isScript = false;
    if (context.block === null) return "I";
    const delayUs = context.settings.durationUs("idle_in_transaction_session_timeout");
    const expire = (): void => this.#end("25P03", "due to idle-in-transaction timeout");
    if (delayUs > 0) this.#idleTimer = context.shared.host.timers.after(delayUs, expire);
    return context.block.isFailed ? "E" : "T";
  }

  /** Called when the client sends a message. Stops the idle-in-transaction timer. */
  wake(): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = null;
  }

  #end(code: string, cause: string): void {
    const reason = new SqlError(code, `terminating connection ${cause}`);
    this.terminate(reason);
    this.context.options.onFatal(reason);
  }

  #parse(sql: string): readonly Statement[] {
    this.sql = sql;
    return this.context.shared.statements.of(sql);
  }

  #enter(statement: Statement | null): Block {
    if (this.#ending !== null) throw this.#ending;
    if (statement !== null) this.sql = statement.source;
    const block = this.context.open();
    if (!block.isFailed || statement?.command?.isExit) return block;
    throw new SqlError("25P02", "current transaction is aborted, commands ignored until end of transaction block");
  }

  #runAll(portal: Portal, sink: Sink, signal: Cancellation): Promise<string | null> {
    return this.#fetch(new Run(this.context, portal, signal), portal, Infinity, sink);
  }

  #runNamed(statement: Statement, sink: Sink, signal: Cancellation): Promise<string | null> {
    this.#enter(statement);
    return runNamed(statement.node, {
      context: this.context,
      sink,
      prepare: (node, declared) => this.#prepare({ ...statement, node, uses: null, compiled: null }, declared, signal),
      run: (portal) => this.#runAll(portal, sink, signal),
      execute: (...request) => this.execute(...request),
    });
  }

  async #prepare(statement: Statement | null, declared: Declared, signal: Cancellation): Promise<Prepared> {
    const block = this.#enter(statement);
    if (statement === null || statement.command !== null || statement.ddlTag !== null) {
      const parameterTypes = (declared ?? []).map((type, i) => type ?? undetermined(i));
      return { statement, parameterTypes, columns: statement?.command?.columns ?? null, compiled: null };
    }
    requireQuery(statement);
    const startUs = this.context.shared.host.clock.monotonicUs();
    try {
      const { tables } = block.start();
      await openTables(statement, tables, this.context.waiting(signal));
      const compiled = compile(statement, tables, declared, this.context.settings.zoneUs());
      const { parameterTypes, columns } = compiled.plan;
      return { statement, compiled, parameterTypes: parameterTypes.map(withAnyLabel), columns };
    } catch (error) {
      this.#record(block, statement.sql, startUs, null, { error });
      throw error;
    }
  }

  async #fetch(run: Run, portal: Portal, rowsMax: number, sink: Sink): Promise<string | null> {
    const { context } = this;
    const { sql } = portal.prepared.statement!;
    const block = context.open();
    const startUs = context.shared.host.clock.monotonicUs();
    try {
      const tag = await run.fetch(rowsMax, sink);
      if (tag !== null) this.#record(block, sql, startUs, portal, { tag, rows: run.firstRows });
      return tag;
    } catch (error) {
      this.#record(block, sql, startUs, portal, { error });
      throw error;
    }
  }

  #record(block: Block, sql: string, startUs: number, portal: Portal | null, outcome: Outcome): void {
    if (this.#records.hasSubscribers)
      this.#records.publish(statementRecord(this.context, block, sql, startUs, portal, outcome));
  }

  #arm(signal: Cancellation): Timer | null {
    const { settings, shared } = this.context;
    this.#signal = signal;
    const delayUs = settings.durationUs("statement_timeout");
    const expire = (): void => signal.cancel(new SqlError("57014", "canceling statement due to statement timeout"));
    return delayUs === 0 ? null : shared.host.timers.after(delayUs, expire);
  }

  #disarm(timer: Timer | null): void {
    timer?.cancel();
    this.#signal = null;
  }
}

/**
 * Returns the type that a client declared for a parameter, or null if the type is to be inferred. The OID of a
 * user-defined enum also gives null: its type is inferred from the parameter's use.
 */
function declaredType(oid: number): SqlType | null {
  if (oid === 0 || oid >= FIRST_ID || oid === TYPES.unknown.oid) return null;
  const type = typeByOid(oid);
  if (type === null) throw new UnsupportedError(`the type with OID ${oid}`);
  return type;
}

function undetermined(index: number): never {
  throw new SqlError("42P18", `could not determine data type of parameter $${index + 1}`);
}
