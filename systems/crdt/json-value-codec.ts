/** The codec for JSON values in a CRDT. A value's key and its encoding are its JSON text, with object keys sorted. */
import type { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { nonJsonName } from "../kit/strict-json.ts";
import { compareText } from "../kit/text.ts";
import type { ValueCodec } from "./value-codec.ts";
import { CrdtError, violation } from "./violation.ts";

/** A value that JSON can represent without loss. */
export type JsonValue = null | boolean | number | string | readonly JsonValue[] | { readonly [key: string]: JsonValue };

/**
 * Behaves like `ValueCodec<JsonValue>`. The union's second member lets TypeScript cast the codec to `ValueCodec<I>` for
 * an interface `I`. An interface has no index signature, and so is not assignable to `JsonValue`.
 */
type JsonValueCodec = ValueCodec<JsonValue> | (ValueCodec<JsonValue> & ValueCodec<never>);

/**
 * Maximum nesting depth of a JSON value. It is far below any engine's stack limit, so every peer can decode what
 * another has encoded.
 */
const DEPTH_MAX = 200;

/**
 * The codec for JSON data nested up to 200 levels deep. Values are compared by content, -0 is written as 0, a property
 * whose value is undefined is omitted, and decoded values are frozen. To give the values a type, write
 * `jsonValueCodec as ValueCodec<Item>`.
 */
export const jsonValueCodec: JsonValueCodec = {
  name: "json",
  tag: 6,
  isImmutable: true,
  keyOf: (value: JsonValue) => canonical(value, []),
  write: (writer: ByteWriter, value: JsonValue) => writer.text(canonical(value, [])),
  read: (reader: ByteReader) => {
    const text = reader.text("a JSON value");
    const number = text.charCodeAt(0) <= 57 ? Number(text) : NaN; // A number begins with a digit or a minus sign.
    if (Number.isFinite(number) && String(number) === text) return number;
    try {
      const value: JsonValue = JSON.parse(text);
      // Check that the text is canonical. `JSON.stringify` is much faster than `canonical`, but is usable only if the
      // parsed keys are sorted, which integer-like keys can break.
      if ((freeze(value, 0) ? JSON.stringify(value) : canonical(value, [])) === text) return value;
    } catch {
      // Fall through, so that malformed JSON gets the same error as JSON that is not canonical.
    }
    return reader.fail("a value is not canonical JSON.");
  },
};

/**
 * Deeply freezes a parsed JSON value. Returns false if it is nested too deeply, or if any object's keys are not sorted.
 */
function freeze(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (depth >= DEPTH_MAX) return false;
  const keys = Array.isArray(value) ? [] : Object.keys(value);
  let isInOrder = keys.every((key, i) => i === 0 || compareText(keys[i - 1]!, key) < 0);
  for (const part of Object.values(Object.freeze(value))) isInOrder = freeze(part, depth + 1) && isInOrder;
  return isInOrder;
}

function canonical(value: unknown, path: readonly (string | number)[]): string {
  if (typeof value === "boolean" || Number.isFinite(value)) return `${value}`;
  const found = nonJsonName(value);
  if (found !== null) refuse(path, found);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (path.length >= DEPTH_MAX) refuse(path, `circular, or deeper than ${DEPTH_MAX} levels`);
  if (Array.isArray(value)) return `[${Array.from(value, (item, i) => canonical(item, [...path, i])).join()}]`;
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  entries.sort(([a], [b]) => compareText(a, b));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${canonical(item, [...path, key])}`).join()}}`;
}

function refuse(path: readonly (string | number)[], found: string): never {
  const place = ["value", ...path].join(".").slice(0, 80);
  throw new CrdtError(violation("out-of-range", `${place} is ${found}, expected JSON data.`));
}
