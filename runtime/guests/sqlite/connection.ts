/** A connection to a SQLite database, as the three Node interfaces share it. */
import { SqliteFailure } from "./failure.ts";
import { Statement } from "./statement.ts";
import type { Vfs } from "./vfs.ts";
import type { Wasm } from "./wasm.ts";

/** Integers are bigints, and floats are numbers. */
export type Value = null | bigint | number | string | Uint8Array;

/** What a connection needs of the program that has opened it. */
export type Owner = {
  readonly vfs: Vfs;
  readonly connections: Set<Connection>;
  onOpen(connection: Connection): void;
  /** Called when a statement starts. The result is called with its outcome. Null if no one listens. */
  announce(connection: Connection, text: () => string): ((outcome: string) => void) | null;
  /** Throws for a feature that is not simulated. */
  refuse(what: string): never;
};

export type OpenOptions = {
  readonly flags: number;
  readonly timeoutMs: number;
  readonly hasForeignKeys: boolean;
  /** Whether "text" in double quotes may be a string. */
  readonly hasQuotedStrings: boolean;
  /** better-sqlite3 is built with SQLITE_DEFAULT_WAL_SYNCHRONOUS=1 and SQLITE_ENABLE_UPDATE_DELETE_LIMIT. */
  readonly isBetterSqlite?: boolean;
};

export const OPEN = { readOnly: 1, readWrite: 2, create: 4, uri: 0x40 } as const;

const CONFIG = { foreignKeys: 1002, quotedStringsInData: 1013, quotedStringsInSchema: 1014 };
/** Programs leave their statements to the garbage collector. Older ones are finalized, and prepared again if needed. */
const PREPARED_MAX = 500;
const ABSENT = /^no such (?:module: (fts[34]|geopoly)|function: (soundex|load_extension))$/i;

export class Connection {
  readonly owner: Owner;
  readonly wasm: Wasm;
  /** Empty for a database in memory. */
  readonly path: string;
  /** Those that SQLite has compiled, oldest first. */
  readonly prepared: Set<Statement> = new Set();
  /** What a function of the program has thrown in the present statement. */
  thrown: { readonly error: unknown } | null = null;
  /** Gets each statement with its values. */
  onStatement: ((text: string) => void) | null = null;
  #handle: number;
  readonly #isBetterSqlite: boolean;
  #hasChosenSyncs = false;

