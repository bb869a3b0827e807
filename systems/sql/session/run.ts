/** One execution of a portal: starts its statement, and returns its rows in as many fetches as the client makes. */
import type { RowAccess } from "../../../checkers/lost-updates/record.ts";
import { Cancellation, TransactionRetryError, type Waiting } from "../../transactions/index.ts";
import { runDdl } from "../ddl/index.ts";
import { LimitError, SqlError, UnsupportedError } from "../errors.ts";
import type { CopyChannel, Cursor, ResultColumn, Row } from "../execution.ts";
import type { Plan } from "../plan.ts";
import { hasLabels, sizeOfValue } from "../types/index.ts";
import type { Started } from "./block.ts";
import type { Context, SessionExecution } from "./context.ts";
import { catalogOf, compile, isValid, openTables, routineOf } from "./planning.ts";
import type { Portal } from "./portals.ts";
import { requireSchemas } from "./search-path.ts";
import type { Statement } from "./statements.ts";

/** Receives the results of statements. */
export type Sink = {
  /** Receives the result columns after the statement has started, and before any rows. */
  columns?(columns: readonly ResultColumn[]): void;
  /**
   * Receives a batch of result rows. If it returns a promise, the statement waits for it, which provides backpressure.
   */
  rows(rows: readonly Row[], columns: readonly ResultColumn[], isBinary: readonly boolean[]): Promise<void> | void;
  /** The channel for COPY data. Absent if the session has no socket. */
  readonly copy?: CopyChannel;
  /** Receives the command tag when a statement completes. The tag of an empty query is "". */
  end(tag: string): void;
};

/**
 * Maximum number of attempts of a statement at READ COMMITTED, which is restarted after a conflict. The last conflict
 * is reported to the client.
 */
const ATTEMPTS_MAX = 20;
const RECORDED_ROWS = 5;

export class Run {
  readonly signal: Cancellation;
  /** The first few result rows, kept for the record on the channel "sql.statement". */
  firstRows: readonly Row[] = [];
  readonly #context: Context;
  readonly #portal: Portal;
  #isStarted = false;
  #isCopying = false;
  #cursor: Cursor | null = null;
  /** Rows that have been computed but not yet passed to the sink. */
  #rows: readonly Row[] = [];
  #tag = "";

  constructor(context: Context, portal: Portal, signal: Cancellation = new Cancellation()) {
    this.#context = context;
    this.#portal = portal;
    this.signal = signal;
  }

