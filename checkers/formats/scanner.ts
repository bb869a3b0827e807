/** Scans the characters, tokens and strings of EDN or JSON text that arrives in chunks. */
import { HistoryError, show } from "../history.ts";
import { addText, findText } from "./interning.ts";
import { HISTORY_LIMITS, limitError } from "./limits.ts";

/** What `peek` returns at the end of the text. */
export const END = -1;
export const QUOTE = 34;
export const COMMA = 44;
export const BACKSLASH = 92;
const LINE_FEED = 10;
const SEMICOLON = 59;
const ZERO = 48;
/** Every integer with at most this many digits is exact as a number. */
const EXACT_DIGITS_MAX = 15;

/** A set of ASCII characters, which has a 1 at the code of each. */
type Stops = Uint8Array;

export function stopsOf(characters: string, isStoppedByBlanks: boolean = false): Stops {
  const isStop = (code: number): boolean =>
    (isStoppedByBlanks && code <= 32) || characters.includes(String.fromCharCode(code));
  return Uint8Array.from({ length: 128 }, (_, code) => Number(isStop(code)));
}

const ENCODER = new TextEncoder();
const NO_CODES = new Uint8Array();

function codesOf(text: string): Uint8Array | Uint16Array {
  const ascii = new Uint8Array(text.length);
  if (ENCODER.encodeInto(text, ascii).read === text.length) return ascii;
  const codes = new Uint16Array(text.length);
  for (let i = 0; i < text.length; i += 1) codes[i] = text.charCodeAt(i);
  return codes;
}

const DELIMITERS = stopsOf('",;()[]{}', true);
const PLAIN_TEXT_ENDS = stopsOf('"\\');

export class Scanner {
  readonly #chunks: Iterator<string>;
  readonly #hasComments: boolean;
  #buffer = "";
  /** The character codes of `#buffer`, which are faster to read from a typed array. */
  #codes: Uint8Array | Uint16Array = NO_CODES;
  #at = 0;
  /** The position in `#buffer` at which the current chunk ends. */
  #end = 0;
  /** The number of characters in all chunks before the current one. */
  #passed = 0;
  /** The position and the line at which the current entry begins. The position is -1 outside of an entry. */
  #entryStart = -1;
  #entryLine = 0;
  line = 1;

  constructor(chunks: Iterable<string>, hasComments: boolean) {
    this.#chunks = chunks[Symbol.iterator]();
    this.#hasComments = hasComments;
  }

  /** Replaces the current chunk by the part of `text` from `start` to `end`. */
  load(text: string, start: number, end: number): void {
    if (text !== this.#buffer) this.#codes = codesOf(text);
    this.#buffer = text;
    this.#at = start;
    this.#end = end;
  }

  peek(): number {
    return this.#at < this.#end ? this.#codes[this.#at]! : this.#peekInNextChunk();
  }

  #peekInNextChunk(): number {
    while (this.#at >= this.#end) {
      this.#requireEntryLength();
      const next = this.#chunks.next();
      if (next.done === true) return END;
      this.#passed += this.#end;
      this.load(next.value, 0, next.value.length);
    }
    return this.#codes[this.#at]!;
  }

  take(): number {
    const code = this.peek();
    if (code === LINE_FEED) this.line += 1;
    this.#at += 1;
    return code;
  }

  /** Returns the unread part of the current chunk. */
  rest(): string {
    return this.#buffer.slice(this.#at, this.#end);
  }

  /**
   * Marks the start of a history entry. Until `endEntry`, reading past the length limit of one entry throws
   * HistoryError.
   */
  beginEntry(): void {
    this.#entryStart = this.#passed + this.#at;
    this.#entryLine = this.line;
  }

  endEntry(): void {
    this.#requireEntryLength();
    this.#entryStart = -1;
  }

  /**
   * Skips white space, EDN comments and, if `commaIsBlank`, commas. Returns the next character code without consuming
   * it.
   */
  skipBlank(commaIsBlank: boolean): number {
    const code = this.peek();
    const mayBeBlank = code <= 32 || code === COMMA || code === SEMICOLON || code === 0xfeff;
    return mayBeBlank ? this.#skipAllBlanks(commaIsBlank) : code;
  }

  #skipAllBlanks(commaIsBlank: boolean): number {
    for (;;) {
      const code = this.peek();
      if (code === SEMICOLON && this.#hasComments) {
        while (this.peek() !== END && this.peek() !== LINE_FEED) this.take();
      } else if (code === 32 || (code >= 9 && code <= 13) || code === 0xfeff || (code === COMMA && commaIsBlank)) {
        if (code === LINE_FEED) this.line += 1;
        this.#at += 1;
      } else {
        return code;
      }
    }
  }

  /** Reads up to the next delimiter. With `atLeastOne`, the first character is consumed even if it is a delimiter. */
  readToken(atLeastOne: boolean): string {
    if (!atLeastOne || this.peek() === END) return this.readUntil(DELIMITERS);
    return String.fromCharCode(this.take()) + this.readUntil(DELIMITERS);
  }

  /**
   * Reads a token of a few decimal digits without making a string of it. For any other token, and at the end of a chunk,
   * it consumes nothing and returns -1.
   */
  readDigits(): number {
    const codes = this.#codes;
    const end = this.#end;
    const start = this.#at;
    let value = 0;
    for (let at = start; at < end && at - start <= EXACT_DIGITS_MAX; at += 1) {
      const code = codes[at]!;
      if (code >= ZERO && code <= ZERO + 9 && (value > 0 || at === start)) value = 10 * value + (code - ZERO);
      else if (at === start || code >= 128 || DELIMITERS[code] === 0) break;
      else {
        this.#at = at;
        return value;
      }
    }
    return -1;
  }

  /** Reads a quoted string and decodes its escapes. The next character must be the opening quote. */
  readString(): string {
    const line = this.line;
    this.take();
    for (let text = this.readUntil(PLAIN_TEXT_ENDS); ; text += this.#readEscape() + this.readUntil(PLAIN_TEXT_ENDS)) {
      const code = this.take();
      if (code === QUOTE) return text;
      if (code === END) throw this.cut(`the end of the string of line ${line}`);
    }
  }

  /** Reads up to, but not including, the first of the characters in `stops`, or to the end of the text. */
  readUntil(stops: Stops): string {
    let text = this.#readInChunk(stops);
    while (this.#at >= this.#end && this.peek() !== END) text += this.#readInChunk(stops);
    return text;
  }

  #readInChunk(stops: Stops): string {
    const codes = this.#codes;
    const end = this.#end;
    const start = this.#at;
    let at = start;
    let hash = 0;
    for (; at < end; at += 1) {
      const code = codes[at]!;
      if (code < 128 && stops[code] === 1) break;
      if (code === LINE_FEED) this.line += 1;
      hash = (Math.imul(hash, 31) + code) | 0;
    }
    this.#at = at;
    return findText(codes, start, at, hash) ?? addText(this.#buffer.slice(start, at), hash);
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
    if (this.#entryStart >= 0 && this.#passed + this.#at - this.#entryStart > entryLengthMax)
      throw limitError(this.#entryLine, entryLengthMax, "characters in an entry");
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
