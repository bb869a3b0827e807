/** Arguments that several families of commands read in the same way. */
import { RedisError, syntaxError, wrongArity } from "../errors.ts";
import { doubleOf, integerOf, parseInteger } from "../numbers.ts";
import { IS_OLDER_REPRO } from "../version.ts";

/** `name` is the command that an odd number of arguments is reported for. */
export function pairsOf(args: readonly string[], name: string): (readonly [string, string])[] {
  if (args.length % 2 !== 0) throw wrongArity(name);
  return Array.from({ length: args.length / 2 }, (_, i) => [args[2 * i]!, args[2 * i + 1]!]);
}

/** One of the lower-case keywords, written in any case. */
export function keywordOf<const T extends string>(text: string | undefined, keywords: readonly T[]): T {
  const found = keywords.find((keyword) => keyword === text?.toLowerCase());
  if (found === undefined) throw syntaxError();
  return found;
}

/** An integer from `min` on and below `end`; anything else is answered with the message. */
export function integerFrom(min: number, text: string, message: string, end: number = Infinity): number {
  const value = parseInteger(text);
  if (value === null || value < min || (value >= end && !IS_OLDER_REPRO)) throw new RedisError(`ERR ${message}`);
  return value;
}

export const countOf = (text: string): number => integerFrom(0, text, "value is out of range, must be positive");

/** Inclusive indexes, negative from the end, as a function from a length to the bounds for `slice`. */
export function indexRangeOf(from: string, to: string): (length: number) => [number, number] {
  const first = integerOf(from);
  const last = integerOf(to);
  const place = (index: number, length: number): number => (index < 0 ? index + length : index);
  return (length) => [Math.max(0, place(first, length)), Math.max(0, place(last, length) + 1)];
}

/** The timeout of a blocking command, given in seconds. */
export function timeoutMsOf(text: string): number {
  const seconds = doubleOf(text, () => new RedisError("ERR timeout is not a float or out of range"));
  // Milliseconds beyond 64 bits wrap around in Redis.
  if (seconds < 0 || (seconds * 1000 >= 2 ** 63 && !IS_OLDER_REPRO)) throw new RedisError("ERR timeout is negative");
  return Math.ceil(seconds * 1000);
}

/** `numkeys key… side [COUNT count]` of LMPOP and ZMPOP. */
export function multiPopOf<T extends string>(
  [size, ...rest]: readonly string[],
  sides: readonly T[],
): { keys: string[]; side: T; count: number } {
  const keys = rest.splice(0, integerFrom(1, size!, "numkeys should be greater than 0"));
  const side = keywordOf(rest[0], sides);
  if (rest.length === 1) return { keys, side, count: 1 };
  if (rest.length === 2) throw syntaxError();
  keywordOf(rest[1], ["count"]);
  const count = integerFrom(1, rest[2]!, "count should be greater than 0");
  if (rest.length > 3) throw syntaxError();
  return { keys, side, count };
}
