/** JSON data as a value of a CRDT. Its key and its encoding are its JSON text, with the keys of objects sorted. */
import { nonJsonName } from "../kit/strict-json.ts";
import { compareText } from "../kit/text.ts";
import type { ValueCodec } from "./value-codec.ts";
import { CrdtError, violation } from "./violation.ts";

/** What JSON can hold without loss. */
export type JsonValue = null | boolean | number | string | readonly JsonValue[] | { readonly [key: string]: JsonValue };

/** Far below any engine's stack, so that every peer can read what one has written. */
const DEPTH_MAX = 200;

/**
 * JSON data of up to 200 levels, compared by content; -0 is written as 0. Decoded values are frozen. To give them a
 * type, write `jsonValueCodec as ValueCodec<Item>`.
 */
export const jsonValueCodec: ValueCodec<JsonValue> = {
  name: "json",
  tag: 6,
  isImmutable: true,
  keyOf: (value) => canonical(value, []),
  write: (writer, value) => writer.text(canonical(value, [])),
  read: (reader) => {
    const text = reader.text("a JSON value");
    try {
      const value: JsonValue = JSON.parse(text);
      // The engine's own text is much cheaper, but it lists keys that are integers first.
      if ((freeze(value, 0) ? JSON.stringify(value) : canonical(value, [])) === text) return value;
    } catch {
      // Malformed text gets the same error as text that is not canonical.
    }
    return reader.fail("a value is not canonical JSON.");
  },
};

/** Freezes a parsed value. Returns false if it is too deep, or if the keys of an object are not in order. */
function freeze(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (depth >= DEPTH_MAX) return false;
  const keys = Array.isArray(value) ? [] : Object.keys(value);
  let isInOrder = keys.every((key, i) => i === 0 || compareText(keys[i - 1]!, key) < 0);
  for (const part of Object.values(Object.freeze(value))) isInOrder = freeze(part, depth + 1) && isInOrder;
  return isInOrder;
}

function canonical(value: unknown, path: readonly (string | number)[]): string {
  const found = nonJsonName(value);
  if (found !== null) refuse(path, found);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (path.length >= DEPTH_MAX) refuse(path, `circular, or deeper than ${DEPTH_MAX} levels`);
  if (Array.isArray(value)) return `[${Array.from(value, (item, i) => canonical(item, [...path, i])).join()}]`;
  const entries = Object.entries(value).sort(([a], [b]) => compareText(a, b));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${canonical(item, [...path, key])}`).join()}}`;
}

function refuse(path: readonly (string | number)[], found: string): never {
  const place = ["value", ...path].join(".").slice(0, 80);
  throw new CrdtError(violation("out-of-range", `${place} is ${found}, expected JSON data.`));
}
