/** Picks random members of hashes, sets and sorted sets. In a simulation, Math.random is derived from the seed. */
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import type { Reply } from "../reply.ts";
import { integerFrom } from "./arguments.ts";

const REPEATED_MAX = 1_000_000;

/**
 * Returns up to `count` distinct random items. For a negative count it returns exactly -count items, which may repeat.
 */
export function sample<T>(items: Iterable<T>, count: number): T[] {
  if (-count > REPEATED_MAX) throw new RedisError("ERR value is out of range");
  const left = [...items];
  const taken: T[] = [];
  while (left.length > 0 && taken.length < Math.abs(count)) {
    const index = Math.floor(Math.random() * left.length);
    taken.push(left[index]!);
    if (count > 0) left.splice(index, 1);
  }
  return taken;
}

/**
 * Implements the arguments `[count [keyword]]` of HRANDFIELD and ZRANDMEMBER. If the keyword is present, values are
 * included in the reply.
 */
export function samplePairs(
  [size, ...rest]: readonly string[],
  keyword: string,
  find: () => Iterable<readonly [string, Reply]>,
): Reply {
  if (size === undefined) return sample(find(), 1)[0]?.[0] ?? null;
  const count = integerOf(size);
  if (rest.length > 0 && rest.join(" ").toLowerCase() !== keyword) throw syntaxError();
  if (rest.length > 0) integerFrom(-Infinity, size, "value is out of range", 2 ** 62);
  const pairs = sample(find(), count);
  return rest.length > 0 ? { kind: "pairs", pairs } : pairs.map(([name]) => name);
}
