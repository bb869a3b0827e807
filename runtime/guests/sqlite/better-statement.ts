/** Emulates the Statement class of better-sqlite3, and its conversions of values. */
import { runWithoutWaiting, type Connection, type Value } from "./connection.ts";
import type { Statement } from "./statement.ts";
import { isInt64 } from "./values.ts";

type Mode = "flat" | "pluck" | "expand" | "raw";

/** The state that all statements of one better-sqlite3 database share. */
export type Shared = {
  readonly connection: Connection;
  /**
   * Runs a database call, and converts its errors. If `mutates` is true, it throws while an iterator is open, except in
   * unsafe mode.
   */
  enter<T>(mutates: boolean, act: () => T): T;
  iterators: number;
  hasBigInts: boolean;
};

export class BetterStatement {
  readonly reader: boolean;
  readonly readonly: boolean;
  readonly source: unknown;
  readonly database: object;
  readonly #shared: Shared;
  readonly #statement: Statement;
  #mode: Mode = "flat";
  #hasBigInts: boolean;
  #isBound = false;
  #isIterating = false;

  constructor(shared: Shared, statement: Statement, of: { database: object; source: unknown; isPragma: boolean }) {
    this.#shared = shared;
    this.#statement = statement;
    this.#hasBigInts = shared.hasBigInts;
    this.reader = statement.names.length > 0 || of.isPragma;
    this.readonly = statement.isReadOnly;
    this.source = of.source;
    this.database = of.database;
  }

  get busy(): boolean {
    return this.#isIterating;
  }

  run(...args: unknown[]): object {
    const { connection } = this.#shared;
    return this.#execute(args, true, () => {
      const before = connection.totalChanges;
      runWithoutWaiting(this.#statement.stepping());
      this.#statement.reset();
      const changes = connection.totalChanges === before ? 0 : connection.changes;
      return { changes, lastInsertRowid: fromSqlite(connection.lastRowId, this.#hasBigInts) };
    });
  }

  get(...args: unknown[]): unknown {
    return this.#execute(args, false, () => {
      const row = runWithoutWaiting(this.#statement.stepping()) ? this.#row() : undefined;
      this.#statement.reset();
      return row;
    });
  }

  all(...args: unknown[]): unknown[] {
    return this.#execute(args, false, () => {
      const rows: unknown[] = [];
      while (runWithoutWaiting(this.#statement.stepping())) rows.push(this.#row());
      return rows;
    });
  }

  iterate(...args: unknown[]): IterableIterator<unknown> {
    const shared = this.#shared;
    this.#execute(args, false, () => shared.iterators++);
    this.#isIterating = true;
    let isDone = false;
    const end = (): IteratorResult<unknown> => {
      if (!isDone) {
        [isDone, this.#isIterating] = [true, false];
        shared.iterators--;
        shared.enter(false, () => this.#statement.reset());
      }
      return { value: undefined, done: true };
    };
    const next = (): IteratorResult<unknown> => {
      let hasRow = false;
      try {
        hasRow = !isDone && shared.enter(false, () => runWithoutWaiting(this.#statement.stepping()));
      } finally {
        if (!hasRow) end();
      }
      return hasRow ? { value: this.#row(), done: false } : end();
    };
    const iterator = { statement: this, next, return: end, [Symbol.iterator]: () => iterator };
    return iterator;
  }

  bind(...args: unknown[]): this {
    if (this.#isBound) throw new TypeError("The bind() method can only be invoked once per statement object");
    this.#shared.enter(false, () => this.#statement.bind(bindingsOf(this.#statement, args)));
    this.#isBound = true;
    return this;
  }

  pluck(isOn = true): this {
    return this.#choose("pluck", isOn);
  }

  expand(isOn = true): this {
    return this.#choose("expand", isOn);
  }

  raw(isOn = true): this {
    return this.#choose("raw", isOn);
  }

  safeIntegers(isOn = true): this {
    this.#hasBigInts = isOn;
    return this;
  }

  columns(): unknown {
    if (!this.reader) throw new TypeError("The columns() method is only for statements that return data");
    return this.#shared.enter(false, () => this.#statement.columns);
  }

  toString(): string {
    return this.#isBound ? this.#statement.expanded : this.#statement.sql;
  }

  #choose(mode: Mode, isOn: boolean): this {
    if (!this.reader) throw new TypeError(`The ${mode}() method is only for statements that return data`);
    this.#mode = isOn ? mode : this.#mode === mode ? "flat" : this.#mode;
    return this;
  }

  #execute<T>(args: readonly unknown[], mutates: boolean, act: () => T): T {
    if (!mutates && !this.reader) throw new TypeError("This statement does not return data. Use run() instead");
    if (this.#isIterating && !mutates) throw new TypeError("This statement is busy executing a query");
    return this.#shared.enter(mutates, () => {
      if (!this.#isBound) this.#statement.bind(bindingsOf(this.#statement, args));
      else if (args.length > 0) throw new TypeError("This statement already has bound parameters");
      return act();
    });
  }

  #row(): unknown {
    const statement = this.#statement;
    const values = statement.values.map((value) => fromSqlite(value, this.#hasBigInts));
    if (this.#mode === "flat") return Object.fromEntries(statement.names.map((name, i) => [name, values[i]]));
    if (this.#mode !== "expand") return this.#mode === "raw" ? values : values[0];
    const tables = new Map<string, object>();
    for (const [i, { name, table }] of statement.columns.entries())
      tables.set(table ?? "$", { ...tables.get(table ?? "$"), [name]: values[i] });
    return Object.fromEntries(tables);
  }
}

export function fromSqlite(value: Value, hasBigInts: boolean): unknown {
  return typeof value === "bigint" && !hasBigInts ? Number(value) : value;
}

export function toSqlite(value: unknown, invalid: () => Error): Value {
  if (value === undefined || value === null) return null;
  if (typeof value === "bigint" && !isInt64(value))
    throw new RangeError("The bound string, buffer, or bigint is too big");
  if (typeof value === "number" || typeof value === "bigint" || typeof value === "string") return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  throw invalid();
}

function bindingsOf({ parameters }: Statement, args: readonly unknown[]): Map<number, Value> {
  const invalid = (): Error => new TypeError("SQLite3 can only bind numbers, strings, bigints, buffers, and null");
  const bound = new Map<number, Value>();
  const named = [...parameters.entries()].filter(([, name]) => name !== null);
  let last = 0;
  let hasObject = false;
  const add = (value: unknown): void => {
    do last++;
    while (parameters[last - 1]);
    bound.set(last, toSqlite(value, invalid));
    if (last > parameters.length) throw new RangeError("Too many parameter values were provided");
  };
  for (const arg of args) {
    const isObject = typeof arg === "object" && arg !== null && !ArrayBuffer.isView(arg);
    if (Array.isArray(arg)) for (const value of arg) add(value);
    else if (isObject && [null, Object.prototype].includes(Object.getPrototypeOf(arg))) {
      if (hasObject) throw new TypeError("You cannot specify named parameters in two different objects");
      hasObject = true;
      for (const [i, name] of named) {
        const key = name!.slice(1);
        if (!Object.hasOwn(arg, key)) throw new RangeError(`Missing named parameter "${key}"`);
        bound.set(i + 1, toSqlite(Reflect.get(arg, key), invalid));
      }
    } else if (isObject && named.length > 0)
      throw new TypeError("Named parameters can only be passed within plain objects");
    else add(arg);
  }
  if (bound.size === parameters.length) return bound;
  throw !hasObject && named.length > 0
    ? new TypeError("Missing named parameters")
    : new RangeError("Too few parameter values were provided");
}
