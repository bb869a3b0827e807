/** One connection to MariaDB or MySQL. Every statement has a time limit, and every failure is a ServerError. */
import type * as mysql2 from "mysql2";
import { ServerError } from "../driver.ts";

export type Account = { readonly user: string; readonly password: string };

export type SessionOptions = {
  readonly client: Pick<typeof mysql2, "createConnection">;
  readonly account: Account;
  readonly timeoutMs: number;
};

/** A result row by column name. Every value is text, or null for SQL NULL. */
export type Row = { readonly [column: string]: string };

export const CONNECT_MS_MAX = 5_000;
/** The error numbers that mean a lost connection: the server is shutting down, has killed the session, or is full. */
const LOST = new Set([1040, 1053, 1317, 1927, 3169]);

/**
 * The settings of every session. The SQL mode fixes how literals are parsed, and lets every stored value be reinserted.
 */
const SETTINGS = `SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION', time_zone = '+00:00',
  autocommit = 1, sql_log_bin = 0, foreign_key_checks = 0, sql_quote_show_create = 1, sql_safe_updates = 0,
  sql_select_limit = 18446744073709551615, net_write_timeout = 3600`;

/**
 * The oldest supported version and extra session settings of each product. Before MariaDB 10.11, the SUPER privilege
 * bypasses read-only mode. Before MySQL 8.0.26, the replication variables have other names.
 */
const PRODUCTS = {
  MariaDB: { oldest: "10.11.0", settings: "max_statement_time = 0" },
  MySQL: { oldest: "8.0.26", settings: "max_execution_time = 0, sql_require_primary_key = 0" },
} as const;

/** Login options. Without TLS, MySQL's default authentication must fetch the server's key to encrypt the password. */
export const LOGIN = { allowPublicKeyRetrieval: true } as const;

function numberOf(version: string): number {
  return (/^(\d+)\.(\d+)\.(\d+)/.exec(version) ?? []).slice(1).reduce((sum, part) => 100 * sum + Number(part), 0);
}

/** Parses the product and version from the result of `VERSION()`. Throws ServerError if the version is too old. */
export function productOf(server: string, text: string): Pick<Session, "product" | "version"> {
  const product = text.includes("MariaDB") ? "MariaDB" : "MySQL";
  const { oldest } = PRODUCTS[product];
  if (numberOf(text) < numberOf(oldest))
    throw new ServerError("failed", server, `the manager needs ${product} ${oldest} or later, and it is ${text}`);
  return { product, version: numberOf(text) };
}

/** Reads "host:port" or "[IPv6]:port". Null for other text. */
export function parseServer(server: string): { readonly host: string; readonly port: number } | null {
  const [, bracketed, plain, digits] = /^(?:\[([\da-f:.]+)\]|([\w.-]{1,255})):([1-9]\d{0,4})$/i.exec(server) ?? [];
  const host = bracketed ?? plain;
  return host === undefined || Number(digits) > 65_535 ? null : { host, port: Number(digits) };
}

export function quoteName(name: string): string {
  return `\`${name.replaceAll("`", "``")}\``;
}

/** Quotes text as an SQL string literal. It relies on backslash escapes, which the SQL mode in `SETTINGS` leaves on. */
export function quoteText(text: string): string {
  return `'${text.replace(/['\\]/g, "$&$&").replaceAll("\0", "\\0")}'`;
}

