/** The SQL types json, whose values keep their original text, and jsonb, whose values are parsed trees. */
import { arrayOfBytes, type Bytes, bytesOfText, compareBytes, textOfBytes } from "../../kit/byte-string.ts";
import { SqlError } from "../errors.ts";
import { integerKey, textOfWire } from "./binary.ts";
import { Decimal } from "./decimal.ts";
import { checkDepth, membersOf, parseJson } from "./json-reader.ts";
import { numeric } from "./numbers.ts";
import { TEXT_LIKE, textKey } from "./strings.ts";
import { checkSize, defineType, type Json, type Jsonb, type SqlType } from "./type.ts";

export function isJsonArray(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value);
}

export function isJsonObject(value: Json | undefined): value is ReadonlyMap<string, Json> {
  return value instanceof Map;
}

export function kindOfJson(value: Json): string {
  return value === null ? "null" : isJsonArray(value) ? "array" : value instanceof Decimal ? "number" : typeof value;
}

/** Estimates the size of a JSON tree in bytes. Throws if the tree is too large or nested too deeply. */
export function sizeOfJson(value: Json, depth: number = 1): number {
  if (typeof value === "string") return 4 + value.length;
  if (value instanceof Decimal) return 4 + value.scale + (value.unscaled.toString(16).length >> 1);
  if (value === null || typeof value === "boolean") return 4;
  checkDepth(depth);
  let size = 4;
  for (const [key, member] of value.entries()) {
    size += sizeOfJson(member, depth + 1) + (typeof key === "string" ? key.length : 0);
    checkSize(size);
  }
  return size;
}

/** Wraps a computed JSON tree as a jsonb value. Throws if the tree exceeds the limits on size or depth. */
export function jsonbOf(root: Json): Jsonb {
  sizeOfJson(root);
  return { root };
}

export function formatJson(value: Json): string {
  if (isJsonArray(value)) return `[${value.map(formatJson).join(", ")}]`;
  if (!isJsonObject(value)) return typeof value === "string" ? JSON.stringify(value) : String(value);
  return `{${Array.from(value, ([key, member]) => `${JSON.stringify(key)}: ${formatJson(member)}`).join(", ")}}`;
}

function keyOfJson(value: Json): Bytes {
  if (value === null) return "\x01";
  if (typeof value === "string") return "\x02" + textKey(value);
  if (value instanceof Decimal) return "\x03" + numeric.key(value);
  if (typeof value === "boolean") return value ? "\x05" : "\x04";
  if (isJsonArray(value)) return `\x06${integerKey(value.length)}${value.map(keyOfJson).join("")}`;
  return `\x07${integerKey(value.size)}${Array.from(value, ([key, member]) => textKey(key) + keyOfJson(member)).join("")}`;
}

/**
 * Returns the order-preserving key of a jsonb value. As in Postgres, an empty array at the top level sorts before all
 * scalars.
 */
function jsonbKey({ root }: Jsonb): Bytes {
  return isJsonArray(root) && root.length === 0 ? "\0" : keyOfJson(root);
}

function checked(text: string): string {
  membersOf(text);
  return text;
}

export const json: SqlType = defineType<string>({
  ...TEXT_LIKE,
  name: "json",
  oid: 114,
  arrayOid: 199,
  category: "U",
  isComparable: false,
  parse: checked,
  decode: (bytes) => checked(textOfWire(bytes)),
});

export const jsonb: SqlType = defineType<Jsonb>({
  name: "jsonb",
  oid: 3802,
  arrayOid: 3807,
  category: "U",
  parse: (text) => jsonbOf(parseJson(text)),
  format: ({ root }) => formatJson(root),
  decode(bytes) {
    if (bytes[0] !== 1) throw new SqlError("22P03", "unsupported jsonb version number");
    return jsonbOf(parseJson(textOfWire(bytes.subarray(1))));
  },
  encode: ({ root }) => arrayOfBytes("\x01" + bytesOfText(formatJson(root))),
  compare: (a, b) => compareBytes(jsonbKey(a), jsonbKey(b)),
  key: jsonbKey,
  store: ({ root }) => bytesOfText(formatJson(root)),
  load: (bytes) => ({ root: parseJson(textOfBytes(bytes)) }),
});
