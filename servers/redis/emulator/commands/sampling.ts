/** Random members of hashes, sets and sorted sets. In a simulation Math.random comes from the seed. */
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import type { Reply } from "../reply.ts";
import { integerFrom } from "./arguments.ts";

const REPEATED_MAX = 1_000_000;

/** Up to `count` distinct items; with a negative count exactly that many, perhaps repeated. */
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

/** Answers `[count [keyword]]` of HRANDFIELD and ZRANDMEMBER; the keyword asks for the values, too. */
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
