/** Operators and functions on numbers. */
import { UnsupportedError } from "../errors.ts";
import { Decimal, magnitude } from "../types/decimal.ts";
import { checkFloat, roundToEven } from "../types/floats.ts";
import { toInt2, toInt4, toInt8 } from "../types/numbers.ts";
import { divisionByZero, unchanged } from "../types/type.ts";
import { define, missing, type Overload } from "./overload.ts";

type Integer = number | bigint;
const NARROW: { readonly [type: string]: (value: Integer) => Integer } = { int2: toInt2, int4: toInt4, int8: toInt8 };

function divisor<T extends Integer>(value: T): T {
  if (Number(value) === 0) throw divisionByZero();
  return value;
}

/**
 * Defines the arithmetic operators for a pair of integer types. Unless the result is int8 they compute with doubles,
 * which represent every in-range result of 32-bit operands exactly.
 */
function integerPair(left: string, right: string): Overload[] {
  const result = left > right ? left : right;
  const narrow = NARROW[result]!;
  const operator = (name: string, small: (a: number, b: number) => number, large: (a: bigint, b: bigint) => bigint) =>
    define(
      name,
      `${left} ${right} -> ${result}`,
      result === "int8"
        ? (a: Integer, b: Integer) => narrow(large(BigInt(a), BigInt(b)))
        : (a, b) => narrow(small(a, b)),
    );
  return [
    operator(
      "+",
      (a, b) => a + b,
      (a, b) => a + b,
    ),
    operator(
      "-",
      (a, b) => a - b,
      (a, b) => a - b,
    ),
    operator(
      "*",
      (a, b) => a * b,
      (a, b) => a * b,
    ),
    operator(
      "/",
      (a, b) => Math.trunc(a / divisor(b)),
      (a, b) => a / divisor(b),
    ),
    left === right
      ? operator(
          "% mod",
          (a, b) => a % divisor(b),
          (a, b) => a % divisor(b),
        )
      : [],
  ].flat();
}

function integerOverloads(type: string): Overload[] {
  const exact = (names: string, parameters: string, compute: (...args: bigint[]) => bigint): Overload[] =>
    define(names, `${parameters} -> ${type}`, (...args: Integer[]) => NARROW[type]!(compute(...args.map(BigInt))));
  return [
    ...Object.keys(NARROW).map((right) => integerPair(type, right)),
    exact("+", type, unchanged),
    exact("-", type, (a) => -a),
    exact("abs", type, magnitude),
    exact("~", type, (a) => ~a),
    exact("&", `${type} ${type}`, (a, b) => a & b),
    exact("|", `${type} ${type}`, (a, b) => a | b),
  ].flat();
}

function floatPair(left: string, right: string): Overload[] {
  const result = left > right ? left : right;
  const narrow: (value: number) => number = result === "float4" ? Math.fround : unchanged;
  const operator = (
    name: string,
    compute: (a: number, b: number) => number,
    mayBeZero: (a: number, b: number) => boolean,
  ) =>
    define(name, `${left} ${right} -> ${result}`, (a: number, b: number) =>
      checkFloat(narrow(compute(a, b)), !Number.isFinite(a) || !Number.isFinite(b), mayBeZero(a, b)),
    );
  return [
    operator(
      "+",
      (a, b) => a + b,
      () => true,
    ),
    operator(
      "-",
      (a, b) => a - b,
      () => true,
    ),
    operator(
      "*",
      (a, b) => a * b,
      (a, b) => a === 0 || b === 0,
    ),
    operator(
      "/",
      (a, b) => (Number.isNaN(a) ? a : a / divisor(b)),
      (a, b) => a === 0 || !Number.isFinite(b),
    ),
  ].flat();
}

function floatOverloads(type: string): Overload[] {
  return [
    floatPair(type, "float4"),
    floatPair(type, "float8"),
    define("+", `${type} -> ${type}`, unchanged),
    define("-", `${type} -> ${type}`, (a: number) => -a),
    define("abs", `${type} -> ${type}`, Math.abs),
  ].flat();
}

/**
 * Raises an integer to a non-negative integer power, in exact arithmetic. Other powers are unsupported, because their
 * last digit differs between math libraries.
 */
function power(base: number, exponent: number): number {
  if (!Number.isInteger(base) || !Number.isInteger(exponent) || exponent < 0 || exponent > 1024) {
    throw new UnsupportedError("powers other than of whole numbers");
  }
  let result = 1n;
  for (let i = 0; i < exponent && Number.isFinite(Number(result)); i++) result *= BigInt(base);
  return checkFloat(Number(result), false, true);
}

export const ARITHMETIC: readonly Overload[] = [
  ...Object.keys(NARROW).map(integerOverloads),
  ...["float4", "float8"].map(floatOverloads),
  define("round", "float8 -> float8", roundToEven),
  define("trunc", "float8 -> float8", Math.trunc),
  define("floor", "float8 -> float8", Math.floor),
  define("ceil ceiling", "float8 -> float8", Math.ceil),
  define("sign", "float8 -> float8", (a: number) => Math.sign(a) || 0),
  define("power ^", "float8 float8 -> float8", power),
  define("+", "numeric -> numeric", unchanged),
  define("-", "numeric -> numeric", (a: Decimal) => a.negated()),
  define("abs", "numeric -> numeric", (a: Decimal) => (a.sign < 0 ? a.negated() : a)),
  define("+", "numeric numeric -> numeric", (a: Decimal, b: Decimal) => a.plus(b)),
  define("-", "numeric numeric -> numeric", (a: Decimal, b: Decimal) => a.plus(b.negated())),
  define("*", "numeric numeric -> numeric", (a: Decimal, b: Decimal) => a.times(b)),
  define("/", "numeric numeric -> numeric", (a: Decimal, b: Decimal) => a.dividedBy(b)),
  define("% mod", "numeric numeric -> numeric", (a: Decimal, b: Decimal) => a.modulo(b)),
  ...["numeric -> numeric", "numeric int4 -> numeric"].flatMap((signature) => [
    define("round", signature, (a: Decimal, scale: number = 0) => a.round(scale)),
    define("trunc", signature, (a: Decimal, scale: number = 0) => a.round(scale, "truncate")),
  ]),
  define("floor", "numeric -> numeric", (a: Decimal) => a.round(0, "floor")),
  define("ceil ceiling", "numeric -> numeric", (a: Decimal) => a.round(0, "ceiling")),
  define("sign", "numeric -> numeric", (a: Decimal) => Decimal.parse(String(Math.sign(a.sign)))),
  missing("trunc", "other"),
  missing("power ^", "numeric numeric"),
].flat();
