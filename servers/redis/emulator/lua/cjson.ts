/** The `cjson` library with its default settings. */
import {
  formatNumber,
  JSON_NULL,
  type Library,
  LuaError,
  type LuaTable,
  type LuaValue,
  sequenceOf,
  stringAt,
} from "./values.ts";

/** An array up to this length may have any number of holes; a longer one must be half full. */
const SPARSE_LENGTH_MAX = 10;

export const CJSON: Library = {
  null: JSON_NULL,
  encode: (value = null) => [encode(value)],
  decode: (...args) => [decode(stringAt("decode", args, 0))],
};

function encode(value: LuaValue): string {
  if (value === null || value === JSON_NULL) return "null";
  if (typeof value === "boolean") return String(value);
  if (typeof value === "string") return JSON.stringify(value).replaceAll("/", "\\/").replaceAll("\x7f", "\\u007f");
  if (value instanceof Map) return encodeTable(value);
  if (typeof value !== "number") throw new LuaError("Cannot serialise function: type not supported");
  if (!Number.isFinite(value)) throw new LuaError("Cannot serialise number: must not be NaN or Inf");
  return formatNumber(value);
}

function encodeTable(table: LuaTable): string {
  const indexes = [...table.keys()].filter((key): key is number => Number.isInteger(key) && (key as number) > 0);
  if (table.size > 0 && indexes.length === table.size) {
    const length = indexes.reduce((a, b) => Math.max(a, b));
    if (length > Math.max(SPARSE_LENGTH_MAX, 2 * table.size))
      throw new LuaError("Cannot serialise table: excessively sparse array");
    return `[${Array.from({ length }, (_, i) => encode(table.get(i + 1) ?? null)).join(",")}]`;
  }
  const fields = [...table].map(([key, value]) => {
    if (typeof key === "string") return `${encode(key)}:${encode(value)}`;
    if (typeof key === "number") return `"${encode(key)}":${encode(value)}`;
    throw new LuaError(
      `Cannot serialise ${key instanceof Map ? "table" : typeof key}: table key must be a number or string`,
    );
  });
  return `{${fields.join(",")}}`;
}

function decode(text: string): LuaValue {
  // Strings are bytes, so escapes beyond ASCII become UTF-8 before they are parsed.
  const bytes = text.replace(/\\\\|(?:\\u(?!00[0-7])[\da-fA-F]{4})+/g, (escapes) =>
    escapes === "\\\\" ? escapes : Buffer.from(JSON.parse(`"${escapes}"`)).toString("latin1"),
  );
  try {
    return fromJson(JSON.parse(bytes));
  } catch {
    throw new LuaError("Expected value but found invalid token");
  }
}

function fromJson(value: unknown): LuaValue {
  if (value === null) return JSON_NULL;
  if (Array.isArray(value)) return sequenceOf(value.map(fromJson));
  if (typeof value !== "object") return value as LuaValue;
  return new Map(Object.entries(value).map(([key, item]) => [key, fromJson(item)]));
}
