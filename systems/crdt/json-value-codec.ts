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
      const value: JsonValue = JSON.parse(text, (_key, part: unknown) => Object.freeze(part));
      if (canonical(value, []) === text) return value;
    } catch {
      // Malformed text gets the same error as text that is not canonical.
    }
    return reader.fail("a value is not canonical JSON.");
  },
};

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
