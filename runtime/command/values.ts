/**
 * Parses the values of flags. The functions throw UsageError for an invalid value. Their parameter `name` begins the
 * error message, and is usually the flag with its dashes.
 */
import { parseDuration } from "../text/duration.ts";
import { quoted, UsageError } from "./errors.ts";

/** A syntax for flag values. `expected` describes it in error messages, and `parse` returns null for invalid text. */
export type Notation<T> = { readonly expected: string; readonly parse: (text: string) => T | null };

/** The result of parsing a flag: `T`, or undefined if the flag was not given. */
type Read<Text, T> = Text extends string ? T : undefined;

/**
 * The longest accepted duration, 500 hours. Node's timers allow about 596 hours, and fire at once for longer delays.
 */
const DURATION_MS_MAX = 1_800_000_000;

export const INTEGER: Notation<number> = {
  expected: "an integer",
  parse: (text) => (/^\d+$/.test(text) ? Number(text) : null),
};

export function readValue<T, Text extends string | undefined>(
  name: string,
  text: Text,
  { expected, parse }: Notation<T>,
): Read<Text, T> {
  const value = text === undefined ? undefined : parse(text);
  if (value === null) throw new UsageError(`${name}: expected ${expected}, found ${quoted(text)}.`);
  return value as Read<Text, T>;
}

/** Returns a notation that accepts what `parse` accepts, but only from `min` to `max` inclusive. */
export function bounded(
  expected: string,
  parse: Notation<number>["parse"],
  { min, max }: { readonly min: number; readonly max: number },
): Notation<number> {
  const isInRange = (value: number | null): boolean => value !== null && value >= min && value <= max;
  return { expected, parse: (text) => (isInRange(parse(text)) ? parse(text) : null) };
}

export function integerOf<Text extends string | undefined>(
  name: string,
  text: Text,
  min: number,
  max?: number,
): Read<Text, number> {
  const expected = `an integer ${max === undefined ? `of at least ${min}` : `from ${min} to ${max}`}`;
  return readValue(name, text, bounded(expected, INTEGER.parse, { min, max: max ?? Number.MAX_SAFE_INTEGER }));
}

/** Parses a duration such as "60s" into milliseconds, within the range that Node's timers support. */
export function millisecondsOf(name: string, text: string): number {
  const range = { min: 1, max: Number.POSITIVE_INFINITY };
  const ms = readValue(name, text, bounded("a duration such as 60s, 500ms or 2m", parseDuration, range));
  if (ms > DURATION_MS_MAX) throw new UsageError(`${name}: ${text} is too long; at most 500h.`);
  return ms;
}

/**
 * Parses a duration such as "30s" into microseconds, the unit of a `Host`'s timers. Undefined if `text` is undefined.
 */
export function microsecondsOf(name: string, text: string | undefined): number | undefined {
  const range = { min: 1, max: Number.MAX_SAFE_INTEGER / 1_000 };
  const ms = readValue(name, text, bounded("a positive duration, such as 500ms or 30s", parseDuration, range));
  return ms === undefined ? undefined : 1_000 * ms;
}

/**
 * Parses the `name=value` arguments of a flag such as `--set` or `--option`. Throws UsageError if a name is repeated.
 */
export function pairs(flag: string, texts: readonly string[]): { [name: string]: string } {
  const result = new Map<string, string>();
  for (const text of texts) {
    const at = text.indexOf("=");
    if (at <= 0) throw new UsageError(`${flag}: expected name=value, found ${quoted(text)}.`);
    const name = text.slice(0, at);
    if (result.has(name)) throw new UsageError(`${flag}: ${name} is given twice.`);
    result.set(name, text.slice(at + 1));
  }
  return Object.fromEntries(result);
}
