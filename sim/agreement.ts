/** `host.agree`: the first value of each key, which all later ones must equal. */
import type { PlainData } from "./host.ts";
import { dataIn, type Loss } from "./plain-data.ts";

export const AGREE = "agree";
const SHOWN_MAX = 80;

export class Agreement {
  /** How many values were compared with an earlier one. */
  compared = 0;
  readonly firsts: Map<string, { readonly text: string; readonly origin: string }> = new Map();

  /** Gets the first value of each key, as JSON. */
  onFirst: ((text: string, key?: string) => void) | null = null;

  /** Returns the details of a violation, or null. */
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

/** JSON in which fields, and the entries of maps and sets, are sorted. */
function textOf(given: unknown): string {
  // The items of any kind of map or set have no order, whatever its `toJSON` returns.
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

/** Any two objects that hide their content would agree. */
function refuse({ kind, name }: Loss): void {
  if (kind === "code") throw new TypeError("agree(key, value): the value must be data, without functions or promises.");
  if (kind === "all fields")
    throw new TypeError(`agree(key, value): this ${name} has no public fields to compare. Pass its data instead.`);
}
