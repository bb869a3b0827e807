/**
 * A prepared SQLite statement. Each execution is reported with its values and outcome, for traces and for service
 * episodes.
 */
import type { Connection, Value } from "./connection.ts";
import { readValue, writeValue } from "./values.ts";

export type Column = {
  readonly name: string;
  readonly column: string | null;
  readonly table: string | null;
  readonly database: string | null;
  readonly type: string | null;
};

const ROW = 100;
const DONE = 101;
const ROWS_SHOWN = 3;

export class Statement {
  readonly connection: Connection;
  readonly sql: string;
  /** The name of each parameter with its prefix, such as ":id", or null for an anonymous "?". */
  readonly parameters: readonly (string | null)[];
  readonly isReadOnly: boolean;
  #handle: number;
  /**
   * The bound values by parameter number, starting at 1. They are kept in case the statement has to be prepared again.
   */
  #bound: ReadonlyMap<number, Value> = new Map();
  #names: readonly string[] | null = null;
  /** The execution in progress: its outcome callback and its first rows as text. Null between executions. */
  #run: { readonly report: ((outcome: string) => void) | null; readonly rows: string[] } | null = null;

  constructor(connection: Connection, handle: number) {
    const { wasm } = connection;
    this.connection = connection;
    this.#handle = handle;
    this.sql = wasm.text(wasm.c["sql"](handle))!;
    this.isReadOnly = wasm.c["stmt_readonly"](handle) !== 0;
    this.parameters = Array.from({ length: wasm.c["bind_parameter_count"](handle) }, (_, i) =>
      wasm.text(wasm.c["bind_parameter_name"](handle, i + 1)),
    );
    connection.prepared.add(this);
  }

  get isRunning(): boolean {
    return this.#run !== null;
  }

  /** The names of the statement's result columns. */
  get names(): readonly string[] {
    const { wasm } = this.connection;
    const handle = this.#compiled();
    this.#names ??= Array.from(
      { length: wasm.c["column_count"](handle) },
      (_, i) => wasm.text(wasm.c["column_name"](handle, i))!,
    );
    return this.#names;
  }

  get columns(): Column[] {
    const { wasm } = this.connection;
    return this.names.map((name, i) => {
      const of = (what: string): string | null => wasm.text(wasm.c[`column_${what}`](this.#handle, i));
      return {
        name,
        column: of("origin_name"),
        table: of("table_name"),
        database: of("database_name"),
        type: of("decltype"),
      };
    });
  }

  /** The statement's SQL text with the bound values substituted for the parameters. */
  get expanded(): string {
    const { wasm } = this.connection;
    const at: number = wasm.c["expanded_sql"](this.#compiled());
    const text = wasm.text(at) ?? this.sql;
    wasm.c["free"](at);
    return text;
  }

  /** Resets the statement and replaces all of its bound values. Throws SqliteFailure. */
  bind(values: ReadonlyMap<number, Value>): void {
    const { wasm } = this.connection;
    this.reset();
    this.#bound = new Map();
    const handle = this.#compiled();
    wasm.c["clear_bindings"](handle);
    for (const [number, value] of values) {
      const code = writeValue(wasm, "bind", [handle, number], value);
      if (code !== 0) throw this.connection.failure(code);
    }
    this.#bound = values;
  }

  /**
   * Advances the statement, and returns true if it produced a row. Yields while a lock blocks it. Throws SqliteFailure.
   */
  *stepping(): Generator<number, boolean, boolean> {
    const { connection } = this;
    const handle = this.#compiled();
    if (this.#run === null) {
      connection.applyDefaults(this.sql);
      connection.onStatement?.(this.expanded);
      this.#run = { report: connection.owner.announce(connection, () => this.expanded), rows: [] };
      // Discard the cached column names, because SQLite recompiles the statement if the schema has changed.
      this.#names = null;
    }
    const { report, rows } = this.#run;
    try {
      const hasRow = yield* connection.waiting(() => this.#step(handle));
      if (!hasRow) this.reset();
      else if (report !== null && rows.length <= ROWS_SHOWN) rows.push(rowText(this.names, this.values));
      return hasRow;
    } catch (error) {
      this.#run = null;
      if (connection.wasm.broken === null) connection.wasm.c["reset"](handle);
      report?.((error as { readonly outcome?: string } | null)?.outcome ?? "ERROR in a function of the program");
      throw error;
    }
  }

  /** The column values of the current row. */
  get values(): Value[] {
    return this.names.map((_, i) => readValue(this.connection.wasm, "column", this.#handle, i));
  }

  /** Ends the statement's current execution, which may commit an implicit transaction. Throws SqliteFailure. */
  reset(): void {
    const run = this.#run;
    if (run === null) return;
    this.#run = null;
    const code: number = this.connection.wasm.c["reset"](this.#compiled());
    const failure = code === 0 ? null : this.connection.failure(code);
    run.report?.(failure?.outcome ?? this.#outcome(run.rows));
    if (failure !== null) throw failure;
  }

  /** Frees the compiled statement unless it is running, and returns true if it did. The next use compiles it again. */
  evict(): boolean {
    if (!this.isRunning) this.finalize();
    return !this.isRunning;
  }

  finalize(): void {
    const { wasm, prepared } = this.connection;
    if (this.#handle === 0 || wasm.broken !== null) return;
    wasm.c["finalize"](this.#handle);
    this.#run?.report?.(this.#outcome(this.#run.rows));
    [this.#handle, this.#run] = [0, null];
    prepared.delete(this);
  }

  #compiled(): number {
    const { connection } = this;
    if (connection.wasm.broken !== null) throw connection.wasm.broken.error;
    if (this.#handle !== 0) return this.#handle;
    this.#handle = connection.compile(this.sql).handle;
    connection.prepared.add(this);
    this.bind(this.#bound);
    return this.#handle;
  }

  #step(handle: number): boolean {
    const { connection } = this;
    const code: number = connection.wasm.c["step"](handle);
    if (code === ROW || code === DONE) return code === ROW;
    const { thrown } = connection;
    const failure = thrown === null ? connection.failure(code) : thrown.error;
    if (thrown !== null) connection.wasm.c["reset"](handle);
    connection.thrown = null;
    throw failure;
  }

  /** Describes the statement's result in the format of Postgres's command tags, which `explain` already understands. */
  #outcome(rows: readonly string[]): string {
    const shown = `${rows.slice(0, ROWS_SHOWN).join(", ")}${rows.length > ROWS_SHOWN ? ", …" : ""}`;
    const verb = /[a-z]+/i.exec(this.sql.replace(/--.*|\/\*[\s\S]*?\*\//g, ""))![0].toUpperCase();
    if (!["INSERT", "REPLACE", "UPDATE", "DELETE"].includes(verb))
      return shown || (verb === "SELECT" ? "no rows" : verb);
    return `${verb === "INSERT" ? "INSERT 0" : verb} ${this.connection.changes}${shown === "" ? "" : `: ${shown}`}`;
  }
}

function rowText(names: readonly string[], values: readonly Value[]): string {
  const textOf = (value: Value): string => (value instanceof Uint8Array ? `<${value.length} bytes>` : String(value));
  return `{${values.map((value, i) => `${names[i]}: ${textOf(value)}`).join(", ")}}`;
}
