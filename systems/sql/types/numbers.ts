/** The SQL types boolean, smallint, integer, bigint, oid and numeric. */
import type { Bytes } from "../../kit/byte-string.ts";
import { SqlError } from "../errors.ts";
import { integerKey, invertedKey, malformedBinary, viewOf, written } from "./binary.ts";
import { Decimal } from "./decimal.ts";
import { compareOrdered, defineType, invalidInput, type SqlType, trim } from "./type.ts";

export const INT8_MAX = 0x7fff_ffff_ffff_ffffn;

export const bool: SqlType = defineType<boolean>({
  name: "bool",
  displayName: "boolean",
  oid: 16,
  arrayOid: 1000,
  length: 1,
  category: "B",
  isPreferred: true,
  parse(input) {
    const text = trim(input);
    if (/^(t|tr|tru|true|y|ye|yes|on|1)$/i.test(text)) return true;
    if (/^(f|fa|fal|fals|false|n|no|of|off|0)$/i.test(text)) return false;
    throw invalidInput("boolean", input);
  },
  format: (value) => (value ? "t" : "f"),
  decode: (bytes) => viewOf(bytes, 1).getUint8(0) !== 0,
  encode: (value) => Uint8Array.of(Number(value)),
  compare: (a, b) => Number(a) - Number(b),
  key: (value) => (value ? "\x01" : "\0"),
});

function parseInteger(input: string, type: string, min: bigint, max: bigint): bigint {
  const match = /^[ \t-\r]*([+-]?\d+)[ \t-\r]*(.?)/s.exec(input);
  if (match === null) throw invalidInput(type, input);
  // Check the magnitude with Number() first: it takes linear time for any number of digits, and BigInt() does not.
  const value = Math.abs(Number(match[1])) < 1e19 ? BigInt(match[1]!) : null;
  if (value === null || value < min || value > max) {
    throw new SqlError("22003", `value "${input}" is out of range for type ${type}`);
  }
  if (match[2] !== "") throw invalidInput(type, input);
  return value;
}

/** Parses a stored decimal integer. It is several times as fast as `Number`. */
function loadInteger(digits: Bytes): number {
  const isNegative = digits[0] === "-";
  let value = 0;
  for (let at = isNegative ? 1 : 0; at < digits.length; at++) value = 10 * value + digits.charCodeAt(at) - 48;
  return isNegative ? -value : value;
}

const INTEGER = { category: "N", format: String, store: String, compare: compareOrdered, key: integerKey };

export const int2: SqlType = defineType<number>({
  ...INTEGER,
  name: "int2",
  displayName: "smallint",
  oid: 21,
  arrayOid: 1005,
  length: 2,
  load: loadInteger,
  parse: (text) => Number(parseInteger(text, "smallint", -0x8000n, 0x7fffn)),
  decode: (bytes) => viewOf(bytes, 2).getInt16(0),
  encode: (value) => Uint8Array.of(value >> 8, value),
});

export const int4: SqlType = defineType<number>({
  ...INTEGER,
  name: "int4",
  displayName: "integer",
  oid: 23,
  arrayOid: 1007,
  length: 4,
  load: loadInteger,
  parse: (text) => Number(parseInteger(text, "integer", -0x8000_0000n, 0x7fff_ffffn)),
  decode: (bytes) => viewOf(bytes, 4).getInt32(0),
  encode: (value) => Uint8Array.of(value >> 24, value >> 16, value >> 8, value),
});

export const int8: SqlType = defineType<bigint>({
  ...INTEGER,
  name: "int8",
  displayName: "bigint",
  oid: 20,
  arrayOid: 1016,
  length: 8,
  load: BigInt,
  parse: (text) => parseInteger(text, "bigint", -INT8_MAX - 1n, INT8_MAX),
  decode: (bytes) => viewOf(bytes, 8).getBigInt64(0),
  encode: (value) => written(8, (view) => view.setBigInt64(0, value)),
});

