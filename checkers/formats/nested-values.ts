/**
 * A streaming reader of EDN and JSON values, for histories of any size.
 *
 * The library edn-data is not used, because it parses one whole string to one value and keeps no line numbers. It could
 * neither stream a vector of a million maps nor report where a file was truncated. This reader yields the elements of a
 * top-level vector, list or array one at a time, and likewise a series of top-level values.
 *
 * Values become plain JSON where JSON represents them exactly: nil is null, lists are arrays, maps are objects with
 * sorted keys, and sets are sorted arrays without duplicates. Values that JSON would conflate are encoded as marked
 * strings (marked-values.ts): keywords, symbols, characters, integers beyond 2^53, 1.0 as opposed to 1, and tagged
 * literals. A keyword becomes a plain name only if it is a map key or the function of a micro-operation ([:r :x nil]).
 * Tags on maps and vectors are dropped, because the JVM prints records with them. EDN's discards (#_) and comments (;)
 * are skipped. JSON is parsed strictly. The map of an entry itself is never compared, so its keys are not sorted.
 */
import { HistoryError, type PlainJson, show } from "../history.ts";
import { isKeyword, marked, markedString, nameOf } from "../marked-values.ts";
import { canonicalText, compareText } from "../values.ts";
import { memoized } from "./interning.ts";
import { HISTORY_LIMITS, limitError, requireDigitCount } from "./limits.ts";
import { type Line, normalizeText } from "./lines.ts";
import { ednNumber, jsonNumber } from "./numbers.ts";
import { BACKSLASH, COMMA, END, QUOTE, Scanner, stopsOf } from "./scanner.ts";

export type LineValue = { readonly value: PlainJson; readonly line: number };

const HASH = 35;
const COLON = 58;
const CLOSE_BRACE = 125;
/** The closing bracket for each of [, ( and {, as character codes. */
const CLOSERS: Readonly<Record<number, number>> = { 91: 93, 40: 41, 123: CLOSE_BRACE };
const ANGLE_BRACKETS = stopsOf("<>");

/**
 * Keywords that name the function of a micro-operation, such as :r in [:r :x nil]. At the head of a sequence they are
 * read as plain names.
 */
const MICRO_FUNCTIONS: ReadonlySet<string> = new Set(
  ["r", "w", "rp", "read", "write", "get", "put", "append", "insert", "add", "send", "poll"].map((name) =>
    marked(`:${name}`),
  ),
);

export type Syntax = "edn" | "json";

/**
 * Yields each top-level value. For a top-level vector, list or array, yields its elements instead. Throws HistoryError
 * for malformed input.
 */
export function* readNestedValues(chunks: Iterable<string>, syntax: Syntax): Generator<LineValue> {
  const scanner = new Scanner(normalizeText(chunks), syntax === "edn");
  const reader = new ValueReader(scanner, syntax);
  for (;;) {
    const next = scanner.skipBlank(syntax === "edn");
    if (next === END) return;
    if (next === 91 || next === 40) {
      const line = scanner.line;
      const closer = CLOSERS[next]!; // 91 and 40 are [ and (
      scanner.take();
      for (let isFirst = true; !reader.endsWith(closer, line, isFirst); isFirst = false) {
        const entry = reader.readEntry(1);
        if (entry !== undefined) yield entry;
      }
    } else {
      const entry = reader.readEntry(0);
      if (entry !== undefined) yield entry;
    }
  }
}

/** Parses a text that contains exactly one value. Throws HistoryError otherwise. */
export function readOneValue(text: string, syntax: Syntax, line: number): PlainJson {
  const { value, rest } = readFirstValue(text, syntax, line);
  requireEnd(rest, syntax, line);
  return value;
}

/** Parses the first value of a text, and returns it with the remaining text. Throws HistoryError if it is malformed. */
export function readFirstValue(text: string, syntax: Syntax, line: number): { value: PlainJson; rest: string } {
  const scanner = new Scanner([text], syntax === "edn");
  scanner.line = line;
  const reader = new ValueReader(scanner, syntax);
  let value = reader.readValue(0);
  while (value === undefined) value = reader.readValue(0);
  return { value, rest: scanner.rest() };
}

/** Returns a function like `readOneValue` for the lines of a JSON file, each of which is an entry. */
export function jsonLineReader(): (line: Line) => PlainJson {
  const scanner = new Scanner([], false);
  const reader = new ValueReader(scanner, "json");
  return ({ text, number, chunk, start }) => {
    scanner.load(chunk, start, start + text.length);
    scanner.line = number;
    const value = reader.readValue(0, true)!; // JSON has no discarded values
    requireEnd(scanner.rest(), "json", number);
    return value;
  };
}

