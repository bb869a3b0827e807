/** Converts between BSON values and plain JSON, for display and for checks. */
import { dataOf, date, decode, isRaw, numberOf, type Raw, TYPE, type Value } from "./bson.ts";

export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };

const DECIMAL_BIAS = 6_176;

/**
 * Converts a BSON value to JSON. ObjectIds and binary data become hexadecimal strings, dates become ISO strings, and
 * numbers that JSON cannot represent become strings.
 */
export function jsonOf(value: Value): Json {
  if (Array.isArray(value)) return value.map(jsonOf);
  if (value instanceof Map) return Object.fromEntries([...value].map(([name, each]) => [name, jsonOf(each)]));
  return isRaw(value) ? jsonOfRaw(value) : value;
}

/**
 * Converts JSON to a BSON value. `{ $oid }` and `{ $date }` are read as in Extended JSON, and throw RangeError if they
 * are invalid.
 */
export function bsonOf(json: Json): Value {
  if (typeof json !== "object" || json === null) return json;
  if (Array.isArray(json)) return json.map(bsonOf);
  const fields = Object.entries(json);
  const [name, text] = fields.length === 1 ? fields[0]! : [];
  if (name === "$oid") {
    if (typeof text !== "string" || !/^[\da-f]{24}$/i.test(text))
      throw new RangeError("$oid needs 24 hexadecimal digits");
    return { type: TYPE.objectId, bytes: Buffer.from(text, "hex") };
  }
  if (name === "$date") {
    const ms = typeof text === "string" && /^[\d-]{10}(?:T.+(?:Z|[+-]\d\d:\d\d))?$/.test(text) ? Date.parse(text) : NaN;
    if (Number.isNaN(ms)) throw new RangeError('$date needs a time with its zone, such as "2030-01-01T00:00:00Z"');
    return date(ms);
  }
  if (fields.some(([each]) => each.includes("\0"))) throw new RangeError("a field name cannot contain U+0000");
  return new Map(fields.map(([each, value]) => [each, bsonOf(value)]));
}

function jsonOfRaw(raw: Raw): Json {
  const { type, bytes } = raw;
  switch (type) {
    case TYPE.document:
      return jsonOf(decode(bytes));
    case TYPE.array:
      return [...decode(bytes).values()].map(jsonOf);
    case TYPE.double:
      return Number.isFinite(numberOf(raw)) ? numberOf(raw) + 0 : String(numberOf(raw));
    case TYPE.long:
      return Number.isSafeInteger(numberOf(raw)) ? numberOf(raw) : String(bytes.readBigInt64LE());
    case TYPE.date:
      return new Date(Number(bytes.readBigInt64LE())).toJSON() ?? String(bytes.readBigInt64LE());
    case TYPE.decimal:
      return decimalText(bytes.readBigUInt64LE(8), bytes.readBigUInt64LE(0));
    case TYPE.regex:
      return `/${bytes.toString().split("\0", 2).join("/")}`;
    default:
      return (type === TYPE.binary ? dataOf(raw) : bytes).toString("hex");
  }
}

/** Formats an IEEE 754 decimal128 number (binary coefficient encoding), given its two 64-bit halves. */
function decimalText(high: bigint, low: bigint): string {
  const sign = high >> 63n === 1n ? "-" : "";
  if (((high >> 61n) & 3n) === 3n) return ((high >> 58n) & 31n) === 30n ? `${sign}Infinity` : "NaN";
  const exponent = Number((high >> 49n) & 0x3fffn) - DECIMAL_BIAS;
  const digits = String((BigInt.asUintN(49, high) << 64n) | low);
  if (exponent === 0) return sign + digits;
  if (exponent > 0 || digits.length + exponent < -5) return `${sign}${digits}E${exponent}`;
  const padded = digits.padStart(1 - exponent, "0");
  return `${sign}${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
}
