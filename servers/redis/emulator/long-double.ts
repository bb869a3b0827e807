/**
 * Emulates the `long double` arithmetic of INCRBYFLOAT and HINCRBYFLOAT. Redis adds with a 64-bit mantissa and prints
 * 17 decimals, so that 0.1 + 0.2 gives "0.3". A value is represented as mantissa * 2^exponent.
 */
import { notAFloat, parseDouble, trimZeros } from "./numbers.ts";
import { RedisError } from "./errors.ts";

type LongDouble = { readonly mantissa: bigint; readonly exponent: number };

const MANTISSA_BITS = 64;
const DECIMALS = 17;
const DECIMAL = /^([+-]?)(\d*)\.?(\d*)(?:e([+-]?\d+))?$/i;
/**
 * The largest decimal exponent of a `long double`. Larger ones are rejected, which also bounds the time needed to
 * format a sum.
 */
const EXPONENT_MAX = 4_932;

/** Adds two numbers given as text, and returns the sum as text. Throws RedisError if either is not a finite number. */
export function addLongDoubles(value: string, delta: string): string {
  const first = parse(value);
  const second = parse(delta);
  if (first === null || second === null) throw new RedisError("ERR increment would produce NaN or Infinity");
  const exponent = Math.min(first.exponent, second.exponent);
  const whole = ({ mantissa, exponent: own }: LongDouble): bigint => mantissa << BigInt(own - exponent);
  return format(round(whole(first) + whole(second), 1n, exponent));
}

/** Parses a number. Returns null for infinity, and throws RedisError for text that is not a number. */
function parse(text: string): LongDouble | null {
  const approximate = parseDouble(text);
  if (approximate === null) throw notAFloat();
  const found = DECIMAL.exec(text);
  if (found === null) return Number.isFinite(approximate) ? round(BigInt(approximate), 1n, 0) : null;
  const [, sign, whole, fraction, power = "0"] = found as unknown as [string, string, string, string, string?];
  const tens = Number(power) - fraction.length;
  if (Math.abs(tens) > EXPONENT_MAX) throw notAFloat();
  const digits = BigInt(`${whole}${fraction}`) * (sign === "-" ? -1n : 1n);
  return tens >= 0 ? round(digits * 10n ** BigInt(tens), 1n, 0) : round(digits, 10n ** BigInt(-tens), 0);
}

const bitsOf = (value: bigint): number => value.toString(2).length;

/** Rounds numerator / denominator * 2^exponent to the nearest value with a 64-bit mantissa. Ties round to even. */
function round(numerator: bigint, denominator: bigint, exponent: number): LongDouble {
  if (numerator === 0n) return { mantissa: 0n, exponent: 0 };
  const isNegative = numerator < 0n;
  const size = isNegative ? -numerator : numerator;
  let shift = MANTISSA_BITS - (bitsOf(size) - bitsOf(denominator));
  const scaled = (): bigint =>
    shift >= 0 ? (size << BigInt(shift)) / denominator : size / (denominator << BigInt(-shift));
  if (bitsOf(scaled()) > MANTISSA_BITS) shift--;
  const [top, bottom] = shift >= 0 ? [size << BigInt(shift), denominator] : [size, denominator << BigInt(-shift)];
  let mantissa = top / bottom;
  const rest = (top % bottom) * 2n;
  if (rest > bottom || (rest === bottom && mantissa % 2n === 1n)) mantissa++;
  return { mantissa: isNegative ? -mantissa : mantissa, exponent: exponent - shift };
}

function format({ mantissa, exponent }: LongDouble): string {
  const isNegative = mantissa < 0n;
  const size = (isNegative ? -mantissa : mantissa) * 10n ** BigInt(DECIMALS);
  let units = exponent >= 0 ? size << BigInt(exponent) : size >> BigInt(-exponent);
  if (exponent < 0) {
    const rest = (size - (units << BigInt(-exponent))) * 2n;
    const one = 1n << BigInt(-exponent);
    if (rest > one || (rest === one && units % 2n === 1n)) units++;
  }
  const digits = units.toString().padStart(DECIMALS + 1, "0");
  const text = trimZeros(`${digits.slice(0, -DECIMALS)}.${digits.slice(-DECIMALS)}`);
  return isNegative && text !== "0" ? `-${text}` : text;
}
