/**
 * Emulates the native add-on of better-sqlite3. The package's own JavaScript validates options and implements
 * transactions and pragmas.
 */
import type { Internal } from "../internals.ts";
import { BetterStatement, fromSqlite, type Shared, toSqlite } from "./better-statement.ts";
import { runWithoutWaiting, Connection, OPEN, type Owner, type Value } from "./connection.ts";
import { SqliteFailure } from "./failure.ts";
import { defineAggregate, defineFunction } from "./values.ts";

// biome-ignore lint/suspicious/noExplicitAny: a function of the program
type UserFunction = (...args: any[]) => unknown;

const BUSY = "This database connection is busy executing a query";

export function betterSqliteAddOn(ownerOf: () => Owner): Internal {
  let SqliteError: new (message: string, code: string) => Error;
  const converting = <T>(act: () => T): T => {
    try {
      return act();
    } catch (error) {
      throw error instanceof SqliteFailure ? new SqliteError(error.message, error.extendedName) : error;
    }
  };
  const setErrorConstructor = (given: typeof SqliteError): void => {
    SqliteError = given;
  };
  function Database(...[file, name, memory, readonly, mustExist, timeoutMs, logger, buffer, fd]: Internal[string][]) {
    const owner = ownerOf();
    if (buffer || typeof fd === "number") owner.refuse("better-sqlite3 with a buffer or a descriptor as its database");
    const flags = readonly ? OPEN.readOnly : OPEN.readWrite | (mustExist ? 0 : OPEN.create);
    const options = { flags, timeoutMs, hasForeignKeys: true, hasQuotedStrings: false, isBetterSqlite: true };
    const connection = converting(() => new Connection(owner, file, options));
    connection.onStatement = logger;
    return databaseOf(connection, converting, { name, memory, readonly });
  }
  return { Database, setErrorConstructor, initialize: setErrorConstructor };
}

function databaseOf(connection: Connection, converting: <T>(act: () => T) => T, facts: object): object {
  let isBusy = false;
  let isUnsafe = false;
  const shared: Shared = {
    connection,
    iterators: 0,
    hasBigInts: false,
    enter: (mutates, act) => {
      if (!connection.isOpen) throw new TypeError("The database connection is not open");
      if (isBusy || (mutates && shared.iterators > 0 && !isUnsafe)) throw new TypeError(BUSY);
      isBusy = true;
      try {
        return converting(act);
      } finally {
        isBusy = false;
      }
    },
  };
  const { enter } = shared;
  /**
   * Returns the value converters for a user-defined function. `bigInts` is 0 for numbers, 1 for bigints, 2 for the
   * database's default.
   */
  const adapt = (name: string, bigInts: number) => {
    const hasBigInts = bigInts === 2 ? shared.hasBigInts : bigInts === 1;
    const invalid = (): Error => new TypeError(`User-defined function ${name}() returned an invalid value`);
    return {
      given: (values: Value[]): unknown[] => values.map((value) => fromSqlite(value, hasBigInts)),
      result: (value: unknown): Value => toSqlite(value, invalid),
    };
  };
  const refusing = (method: string) => (): never => connection.owner.refuse(`${method}() of better-sqlite3`);
  // Extend this object with Object.assign below. The build compiles a spread to a copy, which would evaluate the
  // getters only once.
  const database = {
    get open() {
      return connection.isOpen;
    },
    get inTransaction() {
      return connection.isInTransaction;
    },
    prepare: (sql: unknown, owner: object, isPragma: boolean) =>
      enter(isPragma, () => {
        const { statement, rest } = connection.prepare(requireString(sql));
        if (statement === null) throw new RangeError("The supplied SQL string contains no statements");
        if (rest.replace(/--.*|\/\*[\s\S]*?(?:\*\/|$)|[\s;]/g, "") === "")
          return new BetterStatement(shared, statement, { database: owner, source: sql, isPragma });
        statement.finalize();
        throw new RangeError("The supplied SQL string contains more than one statement");
      }),
    exec: (sql: unknown) => enter(true, () => runWithoutWaiting(connection.executing(requireString(sql)))),
    close: () => connection.isOpen && enter(true, () => connection.close()),
    defaultSafeIntegers: (isOn = true) => void (shared.hasBigInts = isOn),
    unsafeMode: (isOn = true) => {
      isUnsafe = isOn;
      if (connection.isOpen) connection.setDefensive(!isOn);
    },
    function: (...[call, name, count, bigInts, isDeterministic, isDirectOnly]: Internal[string][]) => {
      const { given, result } = adapt(name, bigInts);
      const signature = { name, count, isDeterministic, isDirectOnly };
      enter(true, () => defineFunction(connection, signature, (values) => result(call(...given(values)))));
    },
    aggregate: (
      ...[start, step, inverse, end, name, count, bigInts, isDeterministic, isDirectOnly]: Internal[string][]
    ) => {
      const { given, result } = adapt(name, bigInts);
      const folding = (fold: UserFunction) => (state: unknown, values: Value[]) => {
        const next = fold(state, ...given(values));
        return next === undefined ? state : next;
      };
      const aggregate = {
        start: () => (typeof start === "function" ? start() : start),
        step: folding(step),
        inverse: inverse ? folding(inverse) : undefined,
        result: (state: unknown) => result(end ? end(state) : state),
      };
      enter(true, () => defineAggregate(connection, { name, count, isDeterministic, isDirectOnly }, aggregate));
    },
  };
  const refused = ["backup", "serialize", "table", "loadExtension"].map((name) => [name, refusing(name)]);
  return Object.assign(database, facts, Object.fromEntries(refused));
}

function requireString(sql: unknown): string {
  if (typeof sql !== "string") throw new TypeError("Expected first argument to be a string");
  return sql;
}
