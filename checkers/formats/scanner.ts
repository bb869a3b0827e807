/** Scans the characters, tokens and strings of EDN or JSON text that arrives in chunks. */
import { HistoryError, show } from "../history.ts";
import { HISTORY_LIMITS, limitError } from "./limits.ts";

/** What `peek` returns at the end of the text. */
export const END = -1;
export const QUOTE = 34;
export const COMMA = 44;
export const BACKSLASH = 92;
const LINE_FEED = 10;
const SEMICOLON = 59;

export class Scanner {
  readonly #chunks: Iterator<string>;
  readonly #hasComments: boolean;
  #buffer = "";
  #at = 0;
  /** The number of characters in all chunks before the current one. */
  #passed = 0;
  #entry: { readonly start: number; readonly line: number } | undefined;
  line = 1;

  constructor(chunks: Iterable<string>, hasComments: boolean) {
    this.#chunks = chunks[Symbol.iterator]();
    this.#hasComments = hasComments;
  }

  peek(): number {
    while (this.#at >= this.#buffer.length) {
      this.#requireEntryLength();
      const next = this.#chunks.next();
      if (next.done === true) return END;
      this.#passed += this.#buffer.length;
      this.#buffer = next.value;
      this.#at = 0;
    }
    return this.#buffer.charCodeAt(this.#at);
  }

  take(): number {
    const code = this.peek();
    if (code === LINE_FEED) this.line += 1;
    this.#at += 1;
    return code;
  }

  /** Returns the unread part of the current chunk. */
  rest(): string {
    return this.#buffer.slice(this.#at);
  }

  /**
   * Marks the start of a history entry. Until `endEntry`, reading past the length limit of one entry throws
   * HistoryError.
   */
  beginEntry(): void {
    this.#entry = { start: this.#passed + this.#at, line: this.line };
  }

  endEntry(): void {
    this.#requireEntryLength();
    this.#entry = undefined;
  }

  /**
   * Skips white space, EDN comments and, if `commaIsBlank`, commas. Returns the next character code without consuming
   * it.
   */
  skipBlank(commaIsBlank: boolean): number {
    for (;;) {
      const code = this.peek();
      if (code === SEMICOLON && this.#hasComments) {
        while (this.peek() !== END && this.peek() !== LINE_FEED) this.take();
      } else if (code === 32 || (code >= 9 && code <= 13) || code === 0xfeff || (code === COMMA && commaIsBlank)) {
        this.take();
      } else {
        return code;
      }
    }
  }

  /** Reads up to the next delimiter. With `atLeastOne`, the first character is consumed even if it is a delimiter. */
  readToken(atLeastOne: boolean): string {
    const first = atLeastOne && this.peek() !== END ? String.fromCharCode(this.take()) : "";
    return first + this.readUntil(isDelimiter);
  }

  /** Reads a quoted string and decodes its escapes. The next character must be the opening quote. */
  readString(): string {
    const line = this.line;
    this.take();
    let text = "";
    for (;;) {
      text += this.readUntil(endsPlainText);
      const code = this.take();
      if (code === QUOTE) return text;
      if (code === END) throw this.cut(`the end of the string of line ${line}`);
      text += this.#readEscape();
    }
  }

  /** Reads up to, but not including, the first character that `isEnd` accepts, or to the end of the text. */
  readUntil(isEnd: (code: number) => boolean): string {
    let text = "";
    while (this.peek() !== END) {
      const buffer = this.#buffer;
      const start = this.#at;
      let at = start;
      for (; at < buffer.length; at += 1) {
        const code = buffer.charCodeAt(at);
        if (isEnd(code)) break;
        if (code === LINE_FEED) this.line += 1;
      }
      text += buffer.slice(start, at);
      this.#at = at;
      if (at < buffer.length) break;
    }
    return text;
  }

  cut(expected: string): HistoryError {
    return this.unexpected(expected, END);
  }

  unexpected(expected: string, code: number): HistoryError {
    const found = code === END ? "the end of the file" : show(String.fromCharCode(code));
    return new HistoryError(this.line, expected, found);
  }

  #requireEntryLength(): void {
    const { entryLengthMax } = HISTORY_LIMITS;
    if (this.#entry !== undefined && this.#passed + this.#at - this.#entry.start > entryLengthMax)
      throw limitError(this.#entry.line, entryLengthMax, "characters in an entry");
  }

  #readEscape(): string {
    const code = this.take();
    if (code === END) throw this.cut("the end of a string");
    const letter = String.fromCharCode(code);
    if (letter === "u") {
      let digits = "";
      for (let i = 0; i < 4 && this.peek() !== END; i += 1) digits += String.fromCharCode(this.take());
      if (!/^[0-9a-fA-F]{4}$/.test(digits))
        throw new HistoryError(this.line, "four hex digits after \\u", show(digits));
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const plain = ESCAPES[letter];
    if (plain === undefined) throw new HistoryError(this.line, "a valid escape sequence", show(`\\${letter}`));
    return plain;
  }
}

function endsPlainText(code: number): boolean {
  return code === QUOTE || code === BACKSLASH;
}

const ESCAPES: Readonly<Record<string, string>> = {
  n: "\n",
  t: "\t",
  r: "\r",
  b: "\b",
  f: "\f",
  '"': '"',
  "\\": "\\",
  "/": "/",
};

function isDelimiter(code: number): boolean {
  if (code <= 32) return true; // includes END, which is -1
  switch (code) {
    case QUOTE:
    case COMMA:
    case SEMICOLON:
    case 40:
    case 41:
    case 91:
    case 93:
    case 123:
    case 125:
      return true;
    default:
      return false;
  }
}
