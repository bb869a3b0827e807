/**
 * The Redis commands for unions, intersections and differences of sorted sets. A plain set is treated as a sorted set
 * whose scores are all 1.
 */
import { type Call, type Commands, reads, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { doubleInRangeOf, integerOf } from "../numbers.ts";
import { SortedSet } from "../sorted-set.ts";
import { integerFrom, keywordOf } from "./arguments.ts";
import { type Combination, combine } from "./sets.ts";
import { scoredReply } from "./sorted-sets.ts";

/** The suffix of a command's name, as in ZINTER, ZINTERSTORE and ZINTERCARD. */
type Suffix = "" | "store" | "card";

const orZero = (score: number): number => (Number.isNaN(score) ? 0 : score);
const AGGREGATES = { sum: (a: number, b: number) => orZero(a + b), min: Math.min, max: Math.max };

export const SORTED_COMBINATIONS: Commands = {
  ...combining("union"),
  ...combining("inter"),
  ...combining("diff"),
  zintercard: reads(-3, (call, args) => {
    const { set, limit } = evaluate(call, args, "inter", "card");
    return Math.min(set.size, limit || Infinity);
  }),
};

function combining(how: Combination): Commands {
  return {
    [`z${how}`]: reads(-3, (call, args) => {
      const { set, hasScores } = evaluate(call, args, how, "");
      return scoredReply(set.ordered, hasScores);
    }),
    [`z${how}store`]: writes(-4, (call, [target, ...rest]) =>
      call.db.store(target!, evaluate(call, rest, how, "store").set),
    ),
  };
}

function scoresAt({ db }: Call, key: string): Map<string, number> {
  const value = db.get(key);
  if (value instanceof Set) return new Map([...value].map((member) => [member, 1]));
  return new Map(db.view("zset", key).ordered.map(({ member, score }) => [member, score]));
}

function evaluate(call: Call, [size, ...rest]: readonly string[], how: Combination, suffix: Suffix) {
  const count = integerOf(size!);
  if (count < 1) throw new RedisError(`ERR at least 1 input key is needed for 'z${how}${suffix}' command`);
  if (count > rest.length) throw syntaxError();
  const sources = rest.splice(0, count).map((key) => scoresAt(call, key));
  const isWeighted = how !== "diff" && suffix !== "card";
  let weights = sources.map(() => 1);
  let aggregate = AGGREGATES.sum;
  let hasScores = false;
  let limit = 0;
  while (rest.length > 0) {
    const word = rest.shift()!.toLowerCase();
    if (word === "weights" && isWeighted && rest.length >= count)
      weights = rest
        .splice(0, count)
        .map((text) => doubleInRangeOf(text, () => new RedisError("ERR weight value is not a float")));
    else if (word === "aggregate" && isWeighted) aggregate = AGGREGATES[keywordOf(rest.shift(), ["sum", "min", "max"])];
    else if (word === "withscores" && suffix === "") hasScores = true;
    else if (word === "limit" && suffix === "card" && rest.length > 0)
      limit = integerFrom(0, rest.shift()!, "LIMIT can't be negative");
    else throw syntaxError();
  }
  const scoreOf = (member: string): number =>
    sources
      .flatMap((source, i) => (source.has(member) ? [orZero(source.get(member)! * weights[i]!)] : []))
      .reduce((a, b) => aggregate(a, b));
  const set = SortedSet.from(combine(how, sources).map((member) => ({ member, score: scoreOf(member) })));
  return { set, hasScores, limit };
}
