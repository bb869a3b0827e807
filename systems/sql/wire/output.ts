/** Collects the server's messages, so that a batch of them takes one write. */
import { setU32 } from "../../kit/bytes.ts";
import { utf8Length, writeText } from "../../kit/text.ts";
import type { ErrorFields, SqlError } from "../errors.ts";
import type { ResultColumn, Row } from "../execution.ts";

export type Severity = "FATAL" | "ERROR" | "WARNING" | "NOTICE";

const BYTES_FIRST = 1_024;
/** A larger buffer is not kept after its write. */
const BYTES_KEPT = 1 << 18;
const FIELDS = {
  detail: "D",
  hint: "H",
  where: "W",
  schema: "s",
  table: "t",
  column: "c",
  constraint: "n",
  routine: "R",
} as const;

export class Output {
  length = 0;
  #bytes = new Uint8Array(BYTES_FIRST);
  /** Where the open message starts, or -1. */
  #start = -1;

  /** The complete messages. The bytes are valid until the next message. */
  take(): Uint8Array {
    const bytes = this.#bytes.subarray(0, this.#start < 0 ? this.length : this.#start);
    if (this.#bytes.length > BYTES_KEPT) this.#bytes = new Uint8Array(BYTES_FIRST);
    this.length = 0;
    this.#start = -1;
    return bytes;
  }

  /** Opens a message. One that an error has left open is dropped. */
  begin(type: string): this {
    if (this.#start >= 0) this.length = this.#start;
    this.#start = this.length;
    return this.letter(type).i32(0);
  }

  end(): void {
    setU32(this.#bytes, this.#start + 1, this.length - this.#start - 1);
    this.#start = -1;
  }

  letter(letter: string): this {
    this.#reserve(1)[this.length++] = letter.charCodeAt(0);
    return this;
  }

  i16(value: number): this {
    const bytes = this.#reserve(2);
    bytes[this.length++] = value >> 8;
    bytes[this.length++] = value;
    return this;
  }

  i32(value: number): this {
    setU32(this.#reserve(4), this.length, value);
    this.length += 4;
    return this;
  }

  /** Text without a terminator. */
  raw(text: string): this {
    const room = text.length < BYTES_FIRST ? 3 * text.length : utf8Length(text);
    this.length = writeText(this.#reserve(room), this.length, text);
    return this;
  }

  text(text: string): this {
    return this.raw(text).letter("\0");
  }

  /** RowDescription, or NoData. */
  columns(columns: readonly ResultColumn[] | null, isBinary: readonly boolean[]): void {
    this.begin(columns === null ? "n" : "T");
    if (columns !== null) this.i16(columns.length);
    for (const [i, { name, type, modifier, tableOid = 0, attribute = 0 }] of (columns ?? []).entries()) {
      this.text(name).i32(tableOid).i16(attribute);
      this.i32(type.oid).i16(type.length).i32(modifier);
      this.i16(isBinary[i] === true ? 1 : 0);
    }
    this.end();
  }

  row(row: Row, columns: readonly ResultColumn[], isBinary: readonly boolean[], zoneUs = 0): void {
    this.begin("D").i16(columns.length);
    for (let i = 0; i < columns.length; i++) {
      const value = row[i] ?? null;
      const start = this.i32(-1).length;
      if (value === null) continue;
      const { type } = columns[i]!;
      if (isBinary[i] === true) this.#append(type.encode(value));
      else this.raw(type.format(value, zoneUs));
      setU32(this.#bytes, start - 4, this.length - start);
    }
    this.end();
  }

  /** ErrorResponse or NoticeResponse. `sql` is the text that the error's position refers to. */
  report(severity: Severity, { code, message, fields }: SqlError, sql: string): void {
    const field = (letter: string, text: string | undefined): void => {
      if (text !== undefined) this.letter(letter).text(text.replaceAll("\0", "\\0"));
    };
    this.begin(severity === "FATAL" || severity === "ERROR" ? "E" : "N");
    field("S", severity);
    field("V", severity);
    field("C", code);
    field("M", message);
    field("P", positionOf(fields, sql));
    for (const name of Object.keys(FIELDS) as (keyof typeof FIELDS)[]) field(FIELDS[name], fields[name]);
    this.letter("\0").end();
  }

  #append(bytes: Uint8Array): void {
    this.#reserve(bytes.length).set(bytes, this.length);
    this.length += bytes.length;
  }

  #reserve(count: number): Uint8Array {
    if (this.length + count <= this.#bytes.length) return this.#bytes;
    const larger = new Uint8Array(Math.max(2 * this.#bytes.length, this.length + count));
    larger.set(this.#bytes.subarray(0, this.length));
    this.#bytes = larger;
    return larger;
  }
}

/** Clients expect a count of characters, from 1. */
function positionOf({ position = -1 }: ErrorFields, sql: string): string | undefined {
  if (position < 0) return undefined;
  let characters = 1;
  let bytes = 0;
  for (const character of sql) {
    if (bytes >= position) break;
    bytes += utf8Length(character);
    characters += 1;
  }
  return String(characters);
}
