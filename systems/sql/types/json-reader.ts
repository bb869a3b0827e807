/**
 * A JSON parser. JSON.parse is not enough: it loses the exact digits of numbers, and the original text of members,
 * which the json type preserves.
 */
import { compareText, utf8Length } from "../../kit/text.ts";
import { LimitError, SqlError } from "../errors.ts";
import { Decimal } from "./decimal.ts";
import { checkSize, type Json } from "./type.ts";

const DEPTH_MAX = 500;

export function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) throw new LimitError(`JSON is nested deeper than the limit of ${DEPTH_MAX} levels`, "54001");
}

/**
 * Builds a jsonb object with its keys in jsonb's order: shorter keys first. If a key occurs twice, the last value is
 * kept.
 */
export function objectOf(entries: Iterable<readonly [string, Json]>): ReadonlyMap<string, Json> {
  return new Map([...entries].sort(([a], [b]) => utf8Length(a) - utf8Length(b) || compareText(a, b)));
}

function invalid(): SqlError {
  return new SqlError("22P02", "invalid input syntax for type json");
}

class Reader {
  /**
   * The key and source text of each member of the outermost object or array, collected when only checking syntax. Array
   * elements have the key "".
   */
  readonly members: [key: string, text: string][] = [];
  readonly #text: string;
  /**
   * If true, only the syntax is checked, and numbers are not converted. The json type needs this, because it accepts
   * any escape and any number.
   */
  readonly #isChecking: boolean;
  readonly #checksEscapes: boolean;
  #at = 0;
  /**
   * The sum of the absolute exponents of the numbers so far. It is limited, because an exponent can make a number far
   * longer than its text.
   */
  #digits = 0;

  constructor(text: string, isChecking: boolean, checksEscapes = !isChecking) {
    this.#text = text;
    this.#isChecking = isChecking;
    this.#checksEscapes = checksEscapes;
  }

  document(): Json {
    const value = this.#value(0);
    if (this.#peek() !== undefined) throw invalid();
    return value;
  }

  #value(depth: number): Json {
    const first = this.#peek();
    if (first === '"') return this.#string();
    if (first === "[" || first === "{") return this.#container(first === "{", depth + 1);
    const pattern = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE]([+-]?\d+))?/y;
    pattern.lastIndex = this.#at;
    const [token, exponent = "0"] = pattern.exec(this.#text) ?? [];
    if (token === undefined) throw invalid();
    this.#at += token.length;
    if (this.#isChecking || token === "null") return null;
    if (token === "true" || token === "false") return token === "true";
    const number = Decimal.parse(token);
    checkSize((this.#digits += Math.abs(Number(exponent))));
    return number;
  }

  #container(isObject: boolean, depth: number): Json {
    checkDepth(depth);
    const end = isObject ? "}" : "]";
    const keys: string[] = [];
    const values: Json[] = [];
    this.#at++;
    while (this.#peek() !== end) {
      if (values.length > 0) this.#expect(",");
      if (isObject) {
        keys.push(this.#string());
        this.#expect(":");
      }
      this.#peek();
      const start = this.#at;
      values.push(this.#value(depth));
      if (depth === 1 && this.#isChecking) this.members.push([keys.at(-1) ?? "", this.#text.slice(start, this.#at)]);
    }
    this.#at++;
    return isObject ? objectOf(keys.map((key, index) => [key, values[index]!])) : values;
  }

  #string(): string {
    this.#expect('"');
    const start = this.#at - 1;
    while (this.#at < this.#text.length && this.#text[this.#at] !== '"')
      this.#at += this.#text[this.#at] === "\\" ? 2 : 1;
    let value: string;
    try {
      value = JSON.parse(this.#text.slice(start, ++this.#at)) as string;
    } catch {
      throw invalid();
    }
    if (!this.#checksEscapes) return value;
    if (value.includes("\0")) throw new SqlError("22P05", "unsupported Unicode escape sequence");
    if (/\p{Surrogate}/u.test(value)) throw invalid();
    return value;
  }

  #expect(character: string): void {
    if (this.#peek() !== character) throw invalid();
    this.#at++;
  }

  /** Skips white space and returns the next character. */
  #peek(): string | undefined {
    while (" \t\n\r".includes(this.#text[this.#at] ?? "end")) this.#at++;
    return this.#text[this.#at];
  }
}

export function parseJson(text: string): Json {
  return new Reader(text, false).document();
}

/**
 * Throws if a json document contains `\u0000` or an unpaired surrogate, and otherwise returns it. The json type stores
 * such escapes, but its operators reject a document that has one anywhere.
 */
export function checkEscapes(text: string): string {
  if (text.includes("\\u")) new Reader(text, true, true).document();
  return text;
}

/**
 * Validates the syntax of a JSON text. Returns the key and source text of each member of the outermost object or array.
 */
export function membersOf(text: string): readonly (readonly [key: string, text: string])[] {
  const reader = new Reader(text, true);
  reader.document();
  return reader.members;
}
