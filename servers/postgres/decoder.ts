/**
 * Postgres's protocol as SQL with its parameters filled in, and as "INSERT 0 1: {id: 2}". A request ends with Query or
 * Sync, and its response with ReadyForQuery.
 */
import { type Parser, type Protocol, readable } from "../kit/reader.ts";

/** The text of the startup, to which the server responds as to a query. */
export const CONNECT = "(connect)";

/** The text of a request that executes nothing. */
export const PREPARE = "(prepare)";

const NEGOTIATIONS = [80_877_103, 80_877_104];
const ROWS_SHOWN = 20;

export function isPostgres(bytes: Buffer): boolean {
  if (bytes.length < 8 || bytes.readUInt16BE(0) !== 0) return false;
  return bytes.readInt32BE(4) >> 16 === 3 || NEGOTIATIONS.includes(bytes.readInt32BE(4));
}

export function postgres(): Protocol {
  let isNegotiating = false;
  let isStarted = false;
  const statements = new Map<string, string>();
  let [sent, results, rows, columns]: [string[], string[], string[], string[]] = [[], [], [], []];

  const request: Parser = (bytes) => {
    if (!isStarted) {
      if (bytes.length < 8 || bytes.length < bytes.readInt32BE(0)) return undefined;
      isNegotiating = NEGOTIATIONS.includes(bytes.readInt32BE(4));
      isStarted = !isNegotiating;
      return { length: bytes.readInt32BE(0), ...(isStarted ? { text: CONNECT } : {}) };
    }
    return framed(bytes, (type, body) => {
      if (type === "Q") return body.text();
      if (type === "P") statements.set(body.text(), body.text());
      if (type === "B") sent.push(bound(body, statements));
      if (type !== "S") return undefined;
      const text = sent.join("; ") || PREPARE;
      sent = [];
      return text;
    });
  };

  const response: Parser = (bytes) => {
    if (isNegotiating) {
      isNegotiating = false;
      return { length: 1 };
    }
    return framed(bytes, (type, body) => {
      if (type === "T") columns = body.columns();
      if (type === "D" && rows.length <= ROWS_SHOWN) rows.push(rowText(body.row(readable), columns));
      if (type === "E") results.push(errorText(body));
      if (type === "C") results.push(resultText(body.text(), rows.splice(0)));
      if (type !== "Z") return undefined;
      const text = results.join("; ") || "ready";
      [results, rows] = [[], []];
      return text;
    });
  };
  return { name: "postgres", request, response };
}

function framed(bytes: Buffer, read: (type: string, body: Fields) => string | undefined): ReturnType<Parser> {
  if (bytes.length < 5) return undefined;
  const length = 1 + bytes.readInt32BE(1);
  if (length > bytes.length) return undefined;
  const text = read(bytes.toString("latin1", 0, 1), new Fields(bytes.subarray(5, length)));
  return text === undefined ? { length } : { length, text };
}

function bound(body: Fields, statements: ReadonlyMap<string, string>): string {
  const [, name] = [body.text(), body.text()];
  body.list(() => body.skipping(null, 2));
  const values = body.row(readable);
  return (statements.get(name) ?? name).replace(/\$(\d+)/g, (placeholder, number: string) => {
    const value = values[Number(number) - 1];
    return value === undefined ? placeholder : value === null ? "NULL" : `'${value.replaceAll("'", "''")}'`;
  });
}

function rowText(values: readonly (string | null)[], columns: readonly string[]): string {
  return `{${values.map((value, i) => `${columns[i] ?? i + 1}: ${value}`).join(", ")}}`;
}

function resultText(tag: string, rows: readonly string[]): string {
  if (rows.length === 0) return tag === "SELECT 0" ? "no rows" : tag;
  const shown = `${rows.slice(0, ROWS_SHOWN).join(", ")}${rows.length > ROWS_SHOWN ? ", …" : ""}`;
  return tag.startsWith("SELECT") ? shown : `${tag}: ${shown}`;
}

function errorText(body: Fields): string {
  const fields = new Map<string, string>();
  for (let field = body.text(); field !== ""; field = body.text()) fields.set(field[0]!, field.slice(1));
  return `ERROR ${fields.get("C")}: ${fields.get("M")}`;
}

/** Reads the fields of one message in order. Throws RangeError beyond its end. */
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

  /** The names in a RowDescription. */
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