export function integer(value: number): string {
  if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not an integer.`);
  return `${value}`;
}

export class Session {
  readonly server: string;
  readonly connection: mysql2.Connection;
  readonly #options: SessionOptions;
  readonly #waiting = new Set<(error: ServerError) => void>();
  #end: ServerError | null = null;
  hasTimedOut = false;
  product: "MariaDB" | "MySQL" = "MariaDB";
  /** The server's version as a number: 8.4.2 is 80402. */
  version = 0;

  private constructor(server: string, connection: mysql2.Connection, options: SessionOptions) {
    this.server = server;
    this.connection = connection;
    this.#options = options;
    connection.on("error", (error) => this.close(this.errorOf(error)));
    connection.on("end", () => this.close());
  }

  static async open(server: string, options: SessionOptions): Promise<Session> {
    const { client, account, timeoutMs } = options;
    const address = parseServer(server);
    if (address === null) throw new ServerError("failed", server, "a server is written as host:port");
    const connection = client.createConnection({
      ...address,
      ...LOGIN,
      user: account.user,
      password: account.password,
      charset: "utf8mb4",
      connectTimeout: 0,
      flags: ["-LOCAL_FILES"],
      typeCast: (field) => field.string("utf8"),
    });
    const session = new Session(server, connection, options);
    try {
      await session.within(
        (done, fail) => {
          connection.connect((error) => (error ? fail(error) : done(null)));
        },
        Math.min(timeoutMs, CONNECT_MS_MAX),
      );
      Object.assign(session, productOf(server, (await session.value("SELECT VERSION()"))!));
      await session.run(
        `${SETTINGS}, ${PRODUCTS[session.product].settings}`,
        "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
      );
    } catch (error) {
      session.close();
      throw error;
    }
    return session;
  }

  /** Opens another session to the same server. */
  sibling(): Promise<Session> {
    return Session.open(this.server, this.#options);
  }

  get isOpen(): boolean {
    return this.#end === null;
  }

  rows(sql: string): Promise<Row[]> {
    return this.#query(sql);
  }

  /** The first value of the first row; null if there is none. */
  async value(sql: string): Promise<string | null> {
    return Object.values((await this.rows(sql))[0] ?? {})[0] ?? null;
  }

  /** Runs a statement, and returns the number of rows that it changed. */
  async change(sql: string): Promise<number> {
    return (await this.#query<mysql2.ResultSetHeader>(sql)).affectedRows;
  }

  async run(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.#query(sql);
  }

  /**
   * Runs a statement that contains a password. The server's error may quote it, so a refusal is reported only by
   * `verb`.
   */
  async runWithPassword(verb: string, rest: string): Promise<void> {
    await this.run(`${verb} ${rest}`).catch((error: ServerError) => {
      if (error.code !== "failed") throw error;
      throw new ServerError("failed", this.server, `${verb} was refused. Check the accounts and their privileges`);
    });
  }

  /** Calls `start`, and waits for it to report a result. At the time limit, it closes the session and rejects. */
  within<T>(
    start: (done: (result: T) => void, fail: (error: unknown) => void) => void,
    limitMs: number = this.#options.timeoutMs,
  ): Promise<T> {
    if (this.#end !== null) return Promise.reject(this.#end);
    const timer = setTimeout(() => {
      this.hasTimedOut = true;
      this.close(new ServerError("unreachable", this.server, `no answer within ${limitMs} ms`));
    }, limitMs);
    let abort: (error: ServerError) => void;
    return new Promise<T>((resolve, reject) => {
      abort = reject;
      this.#waiting.add(reject);
      start(resolve, (error) => reject(this.errorOf(error)));
    }).finally(() => {
      clearTimeout(timer);
      this.#waiting.delete(abort);
    });
  }

  close(reason: ServerError = new ServerError("unreachable", this.server, "the connection was closed")): void {
    if (this.#end !== null) return;
    this.#end = reason;
    for (const abort of this.#waiting) abort(reason);
    // Send a quit command if the connection is idle. Otherwise the server logs a warning.
    if (this.#waiting.size === 0) this.connection.end(() => {});
    this.connection.destroy();
    // Destroy the socket: mysql2 only half-closes it, which would keep the process alive while a server is frozen.
    (this.connection as unknown as { stream: { destroy(): void } }).stream.destroy();
  }

  /**
   * Converts an error of mysql2 to a ServerError, and closes the session if the connection is lost. It omits `cause`,
   * because the original error holds the statement, which may contain a password.
   */
  errorOf(error: unknown): ServerError {
    const { errno = 0, sqlMessage, message, code } = error as mysql2.QueryError & { sqlMessage?: string };
    const isLost = !sqlMessage || LOST.has(errno);
    const failure = new ServerError(isLost ? "unreachable" : "failed", this.server, message || code);
    if (isLost) this.close(failure);
    return failure;
  }

  #query<T>(sql: string): Promise<T> {
    return this.within((done, fail) => {
      this.connection.query(sql, (error, result) => (error ? fail(error) : done(result as T)));
    });
  }
}
