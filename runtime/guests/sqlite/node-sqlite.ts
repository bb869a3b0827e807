/** Emulates the module node:sqlite of Node 24. */
import type { Internal } from "../internals.ts";
import { runWithoutWaiting, Connection, OPEN, type Owner, type Value } from "./connection.ts";
import { SqliteFailure } from "./failure.ts";
import type { Statement } from "./statement.ts";
import { defineAggregate, defineFunction, isInt64, type Signature } from "./values.ts";
import { guestPath } from "../platform/file-urls.ts";

/** Options of a node:sqlite statement. A database accepts the same options, as defaults for its statements. */
type Settings = {
  readBigInts?: boolean;
  returnArrays?: boolean;
  allowBareNamedParameters?: boolean;
  allowUnknownNamedParameters?: boolean;
};

const REFUSED: readonly string[] = `createSession applyChangeset createTagStore setAuthorizer enableDefensive
  enableLoadExtension loadExtension serialize deserialize`.split(/\s+/);
const BOOLEAN_OPTIONS: readonly string[] = `open readOnly enableForeignKeyConstraints enableDoubleQuotedStringLiterals
  allowExtension readBigInts returnArrays allowBareNamedParameters allowUnknownNamedParameters`.split(/\s+/);

/**
 * Returns a boot's node:sqlite. `ownerOf` starts SQLite when first called, so merely importing the module costs
 * nothing.
 */
