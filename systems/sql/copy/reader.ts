/**
 * Parses the text or CSV input of COPY FROM, which may arrive in chunks of any size. A line is decoded from UTF-8 only
 * after it is split into fields.
 */
import { arrayOfBytes, type Bytes, bytesOfText } from "../../kit/byte-string.ts";
import { LimitError, SqlError } from "../errors.ts";
import { textOfWire } from "../types/index.ts";
import { CONTROLS, type CopyFormat } from "./format.ts";

/** Maximum length of an input line of COPY. It is enough for the largest row with every byte escaped. */
const LINE_BYTES_MAX = 4 << 20;

export function malformedCopy(message: string): SqlError {
  return new SqlError("22P04", message);
}

export class CopyReader {
  readonly #format: CopyFormat;
  readonly #null: Bytes;
  /** The bytes of the current, incomplete line that arrived in earlier chunks. */
  #pending: Bytes = "";
  /** The line ending of the input, or null until it is known. As in Postgres, all lines must end like the first. */
  #ending: "\n" | "\r" | "\r\n" | null = null;
  #isAfterReturn = false;
  #isEscaped = false;
  #isQuoted = false;
  /** True once the end-of-data line `\.` has been read. Later input is ignored. */
  #isDone = false;

  constructor(format: CopyFormat) {
    this.#format = format;
    this.#null = bytesOfText(format.nullText);
  }

  /** Consumes a chunk of input, and yields the lines that it completes. A null `chunk` marks the end of the input. */
  *lines(chunk: Bytes | null): Iterable<Bytes> {
    if (chunk === null) {
      if (this.#isDone) return;
      if (this.#isAfterReturn && this.#ending === "\r\n") throw this.#stray("carriage return");
      if (this.#pending !== "" && this.#pending !== "\\.") yield this.#pending;
      return;
    }
    let start = 0;
    for (let at = 0; at < chunk.length && !this.#isDone; at++) {
      const role = this.#step(chunk[at]!);
      if (role === "data") continue;
      const line = this.#pending + chunk.slice(start, at);
      [this.#pending, start] = ["", at + 1];
      if (role === "skipped") continue;
      if (line === "\\.") this.#isDone = true;
      else yield line;
    }
    if (!this.#isDone) this.#pending += chunk.slice(start);
    if (this.#pending.length > LINE_BYTES_MAX)
      throw new LimitError(`a line of COPY can have at most ${LINE_BYTES_MAX} bytes`);
  }

  fields(line: Bytes): (string | null)[] {
    return this.#format.isCsv ? this.#csvFields(line) : this.#textFields(line);
  }

  #step(byte: string): "data" | "end" | "skipped" {
    const { isCsv, quote, escape: escaper } = this.#format;
    if (this.#isAfterReturn) {
      this.#isAfterReturn = false;
      const ending = byte === "\n" ? "\r\n" : "\r";
      if ((this.#ending ??= ending) !== ending) throw this.#stray(byte === "\n" ? "newline" : "carriage return");
      if (byte === "\n") return "skipped";
    }
    if (this.#isEscaped) this.#isEscaped = false;
    else if (isCsv && byte === quote) this.#isQuoted = !this.#isQuoted;
    else if (isCsv ? this.#isQuoted : byte === "\\") this.#isEscaped = !isCsv || byte === escaper;
    else if (byte === "\n" || byte === "\r") {
      this.#isAfterReturn = byte === "\r";
      if (byte === "\n" ? (this.#ending ??= byte) === byte : this.#ending !== "\n") return "end";
      throw this.#stray(byte === "\n" ? "newline" : "carriage return");
    }
    return "data";
  }

  #stray(what: string): SqlError {
    return malformedCopy(`${this.#format.isCsv ? "unquoted" : "literal"} ${what} found in data`);
  }

  #textFields(line: Bytes): (string | null)[] {
    const { delimiter } = this.#format;
    const fields: (string | null)[] = [];
    for (let at = 0, start = 0; start <= line.length; at++) {
      if (line[at] === "\\" && at + 1 < line.length) at++;
      else if (at === line.length || line[at] === delimiter) {
        const raw = line.slice(start, at);
        fields.push(
          raw === this.#null ? null : textOf(raw.replace(/\\(?:([0-7]{1,3})|x([\da-fA-F]{1,2})|(.?))/gs, unescaped)),
        );
        start = at + 1;
      }
    }
    return fields;
  }

  #csvFields(line: Bytes): (string | null)[] {
    const { delimiter, quote, escape: escaper, forceNotNull, forceNull } = this.#format;
    const fields: (string | null)[] = [];
    let field = "";
    let isQuoted = false;
    let hadQuote = false;
    for (let at = 0; at <= line.length; at++) {
      const byte = line[at];
      const next = line[at + 1];
      if (isQuoted && byte === undefined) throw malformedCopy("unterminated CSV quoted field");
      if (isQuoted && byte === escaper && (next === quote || next === escaper)) field += line[++at];
      else if (byte === quote) [isQuoted, hadQuote] = [!isQuoted, true];
      else if (isQuoted || (byte !== undefined && byte !== delimiter)) field += byte;
      else {
        const mayBeNull = hadQuote ? forceNull[fields.length] : !forceNotNull[fields.length];
        fields.push(mayBeNull && field === this.#null ? null : textOf(field));
        [field, hadQuote] = ["", false];
      }
    }
    return fields;
  }
}

function unescaped(_: string, octal?: string, hex?: string, other: string = ""): string {
  if (other === ".") throw malformedCopy("end-of-copy marker corrupt");
  if (octal === undefined && hex === undefined) return CONTROLS[other] ?? other;
  return String.fromCharCode(Number.parseInt(octal ?? hex!, octal === undefined ? 16 : 8) & 255);
}

function textOf(bytes: Bytes): string {
  return /^[\t-~]*$/.test(bytes) ? bytes : textOfWire(arrayOfBytes(bytes));
}
