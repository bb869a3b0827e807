/**
 * Decodes Postgres's protocol: requests as SQL with the parameters filled in, and responses as texts such as "INSERT 0
 * 1: {id: 2}". A request ends with Query or Sync, and its response ends with ReadyForQuery.
 */
import { SQL_ADVICE } from "../kit/advice.ts";
import {
  type Decoder,
  type Failure,
  type Parser,
  type Protocol,
  type Request,
  type Response,
  readable,
  type Wrapping,
} from "../kit/reader.ts";
import { shownSql } from "../kit/shown-sql.ts";
import { sqliteStatement } from "../sqlite/statement.ts";
import { combined, EMPTY, HOUSEKEEPING, UNKNOWN } from "../kit/statement.ts";
import { postgresStatement } from "./statement.ts";
import { executing, message, messagesIn, SYNC, typeOf } from "./wire.ts";

/** The decoded text of a connection's startup message, which is treated as a request with a response. */
export const CONNECT = "(connect)";

/** The decoded text of a request that only prepares statements, and executes nothing. */
export const PREPARE = "(prepare)";

export const NEGOTIATIONS: readonly number[] = [80_877_103, 80_877_104];
const ROWS_SHOWN = 20;
const ERRORS: { readonly [code: string]: Response["error"] } = {
  40001: "conflict",
  "40P01": "conflict",
  23505: "duplicate",
};
const LOCK_NOT_AVAILABLE = "55P03";
const TIMEOUT = ["SERROR", "VERROR", "C57014", "Mcanceling statement due to statement timeout", ""];
const FAILURE: Failure = {
  // Send a statement that really fails, so that the server aborts the transaction as it would after a timeout.
  request: message("Q", "SELECT 1/0"),
  reply: (received) => {
    const ready = received.subarray(-6);
    return ready.toString("latin1", 0, 5) === "Z\0\0\0\x05"
      ? Buffer.concat([message("E", ...TIMEOUT), ready])
      : undefined;
  },
};
/** Runs `sql` as a named statement, because a Query would discard the client's unnamed one, which it may still need. */
const ownRequest = (sql: string): Buffer => Buffer.concat([...executing(sql), SYNC]);
export const WRAPPING: Wrapping = {
  begin: ownRequest("BEGIN"),
  commit: ownRequest("COMMIT"),
  reply: (received) => {
    const all = [...messagesIn(received)].map(([, start, end]) => received.subarray(start - 5, end));
    const [begun, done, committed] = [...all.keys()].filter((i) => typeOf(all[i]!) === "Z");
    if (committed === undefined) return undefined;
    // Remove only the replies to the added messages. Notifications, and the error of a deferred constraint, still reach
    // the client.
    const isOwn = (each: Buffer, i: number): boolean =>
      (i <= begun! || (i >= done! && i < committed)) && "123CZ".includes(typeOf(each));
    return Buffer.concat([...all.filter((each, i) => !isOwn(each, i)), received.subarray(Buffer.concat(all).length)]);
  },
};

export function isPostgres(bytes: Buffer): boolean {
  if (bytes.length < 8 || bytes.readUInt16BE(0) !== 0) return false;
  return bytes.readInt32BE(4) >> 16 === 3 || NEGOTIATIONS.includes(bytes.readInt32BE(4));
}

