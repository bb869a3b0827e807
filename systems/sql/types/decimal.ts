/** Exact decimal numbers, with the result scales of Postgres's numeric. */
import { SqlError } from "../errors.ts";
import { compareOrdered, divisionByZero, invalidInput, trim } from "./type.ts";

const SCALE_MAX = 16_383;
const WHOLE_DIGITS_MAX = 131_072;
const QUOTIENT_DIGITS_MIN = 16;
const QUOTIENT_SCALE_MAX = 1_000;
const POWERS: readonly bigint[] = Array.from({ length: 64 }, (_, exponent) => BigInt("1" + "0".repeat(exponent)));

export function powerOfTen(exponent: number): bigint {
  if (exponent < POWERS.length) return POWERS[exponent]!;
  const half = powerOfTen(exponent >> 1);
  return half * half * POWERS[exponent & 1]!;
}

export function magnitude(value: bigint): bigint {
  return value < 0n ? -value : value;
}

/** A rounding mode. "nearest" rounds halves away from zero. */
export type Rounding = "nearest" | "truncate" | "floor" | "ceiling";

export function divide(dividend: bigint, divisor: bigint, rounding: Rounding): bigint {
  const quotient = dividend / divisor;
  const rest = magnitude(dividend % divisor);
  if (rest === 0n || rounding === "truncate") return quotient;
  const isNegative = dividend < 0n !== divisor < 0n;
  const isAway = rounding === "nearest" ? rest * 2n >= magnitude(divisor) : isNegative === (rounding === "floor");
  return isAway ? quotient + (isNegative ? -1n : 1n) : quotient;
}

/**
 * Parses NaN or an infinity, in the spellings that numeric and the float types accept. Returns null for any other text.
 */
export function parseSpecial(text: string): number | null {
  if (/^nan$/i.test(text)) return Number.NaN;
  return /^[+-]?inf(inity)?$/i.test(text) ? (text[0] === "-" ? -Infinity : Infinity) : null;
}

/** Compares two floats as Postgres does: NaN equals itself, and is greater than every other value. */
export function compareFloats(a: number, b: number): number {
  return a < b ? -1 : a > b ? 1 : Number(Number.isNaN(a)) - Number(Number.isNaN(b));
}

function overflow(): SqlError {
  return new SqlError("22003", "value overflows numeric format");
}

export class Decimal {
  /** The value times ten to the power of `scale`. */
  readonly unscaled: bigint;
  /** The number of digits after the point; never negative. */
  readonly scale: number;
  /** NaN or an infinity, or null for a finite value. */
  readonly special: number | null;

  constructor(unscaled: bigint, scale: number = 0, special: number | null = null) {
    const size = magnitude(unscaled);
    if (size > POWERS[63]! && size.toString().length - scale > WHOLE_DIGITS_MAX) throw overflow();
    this.unscaled = unscaled;
    this.scale = scale;
    this.special = special;
  }

  /**
   * Converts NaN, an infinity or zero to a Decimal. These are the possible results of an operation with a non-finite
   * operand.
   */
  static ofSpecial(value: number): Decimal {
    return new Decimal(0n, 0, value === 0 ? null : value);
  }