function requireEnd(rest: string, syntax: Syntax, line: number): void {
  if (rest !== "" && rest.trim() !== "")
    throw new HistoryError(line, `the end of the line after a ${syntax.toUpperCase()} value`, show(rest.trim()));
}

class ValueReader {
  readonly #text: Scanner;
  readonly #isJson: boolean;

  constructor(text: Scanner, syntax: Syntax) {
    this.#text = text;
    this.#isJson = syntax === "json";
  }

  /**
   * Reads one entry of a history, and enforces the length limit. Returns undefined for an entry discarded with EDN's
   * #_.
   */
  readEntry(depth: number): LineValue | undefined {
    const { line } = this.#text;
    this.#text.beginEntry();
    const value = this.readValue(depth, true);
    this.#text.endEntry();
    return value === undefined ? undefined : { value, line };
  }

  /**
   * Consumes the closing bracket and returns true if the sequence ends here. Otherwise, in JSON, requires and consumes
   * the comma before any element but the first.
   */
  endsWith(closer: number, openedAt: number, isFirst: boolean): boolean {
    let next = this.#text.skipBlank(!this.#isJson);
    if (next === END) throw this.#text.cut(`${show(String.fromCharCode(closer))} for the bracket of line ${openedAt}`);
    if (next === closer) {
      this.#text.take();
      return true;
    }
    if (this.#isJson && !isFirst) {
      if (next !== COMMA) throw this.#text.unexpected(`"," or ${show(String.fromCharCode(closer))}`, next);
      this.#text.take();
      next = this.#text.skipBlank(false);
      if (next === END) throw this.#text.cut("another element");
    }
    return false;
  }

