/**
 * Emulates the native add-on of the package sqlite3, including its call queues. Each task that the add-on would run on
 * a thread is a separate event, in call order. A task blocked by a lock waits in virtual time while other tasks
 * continue.
 */
import type { Internal } from "../internals.ts";
import { Connection, OPEN } from "./connection.ts";
import type { Databases } from "./databases.ts";
import { RESULT_CODES, SqliteFailure } from "./failure.ts";
import { type Callback, type Queue, queues, report, statementClassOf, type Work } from "./sqlite3-statement.ts";

const TIMEOUT_MS = 1_000;
const CONSTANTS = {
  ...RESULT_CODES,
  ...{ OPEN_READONLY: 1, OPEN_READWRITE: 2, OPEN_CREATE: 4, OPEN_URI: 0x40, OPEN_FULLMUTEX: 0x10000 },
  ...{ OPEN_SHAREDCACHE: 0x20000, OPEN_PRIVATECACHE: 0x40000 },
};

export function sqlite3AddOn(databases: Databases): Internal {
  const { wasm } = databases.vfs;
  function Backup(): never {
    return databases.refuse("backup() of sqlite3");
  }
  const version = { VERSION: wasm.text(wasm.c["libversion"]()), VERSION_NUMBER: wasm.c["libversion_number"]() };
  return { ...CONSTANTS, ...version, Database: databaseClassOf(databases), Statement: statementClassOf(), Backup };
}

type Call = {
  readonly start: () => void;
  readonly isExclusive: boolean;
  readonly fail: (error: SqliteFailure) => void;
};

/**
 * Decides when each queued call on one sqlite3 database starts. An exclusive call runs only while no other is pending.
 */
class CallQueue implements Queue {
  readonly databases: Databases;
  connection: Connection | null = null;
  isSerial = false;
  isClosed = false;
  statements = 0;
  #isLocked = false;
  #pending = 0;
  readonly #calls: Call[] = [];

  constructor(databases: Databases) {
    this.databases = databases;
  }

  schedule(start: Call["start"], isExclusive: boolean, fail: Call["fail"]): void {
    const isAlone = isExclusive || this.isSerial;
    if (this.isClosed) fail(new SqliteFailure(RESULT_CODES["MISUSE"]!, "Database is closed"));
    else if (this.connection === null || ((this.#isLocked || isAlone) && this.#pending > 0))
      this.#calls.push({ start, isExclusive: isAlone, fail });
    else {
      this.#isLocked = isExclusive;
      start();
    }
  }

  perform<T>(text: string | null, work: Work<T>, done: (failure: SqliteFailure | null, result: T) => void): void {
    this.#pending++;
    this.databases.inThread(text, work, (failure, result) => {
      try {
        done(failure, result);
      } finally {
        this.#pending--;
        this.process();
      }
    });
  }

  process(): void {
    if (this.isClosed)
      for (const { fail } of this.#calls.splice(0))
        fail(new SqliteFailure(RESULT_CODES["MISUSE"]!, "Database handle is closed"));
    while (this.connection !== null && this.#calls.length > 0) {
      if ((this.#isLocked || this.#calls[0]!.isExclusive) && this.#pending > 0) return;
      const { start, isExclusive } = this.#calls.shift()!;
      this.#isLocked = isExclusive;
      start();
    }
  }
}

function databaseClassOf(databases: Databases): object {
  return class Database {
    declare emit: (event: string, ...values: unknown[]) => void;
    readonly filename: string;
    readonly mode: number;
    readonly #queue: CallQueue = new CallQueue(databases);

    constructor(filename: string, ...rest: unknown[]) {
      if (typeof filename !== "string") throw new TypeError("String expected");
      const mode = Number.isInteger(rest[0]) ? (rest.shift() as number) : OPEN.readWrite | OPEN.create | 0x10000;
      const callback = typeof rest[0] === "function" ? (rest[0] as Callback) : undefined;
      [this.filename, this.mode] = [filename, mode];
      queues.set(this, this.#queue);
      if (mode & CONSTANTS.OPEN_SHAREDCACHE) databases.refuse("SQLite's shared cache");
      const options = { flags: mode, timeoutMs: TIMEOUT_MS, hasForeignKeys: false, hasQuotedStrings: true };
      databases.inThread(
        null,
        plain(() => new Connection(databases, filename, options)),
        (failure, connection) => {
          if (failure === null) this.#queue.connection = connection;
          report(this, callback, failure);
          if (failure !== null) return;
          this.emit("open");
          this.#queue.process();
        },
      );
    }

    get open(): boolean {
      return this.#queue.connection !== null;
    }

    exec(sql: string, callback?: Callback): this {
      if (typeof sql !== "string") throw new TypeError("Argument 0 must be a string");
      const queue = this.#queue;
      const done = (failure: SqliteFailure | null): void => report(this, callback, failure);
      function* executing(): Work<void> {
        yield* queue.connection!.executing(sql);
      }
      const work = databases.located(executing());
      queue.schedule(() => queue.perform(sql, work, done), true, done);
      return this;
    }

    close(callback?: Callback): this {
      const queue = this.#queue;
      const close = (): void => {
        if (queue.statements > 0)
          throw new SqliteFailure(
            RESULT_CODES["BUSY"]!,
            "unable to close due to unfinalized statements or unfinished backups",
          );
        queue.connection!.close();
        [queue.connection, queue.isClosed] = [null, true];
      };
      const done = (failure: SqliteFailure | null): void => {
        report(this, callback, failure);
        if (failure === null) this.emit("close");
      };
      queue.schedule(() => queue.perform(null, plain(close), done), true, done);
      return this;
    }

    wait(callback?: Callback): this {
      const done = (failure: SqliteFailure | null = null): void => report(this, callback, failure);
      this.#queue.schedule(done, true, done);
      return this;
    }

    serialize(callback?: () => void): this {
      return this.#inMode(true, callback);
    }

    parallelize(callback?: () => void): this {
      return this.#inMode(false, callback);
    }

    configure(option: string, value: unknown): this {
      const queue = this.#queue;
      if (option !== "busyTimeout" && option !== "trace") databases.refuse(`configure("${option}") of sqlite3`);
      if (option === "busyTimeout" && typeof value !== "number") throw new TypeError("Value must be an integer");
      const apply = (): void => {
        const connection = queue.connection!;
        if (option === "busyTimeout") connection.wasm.c["busy_timeout"](connection.handle, value);
        else connection.onStatement = value ? (text) => queueMicrotask(() => this.emit("trace", text)) : null;
      };
      queue.schedule(apply, false, (failure) => report(this, undefined, failure));
      return this;
    }

    loadExtension(): never {
      return databases.refuse("loadExtension() of sqlite3");
    }

    interrupt(): never {
      return databases.refuse("interrupt() of sqlite3");
    }

    #inMode(isSerial: boolean, callback: (() => void) | undefined): this {
      const queue = this.#queue;
      const before = queue.isSerial;
      queue.isSerial = isSerial;
      if (callback !== undefined) {
        callback.call(this);
        queue.isSerial = before;
      }
      queue.process();
      return this;
    }
  };
}

// biome-ignore lint/correctness/useYield: this work meets no lock
function* plain<T>(work: () => T): Work<T> {
  return work();
}