  static parse(input: string): Decimal {
    const text = trim(input);
    const match = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e\s*([+-]?\d+))?$/i.exec(text);
    if (match === null) {
      const special = parseSpecial(text);
      if (special === null) throw invalidInput("numeric", input);
      return Decimal.ofSpecial(special);
    }
    const [, sign, whole, fraction = "", exponent = "0"] = match;
    const scale = fraction.length - Number(exponent);
    const digits = (whole + fraction).replace(/^0+/, "");
    if (scale > SCALE_MAX || (digits !== "" && digits.length - scale > WHOLE_DIGITS_MAX)) throw overflow();
    if (digits === "") return new Decimal(0n, Math.max(scale, 0));
    const unscaled = BigInt(sign + digits);
    return scale < 0 ? new Decimal(unscaled * powerOfTen(-scale)) : new Decimal(unscaled, scale);
  }

  /** The sign of a finite value: -1, 0 or 1. For NaN or an infinity, that value itself. */
  get sign(): number {
    return this.special ?? compareOrdered(this.unscaled, 0n);
  }

  toString(): string {
    if (this.special !== null) return String(this.special);
    if (this.scale === 0) return this.unscaled.toString();
    const digits = String(magnitude(this.unscaled)).padStart(this.scale + 1, "0");
    return `${this.unscaled < 0n ? "-" : ""}${digits.slice(0, -this.scale)}.${digits.slice(-this.scale)}`;
  }

  compare(other: Decimal): number {
    if (this.#isAnySpecial(other)) return compareFloats(this.sign, other.sign);
    const scale = Math.max(this.scale, other.scale);
    return compareOrdered(this.#at(scale), other.#at(scale));
  }

  negated(): Decimal {
    return new Decimal(-this.unscaled, this.scale, this.special === null ? null : -this.special);
  }

  plus(other: Decimal): Decimal {
    if (this.#isAnySpecial(other)) return Decimal.ofSpecial(this.sign + other.sign);
    const scale = Math.max(this.scale, other.scale);
    return new Decimal(this.#at(scale) + other.#at(scale), scale);
  }

  times(other: Decimal): Decimal {
    if (this.#isAnySpecial(other)) return Decimal.ofSpecial(this.sign * other.sign);
    const product = new Decimal(this.unscaled * other.unscaled, this.scale + other.scale);
    return product.scale > SCALE_MAX ? product.round(SCALE_MAX) : product;
  }

  /** Divides by `other`. As in Postgres, the result's scale is chosen to give at least 16 significant digits. */
  dividedBy(other: Decimal): Decimal {
    if (other.sign === 0 && !Number.isNaN(this.sign)) throw divisionByZero();
    if (this.#isAnySpecial(other)) return Decimal.ofSpecial(this.sign / other.sign);
    const wanted = this.#quotientScale(other);
    const dividend = this.unscaled * powerOfTen(wanted + other.scale);
    return new Decimal(divide(dividend, other.unscaled * powerOfTen(this.scale), "nearest"), wanted);
  }

  modulo(other: Decimal): Decimal {
    if (other.sign === 0 && !Number.isNaN(this.sign)) throw divisionByZero();
    if (this.#isAnySpecial(other)) return Number.isNaN(this.sign % other.sign) ? Decimal.ofSpecial(Number.NaN) : this;
    const scale = Math.max(this.scale, other.scale);
    return new Decimal(this.#at(scale) % other.#at(scale), scale);
  }

  /** Rounds to `wanted` digits after the decimal point. A negative number rounds to tens, hundreds and so on. */
  round(wanted: number, rounding: Rounding = "nearest"): Decimal {
    if (this.special !== null || wanted === this.scale) return this;
    const scale = Math.min(Math.max(wanted, -WHOLE_DIGITS_MAX - 1), SCALE_MAX);
    if (scale >= this.scale) return new Decimal(this.#at(scale), scale);
    const rounded = divide(this.unscaled, powerOfTen(this.scale - scale), rounding);
    return scale < 0 ? new Decimal(rounded * powerOfTen(-scale)) : new Decimal(rounded, scale);
  }

  /**
   * Returns the magnitude in Postgres's representation: `digits` in base 10,000, where `weight` is the exponent of the
   * first digit.
   */
  groups(): { weight: number; digits: number[] } {
    if (this.unscaled === 0n) return { weight: 0, digits: [] };
    const fractionGroups = Math.ceil(this.scale / 4);
    const text = String(magnitude(this.#at(fractionGroups * 4)));
    const digits: number[] = [];
    for (let end = text.length % 4 || 4; end <= text.length; end += 4) {
      digits.push(Number(text.slice(Math.max(end - 4, 0), end)));
    }
    const weight = digits.length - fractionGroups - 1;
    while (digits.at(-1) === 0) digits.pop();
    return { weight, digits };
  }

  #quotientScale(divisor: Decimal): number {
    const a = this.groups();
    const b = divisor.groups();
    const weight = a.weight - b.weight - ((a.digits[0] ?? 0) <= b.digits[0]! ? 1 : 0);
    return Math.min(Math.max(QUOTIENT_DIGITS_MIN - weight * 4, this.scale, divisor.scale), QUOTIENT_SCALE_MAX);
  }

  #at(scale: number): bigint {
    return scale === this.scale ? this.unscaled : this.unscaled * powerOfTen(scale - this.scale);
  }

  #isAnySpecial(other: Decimal): boolean {
    return this.special !== null || other.special !== null;
  }
}