export const oid: SqlType = defineType<number>({
  ...INTEGER,
  name: "oid",
  oid: 26,
  arrayOid: 1028,
  length: 4,
  isPreferred: true,
  load: Number,
  parse: (text) => Number(parseInteger(text, "oid", -0x8000_0000n, 0xffff_ffffn)) >>> 0,
  decode: (bytes) => viewOf(bytes, 4).getUint32(0),
  encode: int4.encode,
});

/**
 * Converts an integer to a smallint, or throws if it is out of range. `toInt4` and `toInt8` do the same for their
 * types.
 */
export function toInt2(value: number | bigint): number {
  if (!(value >= -0x8000 && value <= 0x7fff)) throw new SqlError("22003", "smallint out of range");
  return Number(value) | 0;
}

export function toInt4(value: number | bigint): number {
  if (!(value >= -0x8000_0000 && value <= 0x7fff_ffff)) throw new SqlError("22003", "integer out of range");
  return Number(value) | 0;
}

export function toInt8(value: number | bigint): bigint {
  if (!(value >= -INT8_MAX - 1n && value <= INT8_MAX)) throw new SqlError("22003", "bigint out of range");
  return BigInt(value);
}

/** The value of the sign field for a negative number in the binary format of numeric. */
const NEGATIVE = 0x4000;
const SPECIAL_SIGNS: ReadonlyMap<number, number> = new Map([
  [0xc000, Number.NaN],
  [0xd000, Infinity],
  [0xf000, -Infinity],
]);

function decodeNumeric(bytes: Uint8Array): Decimal {
  const count = viewOf(bytes.subarray(0, 8), 8).getUint16(0);
  const view = viewOf(bytes, 8 + count * 2);
  const weight = view.getInt16(2);
  const sign = view.getUint16(4);
  const scale = view.getUint16(6);
  if (SPECIAL_SIGNS.has(sign)) return Decimal.ofSpecial(SPECIAL_SIGNS.get(sign)!);
  if ((sign !== 0 && sign !== NEGATIVE) || scale > 0x3fff) throw malformedBinary();
  let digits = sign === NEGATIVE ? "-0" : "0";
  for (let i = 0; i < count; i++) {
    const digit = view.getUint16(8 + i * 2);
    if (digit > 9999) throw malformedBinary();
    digits += String(digit).padStart(4, "0");
  }
  const exponent = (weight + 1 - count) * 4;
  const value = exponent > 0 ? Decimal.parse(`${digits}e${exponent}`) : new Decimal(BigInt(digits), Math.abs(exponent));
  return value.round(scale, "truncate");
}

function encodeNumeric(value: Decimal): Uint8Array {
  const { weight, digits } = value.groups();
  const special = [...SPECIAL_SIGNS].find(([, meaning]) => Object.is(meaning, value.special));
  const sign = special?.[0] ?? (value.sign < 0 ? NEGATIVE : 0);
  // In the binary format of numeric, Postgres sends the scale 32 for an infinite value.
  const fields = [digits.length, weight, sign, Math.abs(value.sign) === Infinity ? 32 : value.scale, ...digits];
  return Uint8Array.from(fields.flatMap((field) => [field >> 8, field]));
}

function numericKey(value: Decimal): Bytes {
  if (value.special !== null) return value.special < 0 ? "\x01" : value.special > 0 ? "\x05" : "\x06";
  if (value.sign === 0) return "\x03";
  const { weight, digits } = value.groups();
  const pairs = digits.map((digit) => String.fromCharCode((digit >> 8) + 1, digit & 255));
  const key = `${integerKey(weight)}${pairs.join("")}\0`;
  return value.sign < 0 ? "\x02" + invertedKey(key) : "\x04" + key;
}

export const numeric: SqlType = defineType<Decimal>({
  name: "numeric",
  oid: 1700,
  arrayOid: 1231,
  category: "N",
  parse: Decimal.parse,
  format: String,
  store: String,
  load: Decimal.parse,
  decode: decodeNumeric,
  encode: encodeNumeric,
  key: numericKey,
  compare: (a, b) => a.compare(b),
});