  /**
   * Passes at most `rowsMax` rows to `sink`, starting the statement on the first call. Resolves with the command tag,
   * or with null if it stopped at `rowsMax`.
   */
  async fetch(rowsMax: number, sink: Sink): Promise<string | null> {
    const { prepared, isBinary } = this.#portal;
    const isFirst = !this.#isStarted;
    this.#isStarted = true;
    if (isFirst) await this.#start(prepared.statement!, rowsMax, sink);
    else if (prepared.columns === null) throw new SqlError("55000", "portal cannot be run");
    let count = 0;
    while (count < rowsMax && (this.#rows.length > 0 || this.#cursor !== null)) {
      if (this.#rows.length === 0) this.#take(await this.#cursor!.next());
      const rows = this.#rows.length <= rowsMax - count ? this.#rows : this.#rows.slice(0, rowsMax - count);
      this.#rows = this.#rows.slice(rows.length);
      if (rows.length === 0 || prepared.columns === null) continue;
      if (count === 0) this.firstRows = rows.slice(0, RECORDED_ROWS);
      count += rows.length;
      await sink.rows(rows, prepared.columns, isBinary);
      if (this.#cursor !== null) this.signal.check();
    }
    if (count === rowsMax) return null;
    return isFirst ? this.#tag : this.#tag.replace(/\d+$/, String(count));
  }

  #take(rows: readonly Row[] | null): void {
    this.#rows = rows ?? [];
    if (rows !== null) return;
    this.#tag = this.#cursor!.tag();
    this.#cursor = null;
  }

  async #start(statement: Statement, rowsMax: number, sink: Sink): Promise<void> {
    const context = this.#context;
    let { columns } = this.#portal.prepared;
    if (statement.command !== null) {
      ({ tag: this.#tag, rows: this.#rows = [] } = await statement.command.run(context, this.signal));
      if (columns !== null) sink.columns?.(columns);
      return;
    }
    if (context.path().length === 0) requireSchemas(statement.node);
    const started = context.open().start();
    const { transaction, tables } = started;
    const { advisoryChanges } = context;
    const waiting = context.waiting(this.signal);
    const { ddlTag } = statement;
    for (let attempts = 1; ; attempts++) {
      const savepoint = transaction.isolation === "read-committed" ? transaction.savepoint() : null;
      try {
        if (ddlTag !== null) return await this.#define(statement, ddlTag, this.#execution(started, waiting, sink));
        const opening = openTables(statement, tables, waiting);
        if (opening !== undefined) await opening;
        const plan = this.#plan(statement, started);
        const execution = this.#execution(started, waiting, sink);
        plan.check(execution);
        if (plan.writeCommand !== null) context.requireWritable(plan.writeCommand);
        this.#cursor = plan.run(execution);
        if (columns !== null) sink.columns?.(columns);
        // If the statement is restarted, do not send the column descriptions a second time.
        columns = null;
        this.#take(await this.#cursor.next());
        if (rowsMax !== Infinity && plan.writeCommand !== null) await this.#finish(execution);
        return;
      } catch (error) {
        const isRestartable = error instanceof TransactionRetryError && error.reason === "conflict";
        if (!isRestartable || savepoint === null || attempts === ATTEMPTS_MAX) throw error;
        if (context.advisoryChanges !== advisoryChanges || this.#isCopying) throw error;
        context.shared.host.mark("sql.statement-restarted");
        transaction.rollbackTo(savepoint);
        tables.forget();
      }
    }
  }

  async #define({ node }: Statement, tag: string, execution: SessionExecution): Promise<void> {
    const context = this.#context;
    if (tag === "VACUUM" && (context.open().isExplicit || context.isScript))
      throw new SqlError("25001", "VACUUM cannot run inside a transaction block");
    context.requireWritable(tag);
    await runDdl(node, execution, { ...catalogOf(execution.tables, context.settings.zoneUs()), isDefining: true });
    this.#tag = tag;
  }

  #plan(statement: Statement, { tables }: Started): Plan {
    const { prepared } = this.#portal;
    const zoneUs = this.#context.settings.zoneUs();
    if (!isValid(prepared.compiled!, statement, tables, zoneUs)) {
      const declared = prepared.parameterTypes.map((type) => (hasLabels(type) ? null : type));
      const compiled = compile(statement, tables, declared, zoneUs);
      if (shapeOf(compiled.plan) !== shapeOf(prepared))
        throw new SqlError("0A000", "cached plan must not change result type", { routine: "RevalidateCachedQuery" });
      prepared.compiled = compiled;
    }
    return prepared.compiled!.plan;
  }

  /**
   * Runs the statement to completion, and buffers its remaining rows, so that a suspended portal never holds a
   * partially executed write.
   */
  async #finish(execution: SessionExecution): Promise<void> {
    const all: Row[] = [];
    for (; this.#cursor !== null; this.#take(await this.#cursor.next())) {
      for (const row of this.#rows) execution.charge(sizeOfValue(row));
      for (const row of this.#rows) all.push(row);
    }
    this.#rows = all;
  }

  #execution({ transaction, tables }: Started, waiting: Waiting, sink: Sink): SessionExecution {
    const context = this.#context;
    const { signal } = this;
    const { memoryBytesMax } = context.shared.limits;
    let charged = 0;
    return {
      context,
      transaction,
      tables,
      signal,
      waiting,
      reader: transaction.statement(signal),
      parameters: this.#portal.parameters,
      environment: context.environment(),
      routine: routineOf,
      checkpoint: () => context.checkpoint(signal),
      charge: (bytes) => {
        charged += bytes;
        if (charged > memoryBytesMax)
          throw new LimitError(`the statement needs more than ${memoryBytesMax} bytes of memory`);
      },
      notice: (code, message) => context.notice("NOTICE", code, message),
      nextValue: (sequence) => context.nextValue(sequence),
      copy: () => {
        if (sink.copy === undefined) throw new UnsupportedError("COPY without a client's connection");
        this.#isCopying = true;
        return sink.copy;
      },
      onAccess: context.shared.accesses.hasSubscribers ? (access) => this.#publish(access) : undefined,
    };
  }

  #publish(access: RowAccess): void {
    const context = this.#context;
    const { client = "" } = context.options;
    const { sql } = this.#portal.prepared.statement!;
    context.shared.accesses.publish({ ...access, transaction: context.open().accessId, client, sql });
  }
}

function shapeOf({ columns, parameterTypes }: Pick<Plan, "columns" | "parameterTypes">): string {
  const results = columns?.map(({ name, type, modifier }) => [name, type.oid, modifier]);
  return JSON.stringify([results, parameterTypes.map(({ oid }) => oid)]);
}