  /** Throws SqliteFailure. */
  constructor(owner: Owner, name: string, options: OpenOptions) {
    const { wasm } = owner.vfs;
    const { c, scratch } = wasm;
    this.owner = owner;
    this.wasm = wasm;
    if (wasm.broken !== null) throw wasm.broken.error;
    if (/^file:.*[?&](?:cache=shared|vfs=)/.test(name)) owner.refuse("SQLite with cache=shared or another vfs");
    const code: number = wasm.using(name, (at) => c["open_v2"](at, scratch, options.flags, 0));
    this.#handle = wasm.int(scratch);
    if (code !== 0) {
      const failure = new SqliteFailure(code, wasm.text(c["errstr"](code))!);
      c["close_v2"](this.#handle);
      throw failure;
    }
    this.path = wasm.using("main", (at) => wasm.text(c["db_filename"](this.#handle, at))) ?? "";
    this.#isBetterSqlite = options.isBetterSqlite ?? false;
    const configure = (option: number, isOn: boolean): void =>
      c["_wasm_db_config_ip"](this.#handle, option, Number(isOn), 0);
    c["extended_result_codes"](this.#handle, 1);
    c["busy_timeout"](this.#handle, options.timeoutMs);
    configure(CONFIG.foreignKeys, options.hasForeignKeys);
    configure(CONFIG.quotedStringsInData, options.hasQuotedStrings);
    configure(CONFIG.quotedStringsInSchema, options.hasQuotedStrings);
    // The default of native builds.
    this.quietly("PRAGMA page_size = 4096");
    owner.connections.add(this);
    owner.onOpen(this);
  }

  /** Throws what has ended the program, if that happened within SQLite. */
  get handle(): number {
    if (this.wasm.broken !== null) throw this.wasm.broken.error;
    return this.#handle;
  }

  get isOpen(): boolean {
    return this.#handle !== 0;
  }

  get isInTransaction(): boolean {
    return this.isOpen && this.wasm.c["get_autocommit"](this.handle) === 0;
  }

  get changes(): number {
    return this.wasm.c["changes"](this.handle);
  }

  get totalChanges(): number {
    return this.wasm.c["total_changes"](this.handle);
  }

  get lastRowId(): bigint {
    return this.wasm.c["last_insert_rowid"](this.handle);
  }

  /** The first statement of the text, or null if it has none, and the text after it. Throws SqliteFailure. */
  prepare(sql: string): { readonly statement: Statement | null; readonly rest: string } {
    const { handle, rest } = this.compile(sql);
    return { statement: handle === 0 ? null : new Statement(this, handle), rest };
  }

  compile(sql: string): { readonly handle: number; readonly rest: string } {
    const { wasm } = this;
    const { c, scratch } = wasm;
    this.applyDefaults(sql);
    if (this.prepared.size > PREPARED_MAX) for (const each of this.prepared) if (each.evict()) break;
    const found = wasm.using(sql, (at, length) => {
      const code: number = c["prepare_v2"](this.handle, at, length + 1, scratch, scratch + 4);
      return { code, handle: wasm.int(scratch), rest: code === 0 ? (wasm.text(wasm.int(scratch + 4)) ?? "") : "" };
    });
    if (found.code === 0) return found;
    const failure = this.failure(found.code);
    const isLimited = /^\s*(?:update|delete)\b/i.test(sql) && /^near "(?:limit|order)"/i.test(failure.message);
    if (isLimited && this.#isBetterSqlite) this.owner.refuse("SQLite's UPDATE or DELETE with ORDER BY or LIMIT");
    this.owner.announce(this, () => sql)?.(failure.outcome);
    throw failure;
  }

  /** Runs all statements of the text. It yields whenever one meets a lock; see `Statement.stepping`. */
  *executing(sql: string): Generator<number, void, boolean> {
    for (let rest = sql; rest !== ""; ) {
      const next = yield* this.waiting(() => this.prepare(rest));
      rest = next.rest;
      if (next.statement === null) continue;
      try {
        while (yield* next.statement.stepping());
      } finally {
        next.statement.finalize();
      }
    }
  }

  /**
   * Repeats a call that fails because another connection has a lock. It yields how long SQLite would wait in all, and
   * goes on if it gets true.
   */
  *waiting<T>(call: () => T): Generator<number, T, boolean> {
    const { vfs } = this.owner;
    for (;;) {
      vfs.sleptUs = 0;
      try {
        return call();
      } catch (error) {
        if (!(error instanceof SqliteFailure && error.isBusy && vfs.sleptUs > 0 && (yield vfs.sleptUs))) throw error;
      }
    }
  }

  /** Called before each statement is compiled, and before it starts. */
  applyDefaults(sql: string): void {
    if (!this.#isBetterSqlite || this.#hasChosenSyncs) return;
    this.#hasChosenSyncs = /\bpragma\s+(?:main\.)?synchronous\s*[=(]/i.test(sql);
    if (this.#hasChosenSyncs || !this.owner.vfs.logged.has(this.path) || this.isInTransaction) return;
    this.quietly("PRAGMA synchronous = 1");
    this.#hasChosenSyncs = true;
  }

  /** Runs a statement that is not the program's, and ignores its result. */
  quietly(sql: string): void {
    this.wasm.using(sql, (at) => this.wasm.c["exec"](this.handle, at, 0, 0, 0));
  }

  /** The error of the call that has just returned this code. */
  failure(code: number): SqliteFailure {
    const message = this.wasm.text(this.wasm.c["errmsg"](this.handle))!;
    const absent = ABSENT.exec(message);
    if (absent !== null) this.owner.refuse(`SQLite's ${absent[1] ?? absent[2]}`);
    return new SqliteFailure(code, message, this.wasm.text(this.wasm.c["errstr"](code))!);
  }

  close(): void {
    if (!this.isOpen) return;
    for (const statement of this.prepared) statement.finalize();
    this.wasm.c["close_v2"](this.handle);
    this.#handle = 0;
    this.owner.connections.delete(this);
  }
}

/** For the synchronous interfaces. No other connection can release its lock while the only thread waits. */
export function atOnce<T>(work: Generator<number, T, boolean>): T {
  for (;;) {
    const step = work.next(false);
    if (step.done) return step.value;
  }
}
