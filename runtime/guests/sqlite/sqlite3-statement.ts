/** Emulates the Statement class of the package sqlite3. Each statement runs its own calls one at a time. */
import type { Internal } from "../internals.ts";
import type { Connection, Value } from "./connection.ts";
import type { Databases } from "./databases.ts";
import { RESULT_CODES, SqliteFailure } from "./failure.ts";
import type { Statement as Prepared } from "./statement.ts";

export type Callback = (this: unknown, ...values: unknown[]) => void;
/** A SQLite operation as a generator, which yields whenever a lock blocks it; see `Connection.waiting`. */
export type Work<T> = Generator<number, T, boolean>;

/** The queue that schedules the asynchronous calls on one sqlite3 database. */
export type Queue = {
  readonly databases: Databases;
  readonly connection: Connection | null;
  /** The number of this database's statements that have not been finalized. */
  statements: number;
  schedule(start: () => void, isExclusive: boolean, fail: (error: SqliteFailure) => void): void;
  perform<T>(text: string | null, work: Work<T>, done: (failure: SqliteFailure | null, result: T) => void): void;
};

/** The values to bind to a statement, each paired with its parameter's number or name. */
type Parameters = readonly (readonly [number | string, Value])[];

export const queues: WeakMap<object, Queue> = new WeakMap();

/**
 * Passes a call's result or error to its callback. If there is no callback, an error is emitted as an "error" event on
 * `to`.
 */
export function report(
  to: Internal,
  callback: Callback | undefined,
  failure: SqliteFailure | null,
  ...results: unknown[]
): void {
  if (failure === null) return void callback?.call(to, null, ...results);
  const { primaryName: code, message } = failure;
  const error = Object.assign(new Error(`${code}: ${message}`), { errno: failure.code & 0xff, code });
  if (callback === undefined) to["emit"]("error", error);
  else callback.call(to, error);
}

/**
 * Returns a new Statement class. Each boot needs its own, because the package sqlite3 adds methods to the prototype.
 */
