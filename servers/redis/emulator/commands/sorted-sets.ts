/** The Redis commands for sorted sets that access single members, or pop the lowest or highest. */
import { type Call, type Command, type Commands, reads, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { doubleInRangeOf, formatDouble } from "../numbers.ts";
import { double, type Reply } from "../reply.ts";
import type { Scored } from "../sorted-set.ts";
import { countOf, multiPopOf, pairsOf, timeoutMsOf } from "./arguments.ts";
import { scanMembers } from "./keys.ts";
import { type Pop, popFirst } from "./popping.ts";
import { samplePairs } from "./sampling.ts";

type End = "min" | "max";

export const SORTED_SETS: Commands = {
  zadd: writes(-4, add),
  zincrby: writes(4, (call, args) => add(call, args.toSpliced(1, 0, "incr"))),
  zrem: writes(-3, ({ db }, [key, ...members]) => db.deleteMembers("zset", key!, members)),
  zcard: reads(2, ({ db }, [key]) => db.view("zset", key!).size),
  zscore: reads(3, (call, [key, member]) => scoreOf(call, key!, member!)),
  zmscore: reads(-3, (call, [key, ...members]) => members.map((member) => scoreOf(call, key!, member))),
  zrank: rankFrom("min"),
  zrevrank: rankFrom("max"),
  ...atEnd("min"),
  ...atEnd("max"),
  zmpop: writes(-4, popMany),
  bzmpop: writes(-5, (call, [timeout, ...rest]) => popMany(call, rest, timeout)),
  zrandmember: reads(-2, ({ db }, [key, ...rest]) =>
    samplePairs(rest, "withscores", () => db.view("zset", key!).ordered.map(pairOf)),
  ),
  zscan: reads(-3, ({ db }, [key, ...rest]) => scanMembers("zset", rest, () => db.view("zset", key!).ordered.map(row))),
};

const row = ({ member, score }: Scored): [string, string] => [member, formatDouble(score)];
const pairOf = ({ member, score }: Scored): [string, Reply] => [member, double(score)];

export const membersOf = (items: readonly Scored[]): string[] => items.map(({ member }) => member);

export function scoredReply(items: readonly Scored[], hasScores: boolean): Reply {
  return hasScores ? { kind: "pairs", pairs: items.map(pairOf) } : membersOf(items);
}

function scoreOf({ db }: Call, key: string, member: string): Reply {
  const score = db.view("zset", key).scoreOf(member);
  return score === undefined ? null : double(score);
}

function rankFrom(end: End): Command {
  return reads(3, ({ db }, [key, member]) => {
    const set = db.view("zset", key!);
    const score = set.scoreOf(member!);
    if (score === undefined) return null;
    const rank = set.rankOf({ member: member!, score });
    return end === "min" ? rank : set.size - 1 - rank;
  });
}

/** Removes the flags of ZADD from the front of `args`, validates them, and returns them. */
function takeFlags(args: string[]): ReadonlySet<string> {
  const flags = new Set<string>();
  while (/^(?:nx|xx|gt|lt|ch|incr)$/i.test(args[0] ?? "")) flags.add(args.shift()!.toLowerCase());
  if (args.length === 0 || args.length % 2 !== 0) throw syntaxError();
  if (flags.has("nx") && flags.has("xx"))
    throw new RedisError("ERR XX and NX options at the same time are not compatible");
  if (["nx", "gt", "lt"].filter((flag) => flags.has(flag)).length > 1)
    throw new RedisError("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (flags.has("incr") && args.length > 2)
    throw new RedisError("ERR INCR option supports a single increment-element pair");
  return flags;
}

function add({ db }: Call, [key, ...rest]: readonly string[]): Reply {
  const flags = takeFlags(rest);
  const items = pairsOf(rest, "zadd").map(([score, member]) => ({ member, given: doubleInRangeOf(score) }));
  let count = 0;
  let last: Reply = null;
  for (const { member, given } of items) {
    const old = db.view("zset", key!).scoreOf(member);
    if (flags.has(old === undefined ? "xx" : "nx")) continue;
    const score = flags.has("incr") && old !== undefined ? old + given : given;
    if (Number.isNaN(score)) throw new RedisError("ERR resulting score is not a number (NaN)");
    if (old !== undefined && ((flags.has("gt") && score <= old) || (flags.has("lt") && score >= old))) continue;
    last = double(score);
    if (score === old) continue;
    db.open("zset", key!).set(member, score);
    db.changed(key!);
    if (old === undefined || flags.has("ch")) count++;
  }
  return flags.has("incr") ? last : count;
}

function atEnd(end: End): Commands {
  const popOne: Pop = (call, key) => {
    const [pair] = pop(call, key, end, 1);
    return pair && [key, ...pair];
  };
  return {
    [`zpop${end}`]: writes(-2, (call, [key, count, extra]) => {
      if (extra !== undefined) throw syntaxError();
      const pairs = pop(call, key!, end, countOf(count ?? "1"));
      return count === undefined ? (pairs[0] ?? []) : { kind: "pairs", pairs };
    }),
    [`bzpop${end}`]: writes(
      -3,
      (call, args) => popFirst(call, args.slice(0, -1), popOne, timeoutMsOf(args.at(-1)!)),
      "noscript",
    ),
  };
}

function pop({ db, replicate }: Call, key: string, end: End, count: number): [string, Reply][] {
  const { ordered } = db.view("zset", key);
  const items = (end === "min" ? ordered : ordered.toReversed()).slice(0, count);
  if (db.deleteMembers("zset", key, membersOf(items)) > 0) replicate(["ZREM", key, ...membersOf(items)]);
  return items.map(pairOf);
}

function popMany(call: Call, args: readonly string[], timeout?: string): Reply {
  const { keys, side, count } = multiPopOf<End>(args, ["min", "max"]);
  const attempt: Pop = (later, key) => {
    const pairs = pop(later, key, side, count);
    return pairs.length === 0 ? undefined : [key, pairs];
  };
  return popFirst(call, keys, attempt, timeout === undefined ? undefined : timeoutMsOf(timeout));
}