export function nodeSqlite(ownerOf: () => Owner): Internal {
  class DatabaseSync {
    readonly #name: string;
    readonly #options: Internal;
    #connection: Connection | null = null;

    constructor(location: string | URL | Uint8Array, options: Internal = {}) {
      if (typeof location !== "string" && !(location instanceof URL || location instanceof Uint8Array))
        throw invalid("ARG_TYPE", 'The "path" argument must be a string, Uint8Array, or URL without null bytes.');
      this.#name = location instanceof URL ? guestPath(location) : Buffer.from(location as string).toString();
      requireOptions(options);
      this.#options = options;
      for (const name of ["limits", "defensive"])
        if (options[name]) ownerOf().refuse(`The option ${name} of node:sqlite`);
      if (options["open"] !== false) this.open();
    }

    get isOpen(): boolean {
      return this.#connection !== null;
    }

    get isTransaction(): boolean {
      return this.#open.isInTransaction;
    }

    open(): void {
      if (this.isOpen) throw invalid("STATE", "database is already open");
      const { readOnly, timeout: timeoutMs = 0, enableForeignKeyConstraints: hasForeignKeys = true } = this.#options;
      const flags = OPEN.uri | (readOnly ? OPEN.readOnly : OPEN.readWrite | OPEN.create);
      const hasQuotedStrings = this.#options["enableDoubleQuotedStringLiterals"] === true;
      const options = { flags, timeoutMs, hasForeignKeys, hasQuotedStrings };
      this.#connection = converting(() => new Connection(ownerOf(), this.#name, options));
    }

    close(): void {
      this.#open.close();
      this.#connection = null;
    }

    [Symbol.dispose](): void {
      if (this.isOpen) this.close();
    }

    location(): string | null {
      return this.#open.path || null;
    }

    exec(sql: string): void {
      converting(() => runWithoutWaiting(this.#open.executing(requireSql(sql))));
    }

    prepare(sql: string, settings: Settings = {}): StatementSync {
      const { statement } = converting(() => this.#open.prepare(requireSql(sql)));
      return new StatementSync(statement, { ...this.#options, ...settings });
    }

    function(name: string, ...rest: Internal[string][]): void {
      const [call, options = {}] = rest.toReversed();
      const apply = (values: Value[]): Value => resultOf(call(...argumentsOf(values, options)));
      converting(() => defineFunction(this.#open, signatureOf(name, call.length, options), apply));
    }

    aggregate(name: string, options: Internal): void {
      const { start, step, inverse, result = (state: unknown) => state } = options;
      const folding = (fold: Internal[string]) => (state: unknown, values: Value[]) =>
        fold(state, ...argumentsOf(values, options));
      const aggregate = {
        start: () => (typeof start === "function" ? start() : start),
        step: folding(step),
        inverse: inverse && folding(inverse),
        result: (state: unknown) => resultOf(result(state)),
      };
      const count = Math.max(1, step.length, inverse?.length ?? 0) - 1;
      converting(() => defineAggregate(this.#open, signatureOf(name, count, options), aggregate));
    }

    get #open(): Connection {
      if (this.#connection === null) throw invalid("STATE", "database is not open");
      return this.#connection;
    }
  }
  const refusing = (name: string) => (): never => ownerOf().refuse(`${name}() of node:sqlite`);
  for (const name of REFUSED) (DatabaseSync.prototype as Internal)[name] = refusing(name);
  return { DatabaseSync, StatementSync, backup: refusing("backup"), constants: {} };
}

class StatementSync {
  readonly #statement: Statement | null;
  readonly #settings: Settings;

  constructor(statement: Statement | null, settings: Settings) {
    this.#statement = statement;
    this.#settings = settings;
  }

  get sourceSQL(): string {
    return this.#live.sql;
  }

  get expandedSQL(): string {
    return this.#live.expanded;
  }

  run(...args: unknown[]): object {
    const statement = this.#bound(args);
    converting(() => runWithoutWaiting(statement.stepping()) && statement.reset());
    const { changes, lastRowId } = statement.connection;
    const numberOf = this.#settings.readBigInts ? BigInt : Number;
    return { changes: numberOf(changes), lastInsertRowid: numberOf(lastRowId) };
  }

  get(...args: unknown[]): unknown {
    const [row] = this.iterate(...args);
    return row;
  }

  all(...args: unknown[]): unknown[] {
    return [...this.iterate(...args)];
  }

  iterate(...args: unknown[]): Generator<unknown> {
    return this.#rows(this.#bound(args));
  }

  columns(): unknown {
    return this.#live.columns.map((column) => Object.assign(Object.create(null), column));
  }

  setReadBigInts(isOn: boolean): void {
    this.#settings.readBigInts = isOn;
  }

  setReturnArrays(isOn: boolean): void {
    this.#settings.returnArrays = isOn;
  }

  setAllowBareNamedParameters(isOn: boolean): void {
    this.#settings.allowBareNamedParameters = isOn;
  }

  setAllowUnknownNamedParameters(isOn: boolean): void {
    this.#settings.allowUnknownNamedParameters = isOn;
  }

  get #live(): Statement {
    if (this.#statement?.connection.isOpen !== true) throw invalid("STATE", "statement has been finalized");
    return this.#statement;
  }

  *#rows(statement: Statement): Generator<unknown> {
    const { readBigInts = false, returnArrays } = this.#settings;
    try {
      while (converting(() => runWithoutWaiting(this.#live.stepping()))) {
        const values = statement.values.map((value) => fromSqlite(value, readBigInts));
        const entries = statement.names.map((name, i) => [name, values[i]]);
        yield returnArrays ? values : Object.setPrototypeOf(Object.fromEntries(entries), null);
      }
    } finally {
      converting(() => statement.reset());
    }
  }

  #bound(args: unknown[]): Statement {
    const statement = this.#live;
    const { parameters } = statement;
    const { allowBareNamedParameters: allowsBare = true, allowUnknownNamedParameters: allowsUnknown } = this.#settings;
    const values = new Map<number, Value>();
    const hasNamed = typeof args[0] === "object" && args[0] !== null && !ArrayBuffer.isView(args[0]);
    for (const [key, value] of Object.entries(hasNamed ? (args.shift() as object) : {})) {
      const number = 1 + parameters.findIndex((name) => name === key || (allowsBare && name?.slice(1) === key));
      if (number > 0) values.set(number, parameterOf(value, number));
      else if (!allowsUnknown) throw invalid("STATE", `Unknown named parameter '${key}'`);
    }
    let number = 0;
    for (const value of args) {
      do number++;
      while (/^[^?]/.test(parameters[number - 1] ?? ""));
      values.set(number, parameterOf(value, number));
    }
    converting(() => statement.bind(values));
    return statement;
  }
}

function converting<T>(act: () => T): T {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof SqliteFailure)) throw error;
    throw Object.assign(new Error(error.message), {
      code: "ERR_SQLITE_ERROR",
      errcode: error.code,
      errstr: error.general,
    });
  }
}

function invalid(what: "STATE" | "ARG_TYPE" | "ARG_VALUE", message: string): Error {
  return Object.assign(what === "STATE" ? new Error(message) : new TypeError(message), { code: `ERR_INVALID_${what}` });
}

/** Throws Node's error for an option of `DatabaseSync` that has the wrong type. */
function requireOptions(options: Internal): void {
  const reject = (name: string, type: string): never => {
    throw invalid("ARG_TYPE", `The "${name}" argument must be ${type}.`);
  };
  if (typeof options !== "object" || options === null) reject("options", "an object");
  for (const name of BOOLEAN_OPTIONS)
    if (options[name] !== undefined && typeof options[name] !== "boolean") reject(`options.${name}`, "a boolean");
  const { timeout = 0 } = options;
  if (typeof timeout !== "number" || timeout !== (timeout | 0)) reject("options.timeout", "an integer");
}

function requireSql(sql: unknown): string {
  if (typeof sql !== "string") throw invalid("ARG_TYPE", 'The "sql" argument must be a string.');
  return sql;
}

function signatureOf(name: string, count: number, { varargs, deterministic, directOnly }: Internal): Signature {
  return { name, count: varargs ? -1 : count, isDeterministic: deterministic, isDirectOnly: directOnly };
}

function argumentsOf(values: readonly Value[], { useBigIntArguments = false }: Internal): unknown[] {
  return values.map((value) => fromSqlite(value, useBigIntArguments));
}

function fromSqlite(value: Value, hasBigInts: boolean): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (typeof value !== "bigint" || hasBigInts) return value;
  if (Number.isSafeInteger(Number(value))) return Number(value);
  const error = new RangeError(`Value is too large to be represented as a JavaScript number: ${value}`);
  throw Object.assign(error, { code: "ERR_OUT_OF_RANGE" });
}

/** Converts a JavaScript value to a SQLite value. Returns undefined for an unsupported type. */
function toSqlite(value: unknown): Value | undefined {
  if (typeof value === "bigint" && !isInt64(value)) throw invalid("ARG_VALUE", "BigInt value is too large to bind.");
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return value === null || ["number", "bigint", "string"].includes(typeof value) ? (value as Value) : undefined;
}

function parameterOf(value: unknown, number: number): Value {
  const converted = toSqlite(value);
  if (converted !== undefined) return converted;
  throw invalid("ARG_TYPE", `Provided value cannot be bound to SQLite parameter ${number}.`);
}

function resultOf(value: unknown): Value {
  const converted = toSqlite(value ?? null);
  if (converted !== undefined) return converted;
  throw new SqliteFailure(1, "Returned JavaScript value cannot be converted to a SQLite value", "SQL logic error");
}