  /** Reads one value. Returns undefined for a value discarded with EDN's #_. */
  readValue(depth: number, isEntry: boolean = false): PlainJson | undefined {
    if (depth > HISTORY_LIMITS.depthMax)
      throw limitError(this.#text.line, HISTORY_LIMITS.depthMax, "levels of nesting");
    const code = this.#text.skipBlank(!this.#isJson);
    if (code === END) throw this.#text.cut("a value");
    if (code === QUOTE) return markedString(this.#text.readString());
    const digits = code <= 57 ? this.#text.readDigits() : -1;
    if (digits >= 0) return digits;
    if (code === 123) return this.#readMap(depth, isEntry, "");
    if (code === 91 || (code === 40 && !this.#isJson)) return this.#readSequence(depth);
    if (code === HASH && !this.#isJson) return this.#readDispatch(depth, isEntry);
    if (code === BACKSLASH && !this.#isJson) {
      this.#text.take();
      return marked(`\\${this.#text.readToken(true)}`);
    }
    return this.#interpret(this.#text.readToken(false), code);
  }

  #readSequence(depth: number): PlainJson {
    const line = this.#text.line;
    const closer = CLOSERS[this.#text.take()]!; // callers are at an opening bracket
    const items: PlainJson[] = [];
    for (let isFirst = true; !this.endsWith(closer, line, isFirst); isFirst = false) {
      const value = this.readValue(depth + 1);
      if (value !== undefined) items.push(value);
    }
    const head = items[0];
    if (items.length > 1 && isKeyword(head) && MICRO_FUNCTIONS.has(head)) items[0] = keywordField(head);
    // The copy has no spare capacity, which would be most of the memory of a short array.
    return items.slice();
  }

  #readMap(depth: number, isEntry: boolean, prefix: string): PlainJson {
    const line = this.#text.line;
    this.#text.take();
    const fields: Record<string, PlainJson> = {};
    for (let isFirst = true; !this.endsWith(CLOSE_BRACE, line, isFirst); isFirst = false) {
      const key = this.readValue(depth + 1);
      if (key === undefined) continue;
      if (this.#isJson) {
        const next = this.#text.skipBlank(false);
        if (typeof key !== "string")
          throw new HistoryError(this.#text.line, "a string as the name of a field", show(key));
        if (next !== COLON) throw this.#text.unexpected(`":" after ${show(key)}`, next);
        this.#text.take();
      }
      let value = this.#readFieldValue(depth, line);
      while (value === undefined) value = this.#readFieldValue(depth, line);
      const name = this.#isJson ? (key as string) : fieldName(key, prefix);
      if (Object.hasOwn(fields, name))
        throw new HistoryError(this.#text.line, "each field once in a map", `${show(key)} twice`);
      if (name !== "__proto__") fields[name] = value;
      else Object.defineProperty(fields, name, { value, enumerable: true, writable: true, configurable: true });
    }
    return isEntry ? fields : withSortedKeys(fields);
  }

  #readFieldValue(depth: number, openedAt: number): PlainJson | undefined {
    const next = this.#text.skipBlank(!this.#isJson);
    if (next === CLOSE_BRACE)
      throw new HistoryError(this.#text.line, "a value for each key", `"}" of the map of line ${openedAt}`);
    return this.readValue(depth + 1);
  }

  /**
   * Reads an EDN form that starts with #: #{set}, #_discarded, #tag value, ##Inf, #"regex", #'var, #:namespace{map} or
   * #<unreadable>. Returns undefined for a discarded value.
   */
  #readDispatch(depth: number, isEntry: boolean): PlainJson | undefined {
    this.#text.take();
    const next = this.#text.peek();
    if (next === 123) return setOf(this.#readSequence(depth) as readonly PlainJson[]);
    if (next === 95) {
      this.#text.take();
      // Discards can be nested: `#_ #_ a b` skips both a and b.
      while (this.readValue(depth + 1) === undefined);
      return undefined;
    }
    if (next === QUOTE) return marked(`#${JSON.stringify(markedString(this.#text.readString()))}`);
    if (next === 60) return this.#readUnreadable();
    const tag = this.#text.readToken(false);
    if (tag === "") throw this.#text.unexpected("a tag after #", next);
    if (tag.startsWith("#") || tag.startsWith("'")) return marked(`#${tag}`);
    if (tag.startsWith(":") && this.#text.skipBlank(true) === 123)
      return this.#readMap(depth, isEntry, `${tag.slice(1)}/`);
    let value = this.readValue(depth + 1, isEntry);
    while (value === undefined) value = this.readValue(depth + 1, isEntry);
    // A tag on a map or vector (a record, an error, a Java object) is dropped. A tagged scalar keeps its tag, so that
    // it differs from the untagged value.
    return typeof value === "object" && value !== null ? value : marked(`#${tag} ${canonicalText(value)}`);
  }

  /**
   * Reads a form such as #<Object java.lang.Object@1b2c3d4e>, which old versions of Clojure print for an object that
   * has no readable form.
   */
  #readUnreadable(): PlainJson {
    const line = this.#text.line;
    let text = "#";
    let depth = 0;
    do {
      text += this.#text.readUntil(ANGLE_BRACKETS);
      const code = this.#text.take();
      if (code === END) throw this.#text.cut(`">" for the object of line ${line}`);
      if (code === 60) depth += 1;
      if (code === 62) depth -= 1;
      text += String.fromCharCode(code);
    } while (depth > 0);
    return marked(text);
  }

  #interpret(token: string, first: number): PlainJson {
    if (first === COLON && !this.#isJson) return keywordOf(token);
    if (token === "") throw this.#text.unexpected("a value", first);
    if (token === "true" || token === "false") return token === "true";
    if (token === (this.#isJson ? "null" : "nil")) return null;
    if (/^[-+]?\d/.test(token)) return this.#number(token);
    if (this.#isJson) throw new HistoryError(this.#text.line, "a JSON value", show(token));
    return marked(`'${token}`);
  }

  #number(token: string): PlainJson {
    requireDigitCount(token, this.#text.line);
    const value = this.#isJson ? jsonNumber(token) : ednNumber(token);
    if (value === undefined) throw new HistoryError(this.#text.line, "a number", show(token));
    return value;
  }
}

/**
 * Returns a distinct field name for a key of an EDN map: the name of a keyword, or the canonical JSON of any other key.
 * `prefix` is the map's namespace, which is added to keywords that have none.
 */
function fieldName(key: PlainJson, prefix: string): string {
  if (!isKeyword(key)) return canonicalText(key);
  const name = keywordField(key);
  return prefix === "" || name === key || name.includes("/") ? name : prefix + name;
}

const keywordOf = memoized(marked);

/** Returns the name of a keyword, or the keyword itself if that name could be mistaken for another type of key. */
const keywordField = memoized((keyword) => {
  const name = nameOf(keyword)!;
  return /^[a-zA-Z_*+!?<>=.$%&-]/.test(name) && !/^(true|false|null)$/.test(name) ? name : keyword;
});

function withSortedKeys(fields: Record<string, PlainJson>): PlainJson {
  const names = Object.keys(fields);
  if (names.every((name, i) => i === 0 || compareText(names[i - 1]!, name) < 0)) return fields;
  return Object.fromEntries(names.sort(compareText).map((name) => [name, fields[name]!]));
}

/** Returns the elements of a set as a sorted array without duplicates. */
function setOf(items: readonly PlainJson[]): PlainJson {
  const byText = new Map(items.map((item) => [canonicalText(item), item]));
  const isNumbers = items.every((item) => typeof item === "number");
  const sorted = [...byText].sort((left, right) =>
    isNumbers ? Number(left[1]) - Number(right[1]) : compareText(left[0], right[0]),
  );
  return sorted.map(([, item]) => item);
}
