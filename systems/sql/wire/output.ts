/** Encodes the server's protocol messages into a buffer, so that a batch of them needs only one socket write. */
import { setU32 } from "../../kit/bytes.ts";
import { utf8Length, writeText } from "../../kit/text.ts";
import type { ErrorFields, SqlError } from "../errors.ts";
import type { ResultColumn, Row } from "../execution.ts";

export type Severity = "FATAL" | "ERROR" | "WARNING" | "NOTICE";

const BYTES_FIRST = 1_024;
/** A buffer that has grown beyond this size is replaced by a small one once its contents are taken. */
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
  /** Offset in the buffer of the message being written, or -1 if no message is open. */
  #start = -1;

  /**
   * Returns the bytes of all complete messages, and empties the buffer. The bytes are valid only until the next message
   * is written.
   */
  take(): Uint8Array {
    const bytes = this.#bytes.subarray(0, this.#start < 0 ? this.length : this.#start);
    if (this.#bytes.length > BYTES_KEPT) this.#bytes = new Uint8Array(BYTES_FIRST);
    this.length = 0;
    this.#start = -1;
    return bytes;
  }

  /** Starts a message of the given type. An unfinished previous message, left behind by an error, is discarded. */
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

  /** Writes text as UTF-8, without a terminating zero byte. */
  raw(text: string): this {
    const room = text.length < BYTES_FIRST ? 3 * text.length : utf8Length(text);
    this.length = writeText(this.#reserve(room), this.length, text);
    return this;
  }

  text(text: string): this {
    return this.raw(text).letter("\0");
  }

  /** Writes a RowDescription message, or NoData if `columns` is null. */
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

  /** Writes an ErrorResponse or a NoticeResponse. `sql` is the text that the error's position refers to. */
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

/**
 * Converts an error's byte offset in `sql` to the 1-based character position that clients expect. Returns undefined if
 * the error has no position.
 */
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
