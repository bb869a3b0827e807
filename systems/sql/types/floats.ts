/** The SQL types real (float4) and double precision (float8). */
import { type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import { SqlError } from "../errors.ts";
import { invertedKey, viewOf, written } from "./binary.ts";
import { compareFloats, Decimal, parseSpecial } from "./decimal.ts";
import { defineType, invalidInput, type SqlType, trim, unchanged } from "./type.ts";

type Narrow = (value: number) => number;

/** Rounds to the nearest integer, and halves to the even neighbour, as C's rint does. */
export function roundToEven(value: number): number {
  const rounded = Math.round(value);
  return rounded - value === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded;
}

/**
 * Formats a finite value in exponential notation with at most `count` significant digits, such as "-1.5e+3". Halves
 * round to the even neighbour, as in C's printf.
 */
export function withDigits(value: number, count: number): string {
  const [digits, exponent] = value.toExponential(100).split("e") as [string, string];
  const end = count + (value < 0 ? 2 : 1);
  const isEvenHalf = /^50*$/.test(digits.slice(end)) && /[02468]\.?$/.test(digits.slice(0, end));
  const rounded = isEvenHalf ? `${digits.slice(0, end)}e${exponent}` : value.toExponential(count - 1);
  return rounded.replace(/\.0*e|(\.\d*[1-9])0*e/, "$1e");
}

/**
 * Returns the shortest decimal text that is strictly nearer to `value` than to the adjacent floats. JavaScript's own
 * formatting also accepts a text exactly halfway between two floats.
 */
function shortest(value: number, narrow: Narrow, exactMax: number): string {
  const isLarge = Math.abs(value) > exactMax;
  if (narrow === unchanged && !isLarge) return value.toExponential();
  for (let count = 1; ; count++) {
    const text = withDigits(value, count);
    if (narrow(Number(text)) !== value) continue;
    if (!isLarge) return text;
    const whole = Decimal.parse(text).round(0).unscaled;
    if (whole === BigInt(value) || [whole - 1n, whole + 1n].every((near) => narrow(Number(near)) === value))
      return text;
  }
}

function formatFloat(value: number, narrow: Narrow, exactMax: number, plainDigits: number): string {
  if (!Number.isFinite(value)) return String(value);
  if (value === 0) return Object.is(value, -0) ? "-0" : "0";
  const text = shortest(value, narrow, exactMax);
  const exponent = Number(text.slice(text.indexOf("e") + 1));
  return exponent >= -4 && exponent < plainDigits ? String(Number(text)) : text.replace(/(e[+-])(\d)$/, "$10$2");
}

function parseFloatAs(input: string, type: string, narrow: Narrow): number {
  const text = trim(input);
  const digits = /^[+-]?(\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.exec(text)?.[1];
  if (digits === undefined) {
    const special = parseSpecial(text);
    if (special === null) throw invalidInput(type, input);
    return special;
  }
  const value = narrow(Number(text));
  if (!Number.isFinite(value) || (value === 0 && /[1-9]/.test(digits))) {
    throw new SqlError("22003", `"${input}" is out of range for type ${type}`);
  }
  return value;
}

function floatKey(value: number): Bytes {
  if (Number.isNaN(value)) return "\x03";
  const bits = bytesOfArray(float8.encode(Math.abs(value)));
  return value < 0 ? "\x01" + invertedKey(bits) : "\x02" + bits;
}

export const float4: SqlType = defineType<number>({
  name: "float4",
  displayName: "real",
  oid: 700,
  arrayOid: 1021,
  length: 4,
  category: "N",
  parse: (text) => parseFloatAs(text, "real", Math.fround),
  format: (value) => formatFloat(value, Math.fround, 0x100_0000, 6),
  decode: (bytes) => viewOf(bytes, 4).getFloat32(0),
  encode: (value) => written(4, (view) => (Number.isNaN(value) ? view.setInt16(0, 0x7fc0) : view.setFloat32(0, value))),
  compare: compareFloats,
  key: floatKey,
});

export const float8: SqlType = defineType<number>({
  name: "float8",
  displayName: "double precision",
  oid: 701,
  arrayOid: 1022,
  length: 8,
  category: "N",
  isPreferred: true,
  parse: (text) => parseFloatAs(text, "double precision", unchanged),
  format: (value) => formatFloat(value, unchanged, Number.MAX_SAFE_INTEGER, 15),
  decode: (bytes) => viewOf(bytes, 8).getFloat64(0),
  // Write a fixed bit pattern for NaN, because its bits depend on the processor, and stored rows must be the same
  // everywhere.
  encode: (value) => written(8, (view) => (Number.isNaN(value) ? view.setInt16(0, 0x7ff8) : view.setFloat64(0, value))),
  compare: compareFloats,
  key: floatKey,
});

/**
 * Returns the result of a float operation, or throws on overflow or underflow: an infinite result unless
 * `mayBeInfinite`, or a zero result unless `mayBeZero`.
 */
export function checkFloat(result: number, mayBeInfinite: boolean, mayBeZero: boolean): number {
  if (Math.abs(result) === Infinity && !mayBeInfinite) throw new SqlError("22003", "value out of range: overflow");
  if (result === 0 && !mayBeZero) throw new SqlError("22003", "value out of range: underflow");
  return result;
}
