/**
 * Encodes the values that JSON cannot represent exactly as "marked" strings, which cannot be confused with ordinary
 * ones.
 *
 * Checkers compare values, so a reader must preserve its format's distinctions: EDN's keyword :a and string "a", 1 and
 * 1.0, integers beyond 2^53. A marked string is the noncharacter U+FFFF followed by a canonical form, so equal values
 * have equal text. The forms are:
 *
 *     :name       a keyword
 *     'name       a symbol
 *     \c          a character
 *     digits      an integer beyond 2^53, a decimal that a double cannot hold, EDN's 1.0, 2.50M, 1/3, ##Inf
 *     #tag text   a tagged literal, a regular expression, a var
 *     "text       a string that itself began with U+FFFF
 *
 * The readers of histories create marked strings, and `show` and the writers print them. Checkers need at most `nameOf`
 * and `numberOf`.
 */
import type { PlainJson } from "./history.ts";

/** The first character of a string that encodes a non-JSON value, such as an EDN keyword. */
export const MARK = "\uffff";
const MARK_CODE = MARK.charCodeAt(0);

export function marked(text: string): string {
  return MARK + text;
}

export function isMarked(value: PlainJson | undefined): value is string {
  return typeof value === "string" && value !== "" && value.charCodeAt(0) === MARK_CODE;
}

/** Escapes a string read from a file if it begins with MARK, so that it is not mistaken for an encoded value. */
export function markedString(text: string): string {
  return isMarked(text) ? `${MARK}"${text}` : text;
}

/** Returns the name of an EDN keyword or symbol, or a plain string itself. Undefined for any other value. */
export function nameOf(value: PlainJson | undefined): string | undefined {
  if (typeof value !== "string") return undefined;
  if (!isMarked(value)) return value;
  return value[1] === ":" || value[1] === "'" ? value.slice(2) : undefined;
}

export function isKeyword(value: PlainJson | undefined): value is string {
  return isMarked(value) && value[1] === ":";
}

/**
 * Returns a plain or marked number as the nearest JavaScript number. Undefined for any other value, including a ratio.
 */
export function numberOf(value: PlainJson | undefined): number | undefined {
  if (typeof value === "number") return value;
  if (!isNumber(value)) return undefined;
  const number = Number(value.slice(1).replace(/[NM]$/, ""));
  return Number.isFinite(number) ? number : undefined;
}

/** Returns an integer of any size as a bigint, or undefined for any other value. */
export function integerOf(value: PlainJson | undefined): bigint | undefined {
  if (typeof value === "number") return Number.isInteger(value) ? BigInt(value) : undefined;
  return isMarked(value) && /^-?\d+$/.test(value.slice(1)) ? BigInt(value.slice(1)) : undefined;
}

function isNumber(value: PlainJson | undefined): value is string {
  return isMarked(value) && /^-?\d/.test(value.slice(1));
}

/** Formats a value as JSON for display, with marked values in their original notation, such as :a. */
export function readable(value: unknown): string | undefined {
  return JSON.stringify(value)?.replace(MARKED_TEXT, (_, inner: string) => {
    const text = JSON.parse(`"${inner}"`) as string;
    return text.startsWith('"') ? JSON.stringify(text.slice(1)) : text;
  });
}

/**
 * Serializes a value as valid JSON. Marked numbers become JSON numbers with all their digits, and other marked values
 * become strings.
 */
export function exactJson(value: unknown): string {
  return JSON.stringify(value).replace(MARKED_TEXT, (_, inner: string) => {
    const text = JSON.parse(`"${inner}"`) as string;
    if (/^-?\d+(\.\d+)?(e-?\d+)?$/.test(text)) return text;
    return JSON.stringify(text.startsWith('"') ? text.slice(1) : text);
  });
}

const MARKED_TEXT = /"\uffff((?:[^"\\]|\\.)*)"/g;

/** Removes the internal encoding from any marked values that a message quotes. */
export function plainSentence(text: string): string {
  return text.includes(MARK) ? text.replace(MARKED_TEXT, "$1").replaceAll(MARK, "") : text;
}

/** Returns the value with each marked string replaced by its plain text, for `--json` output. */
export function unmarked<T>(value: T): T {
  const text = JSON.stringify(value);
  if (text === undefined || !text.includes(MARK)) return value;
  return JSON.parse(text, (_, inner: unknown) => {
    if (typeof inner !== "string" || !inner.startsWith(MARK)) return inner;
    return inner[1] === '"' ? inner.slice(2) : inner.slice(1);
  }) as T;
}

/** Returns a field name without the quotes that the EDN reader adds to distinguish string keys from keywords. */
export function fieldText(name: string): string {
  return /^".*"$/s.test(name) ? (JSON.parse(name) as string) : name;
}
