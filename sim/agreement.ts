/**
 * Implements `host.agree`. It stores the first value reported for each key, and every later value for that key must
 * equal the first.
 */
import type { PlainData } from "./host.ts";
import { dataIn, type Loss } from "./plain-data.ts";

export const AGREE = "agree";
const SHOWN_MAX = 80;

export class Agreement {
  /** The number of values that were compared with an earlier value for the same key. */
  compared = 0;
  readonly firsts: Map<string, { readonly text: string; readonly origin: string }> = new Map();

  /** Called with the JSON text of the first value that is reported for each key. */
  onFirst: ((text: string, key?: string) => void) | null = null;

  /**
   * Records a host's value for a key. Returns the details of the conflict if the value differs from the key's first
   * value, and null otherwise.
   */
  conflictOf(key: string | number, value: unknown, host: string, timeUs: number): PlainData {
    if (typeof key !== "string" && typeof key !== "number")
      throw new TypeError(`agree(key, value): the key must be a string or a number, and is of type ${typeof key}.`);
    const about = `${key}`;
    const own = { text: textOf(value), origin: `on ${host} at ${(timeUs / 1000).toFixed(3)} ms` };
    const first = this.firsts.get(about);
    if (first === undefined) this.firsts.set(about, own);
    else this.compared++;
    if (first === undefined) this.onFirst?.(own.text, about);
    if (first === undefined || first.text === own.text) return null;
    const [was, is] = [first, own].map(
      ({ text, origin }) => `${text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}...` : text} ${origin}`,
    );
    const isCut = Math.max(own.text.length, first.text.length) > SHOWN_MAX;
    const whole = isCut && { actual: JSON.parse(own.text), expected: JSON.parse(first.text) };
    return { conflict: `${JSON.stringify(about)} was ${was}, but is ${is}.`, about, ...whole };
  }
}

/** Serializes a value as canonical JSON, with object fields and the entries of maps and sets sorted. */
function textOf(given: unknown): string {
  // Treat anything like a map or a set as unordered, regardless of what its `toJSON` returns.
  const isUnordered = Object(given).has && Object(given)[Symbol.iterator];
  if (isUnordered) return `[${Array.from(given as Iterable<unknown>, textOf).sort()}]`;
  const value = dataIn(given, refuse);
  if (typeof value === "bigint" || Number.isFinite(value)) return `${value}`;
  if (typeof value !== "object" || value === null)
    return JSON.stringify(typeof value === "number" ? `${value}` : value) ?? "null";
  if (Symbol.iterator in value) return `[${Array.from(value as Iterable<unknown>, textOf)}]`;
  const fields = Object.entries(value).filter(([, each]) => each !== undefined);
  return `{${fields.map(([name, each]) => `${textOf(name)}:${textOf(each)}`).sort()}}`;
}

/**
 * Throws a TypeError for a value that has no data to compare (a function, a promise, an object without public fields).
 * Any two such values would otherwise count as equal.
 */
function refuse({ kind, name }: Loss): void {
  if (kind === "code") throw new TypeError("agree(key, value): the value must be data, without functions or promises.");
  if (kind === "all fields")
    throw new TypeError(`agree(key, value): this ${name} has no public fields to compare. Pass its data instead.`);
}
