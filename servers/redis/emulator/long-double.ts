/**
 * The sums of INCRBYFLOAT and HINCRBYFLOAT, which Redis takes as `long double` and writes with 17 decimals: 64 bits of
 * mantissa, so that 0.1 + 0.2 is "0.3". A value is mantissa * 2^exponent.
 */
import { notAFloat, parseDouble, trimZeros } from "./numbers.ts";
import { RedisError } from "./errors.ts";

type LongDouble = { readonly mantissa: bigint; readonly exponent: number };

const MANTISSA_BITS = 64;
const DECIMALS = 17;
const DECIMAL = /^([+-]?)(\d*)\.?(\d*)(?:e([+-]?\d+))?$/i;
/** Beyond this a sum is no number that anybody counts with, and would take a long time to write. */
const EXPONENT_MAX = 4_932;

/** The sum as text. Throws what Redis answers when one of them is no number, or the sum has no end. */
export function addLongDoubles(value: string, delta: string): string {
  const first = parse(value);
  const second = parse(delta);
  if (first === null || second === null) throw new RedisError("ERR increment would produce NaN or Infinity");
  const exponent = Math.min(first.exponent, second.exponent);
  const whole = ({ mantissa, exponent: own }: LongDouble): bigint => mantissa << BigInt(own - exponent);
  return format(round(whole(first) + whole(second), 1n, exponent));
}

/** Null for infinity. */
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

/** numerator / denominator * 2^exponent, to the nearest value that has 64 bits; to the even one of two. */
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