export function statementClassOf(): object {
  return class Statement {
    readonly sql: string;
    declare lastID: number;
    declare changes: number;
    readonly #queue: Queue;
    readonly #calls: { readonly start: () => void; readonly callback: Callback | undefined }[] = [];
    /** The compiled statement. Null until it is compiled, and if the SQL text contains no statement. */
    #prepared: Prepared | null = null;
    #state: "preparing" | "busy" | "idle" | "finalized" | "failed" = "preparing";
    /** True once the statement has run past its last row, so that `get` returns no more rows. */
    #isDone = false;

    constructor(database: object, sql: string, callback?: Callback) {
      const queue = queues.get(database);
      if (queue === undefined) throw new TypeError("Database object expected");
      if (typeof sql !== "string") throw new TypeError("SQL query expected");
      [this.#queue, this.sql] = [queue, sql];
      const done = (failure: SqliteFailure | null, prepared?: { readonly statement: Prepared | null }): void => {
        this.#prepared = prepared?.statement ?? null;
        if (failure === null) queue.statements++;
        report(this, callback, failure);
        this.#state = failure === null ? "idle" : "failed";
        this.#process();
      };
      const preparing = (connection: Connection): Work<ReturnType<Connection["prepare"]>> =>
        connection.waiting(() => connection.prepare(sql));
      queue.schedule(() => queue.perform(null, preparing(queue.connection!), done), false, done);
    }

    bind(...args: unknown[]): this {
      // biome-ignore lint/correctness/useYield: it meets no lock
      return this.#call(args, false, function* () {
        return undefined;
      });
    }

    run(...args: unknown[]): this {
      const self = this;
      return this.#call(args, true, function* (prepared) {
        prepared.reset();
        self.#isDone = !(yield* prepared.stepping());
        const { lastRowId, changes } = prepared.connection;
        return (callback) => {
          if (callback !== undefined) Object.assign(self, { lastID: Number(lastRowId), changes });
          report(self, callback, null);
        };
      });
    }

    get(...args: unknown[]): this {
      const self = this;
      return this.#call(args, true, function* (prepared) {
        self.#isDone ||= !(yield* prepared.stepping());
        const rows = self.#isDone ? [] : [rowOf(prepared)];
        return (callback) => report(self, callback, null, ...rows);
      });
    }

    all(...args: unknown[]): this {
      return this.#withRows(args, (callback, rows) => report(this, callback, null, rows));
    }

    each(...args: unknown[]): this {
      const hasTwo = args.length >= 2 && args.slice(-2).every((each) => typeof each === "function");
      const complete = hasTwo ? (args.pop() as Callback) : undefined;
      return this.#withRows(args, (callback, rows) => {
        for (const row of rows) report(this, callback, null, row);
        report(this, complete, null, rows.length);
      });
    }

    reset(callback?: Callback): this {
      const self = this;
      // biome-ignore lint/correctness/useYield: it meets no lock
      return this.#call(callback === undefined ? [] : [callback], false, function* (prepared) {
        prepared.reset();
        self.#isDone = false;
        return undefined;
      });
    }

    finalize(callback?: Callback): this {
      const start = (): void => {
        this.#prepared?.finalize();
        this.#state = "finalized";
        this.#queue.statements--;
        callback?.call(this);
      };
      this.#calls.push({ start, callback });
      this.#process();
      return this;
    }

    #withRows(args: unknown[], deliver: (callback: Callback | undefined, rows: object[]) => void): this {
      const self = this;
      return this.#call(args, true, function* (prepared) {
        const rows: object[] = [];
        prepared.reset();
        while (yield* prepared.stepping()) rows.push(rowOf(prepared));
        self.#isDone = true;
        return (callback) => deliver(callback, rows);
      });
    }

    /**
     * Queues an asynchronous call on this statement. `work` may return a function that passes its result to the
     * callback.
     */
    #call(
      args: unknown[],
      executes: boolean,
      work: (prepared: Prepared) => Work<((callback: Callback | undefined) => void) | undefined>,
    ): this {
      const callback = typeof args.at(-1) === "function" ? (args.pop() as Callback) : undefined;
      const parameters = parametersOf(args);
      const self = this;
      function* whole(): ReturnType<typeof work> {
        const prepared = self.#prepared;
        if (prepared === null) throw new SqliteFailure(RESULT_CODES["MISUSE"]!, "not an error");
        if (parameters.length > 0) {
          const numberOf = (key: number | string): number =>
            typeof key === "number" ? key : prepared.parameters.indexOf(key) + 1;
          prepared.bind(new Map(parameters.map(([key, value]) => [numberOf(key), value])));
          self.#isDone = false;
        }
        return yield* work(prepared);
      }
      const located = this.#queue.databases.located(whole());
      const start = (): void => {
        this.#state = "busy";
        this.#queue.perform(executes ? this.sql : null, located, (failure, deliver) => {
          try {
            if (deliver) deliver(callback);
            else report(this, callback, failure);
          } finally {
            this.#state = "idle";
            this.#process();
          }
        });
      };
      this.#calls.push({ start, callback });
      this.#process();
      return this;
    }

    #process(): void {
      while (this.#state === "idle" && this.#calls.length > 0) this.#calls.shift()!.start();
      // Drop the queued calls of a statement that failed to compile, without calling their callbacks.
      if (this.#state === "failed") this.#calls.length = 0;
      if (this.#state !== "finalized") return;
      for (const { callback } of this.#calls.splice(0))
        report(this, callback, new SqliteFailure(RESULT_CODES["MISUSE"]!, "Statement is already finalized"));
    }
  };
}

function rowOf({ names, values }: Prepared): object {
  return Object.fromEntries(values.map((value, i) => [names[i], typeof value === "bigint" ? Number(value) : value]));
}

/** Converts a call's arguments to parameter bindings. Undefined values and bigints are skipped. */
function parametersOf(args: readonly unknown[]): Parameters {
  const [first] = args;
  const isValue = typeof first !== "object" || first === null || first instanceof Date || first instanceof RegExp;
  const entries: [number | string, unknown][] =
    Array.isArray(first) || isValue || ArrayBuffer.isView(first)
      ? (Array.isArray(first) ? first : args).map((value, i) => [i + 1, value])
      : Object.entries(first).map(([key, value]) => [/^\d+$/.test(key) ? Number(key) : key, value]);
  return entries.flatMap(([key, value]) =>
    value === undefined || typeof value === "bigint" ? [] : [[key, toSqlite(value)] as const],
  );
}

function toSqlite(value: unknown): Value {
  if (value === null || typeof value === "string") return value;
  if (typeof value === "boolean") return BigInt(value);
  if (typeof value === "number") return (value | 0) === value ? BigInt(value) : value;
  if (ArrayBuffer.isView(value)) return Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
  return value instanceof Date ? value.getTime() : String(value);
}