export function postgres(): Protocol {
  let isNegotiating = false;
  let isStarted = false;
  const statements = new Map<string, string>();
  const sent: Request[] = [];
  let results: string[] = [];
  let rows: string[] = [];
  let columns: string[] = [];
  let error: Response["error"];
  let code: string | undefined;
  let executes = false;

  const request: Parser<Request> = (bytes) => {
    if (!isStarted) {
      if (bytes.length < 8 || bytes.length < bytes.readInt32BE(0)) return undefined;
      isNegotiating = NEGOTIATIONS.includes(bytes.readInt32BE(4));
      isStarted = !isNegotiating;
      return {
        length: bytes.readInt32BE(0),
        value: isStarted ? { text: CONNECT, statement: () => HOUSEKEEPING } : undefined,
      };
    }
    return framed<Request>(bytes, (type, body) => {
      if (type === "Q") {
        const text = body.text();
        return { text, statement: () => postgresStatement(text) };
      }
      if (type === "P") statements.set(body.text(), body.text());
      if (type === "B") sent.push(bound(body, statements));
      executes ||= type === "E";
      if (type !== "S") return "PBE".includes(type) ? "part" : undefined;
      const all = sent.splice(0);
      // An Execute without a Bind continues an earlier portal, so its effects are unknown.
      const other = executes ? UNKNOWN : EMPTY;
      executes = false;
      if (all.length === 0) return { text: PREPARE, statement: () => other };
      const text = all.map((each) => each.text).join("; ") || PREPARE;
      return { text, statement: () => combined(all.map(({ statement }) => statement())) };
    });
  };

  const response: Parser<Response> = (bytes) => {
    if (isNegotiating) {
      isNegotiating = false;
      return { length: 1 };
    }
    return framed<Response>(bytes, (type, body) => {
      if (type === "T") columns = body.columns();
      if (type === "D" && rows.length <= ROWS_SHOWN) rows.push(rowText(body.row(readable), columns));
      if (type === "E") {
        const fields = errorFields(body);
        results.push(`ERROR ${fields.get("C")}: ${fields.get("M")}`);
        code = fields.get("C");
        error = ERRORS[code!] ?? "other";
      }
      if (type === "C") results.push(resultText(body.text(), rows.splice(0)));
      if (type !== "Z") return undefined;
      const value = {
        text: results.join("; ") || "ready",
        isInTransaction: bytes.toString("latin1", 5, 6) !== "I",
        error,
        ...(error && code === LOCK_NOT_AVAILABLE && { isContended: true }),
      };
      [results, rows, error] = [[], [], undefined];
      return value;
    });
  };
  return {
    name: "postgres",
    request,
    response,
    failure: FAILURE,
    wrapping: WRAPPING,
    advice: SQL_ADVICE,
  };
}

function framed<T>(bytes: Buffer, read: (type: string, body: Fields) => T | "part" | undefined): ReturnType<Parser<T>> {
  if (bytes.length < 5) return undefined;
  const length = 1 + bytes.readInt32BE(1);
  if (length > bytes.length) return undefined;
  return { length, value: read(bytes.toString("latin1", 0, 1), new Fields(bytes.subarray(5, length))) };
}

function bound(body: Fields, statements: ReadonlyMap<string, string>): Request {
  const [, name] = [body.text(), body.text()];
  body.list(() => body.skipping(null, 2));
  const values = body.row(readable);
  const sql = statements.get(name);
  const text = (sql ?? name).replace(/\$(\d+)/g, (placeholder, number: string) => {
    const value = values[Number(number) - 1];
    return value === undefined ? placeholder : value === null ? "NULL" : `'${value.replaceAll("'", "''")}'`;
  });
  return { text, statement: () => (sql === undefined ? UNKNOWN : postgresStatement(sql)) };
}

function rowText(values: readonly (string | null)[], columns: readonly string[]): string {
  return `{${values.map((value, i) => `${columns[i] ?? i + 1}: ${value}`).join(", ")}}`;
}

function resultText(tag: string, rows: readonly string[]): string {
  if (rows.length === 0) return tag === "SELECT 0" ? "no rows" : tag;
  const shown = `${rows.slice(0, ROWS_SHOWN).join(", ")}${rows.length > ROWS_SHOWN ? ", …" : ""}`;
  return tag.startsWith("SELECT") ? shown : `${tag}: ${shown}`;
}

function errorFields(body: Fields): Map<string, string> {
  const fields = new Map<string, string>();
  for (let field = body.text(); field !== ""; field = body.text()) fields.set(field[0]!, field.slice(1));
  return fields;
}

/** Reads the fields of one Postgres message in order. Throws RangeError when reading past the end. */
export class Fields {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  text(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    if (end < 0) throw new RangeError("a text does not end");
    return this.skipping(this.#bytes.toString("utf8", this.#at, end), end + 1 - this.#at);
  }

  /** Reads the column names of a RowDescription. */
  columns(): string[] {
    return this.list(() => this.skipping(this.text(), 18));
  }

  row(textOf: (bytes: Buffer) => string = String): (string | null)[] {
    return this.list(() => {
      const length = this.skipping(this.#bytes.readInt32BE(this.#at), 4);
      return length < 0 ? null : this.skipping(textOf(this.#bytes.subarray(this.#at, this.#at + length)), length);
    });
  }

  list<T>(item: () => T): T[] {
    return Array.from({ length: this.skipping(this.#bytes.readUInt16BE(this.#at), 2) }, item);
  }

  skipping<T>(result: T, count: number): T {
    this.#at += count;
    return result;
  }
}

export const DECODER: Decoder = {
  open: (sent) => (isPostgres(sent) && sent.readInt32BE(0) <= sent.length ? postgres() : null),
  // Use SQLite's tokenizer, which is close enough, because Postgres's parser rejects the truncated texts in a trace.
  shown: shownSql(sqliteStatement, [CONNECT, PREPARE]),
};
