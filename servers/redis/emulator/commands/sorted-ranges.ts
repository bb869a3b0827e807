/**
 * The Redis commands for ranges of sorted sets: by rank, by score, or lexicographically among members with equal
 * scores.
 */
import { type Call, type Command, type Commands, reads, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { doubleOf, integerOf } from "../numbers.ts";
import { type Scored, SortedSet } from "../sorted-set.ts";
import { indexRangeOf } from "./arguments.ts";
import { membersOf, scoredReply } from "./sorted-sets.ts";

type By = "rank" | "score" | "lex";
/**
 * The range options that a command's name implies. An absent `by` or `isReversed` may be given as an argument instead.
 */
type Form = { by?: By; isReversed?: boolean; isStored?: boolean };

export const SORTED_RANGES: Commands = {
  zrange: listing({}),
  zrevrange: listing({ by: "rank", isReversed: true }),
  zrangebyscore: listing({ by: "score", isReversed: false }),
  zrevrangebyscore: listing({ by: "score", isReversed: true }),
  zrangebylex: listing({ by: "lex", isReversed: false }),
  zrevrangebylex: listing({ by: "lex", isReversed: true }),
  zrangestore: writes(-5, (call, [target, ...rest]) => {
    const { items } = select(call, rest, { isStored: true });
    return call.db.store(target!, SortedSet.from(items));
  }),
  zcount: reads(4, (call, args) => select(call, args, { by: "score" }).items.length),
  zlexcount: reads(4, (call, args) => select(call, args, { by: "lex" }).items.length),
  zremrangebyrank: removing("rank"),
  zremrangebyscore: removing("score"),
  zremrangebylex: removing("lex"),
};

function listing(form: Form): Command {
  return reads(-4, (call, args) => {
    const { items, hasScores } = select(call, args, form);
    return scoredReply(items, hasScores);
  });
}

function removing(by: By): Command {
  return writes(4, (call, args) =>
    call.db.deleteMembers("zset", args[0]!, membersOf(select(call, args, { by }).items)),
  );
}

function parseOptions(options: readonly string[], { by, isReversed, isStored }: Form) {
  let hasScores = false;
  let offset = 0;
  let count = -1;
  for (let i = 0; i < options.length; i++) {
    const word = options[i]!.toLowerCase();
    if (word === "withscores" && !isStored) hasScores = true;
    else if (word === "limit" && i + 2 < options.length)
      [offset, count] = [integerOf(options[++i]!), integerOf(options[++i]!)];
    else if (word === "rev" && isReversed === undefined) isReversed = true;
    else if (word === "byscore" && by === undefined) by = "score";
    else if (word === "bylex" && by === undefined) by = "lex";
    else throw syntaxError();
  }
  by ??= "rank";
  if (count !== -1 && by === "rank")
    throw new RedisError("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (hasScores && by === "lex")
    throw new RedisError("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  return { by, isReversed, hasScores, offset, count };
}

function select({ db }: Call, [key, from, to, ...options]: readonly string[], form: Form) {
  const { by, isReversed, hasScores, offset, count } = parseOptions(options, form);
  const directed = (items: readonly Scored[]): readonly Scored[] => (isReversed ? items.toReversed() : items);
  if (by === "rank") {
    const range = indexRangeOf(from!, to!);
    const { ordered } = db.view("zset", key!);
    return { items: directed(ordered).slice(...range(ordered.length)), hasScores };
  }
  const start = cutOf(by, isReversed ? to! : from!, "start");
  const end = cutOf(by, isReversed ? from! : to!, "end");
  const set = db.view("zset", key!);
  const within = directed(set.ordered.slice(set.countWhile(start), set.countWhile(end)));
  return { items: offset < 0 ? [] : within.slice(offset, count < 0 ? Infinity : offset + count), hasScores };
}

/** Parses one bound of a range into a predicate that is true for the members before that bound. */
function cutOf(by: "score" | "lex", bound: string, which: "start" | "end"): (item: Scored) => boolean {
  const isOpen = bound.startsWith("(");
  const isEqualBefore = isOpen === (which === "start");
  const isBefore = <T>(value: T, limit: T): boolean => value < limit || (isEqualBefore && value === limit);
  if (by === "score") {
    const text = isOpen ? bound.slice(1) : bound;
    const limit = doubleOf(text || "0", () => new RedisError("ERR min or max is not a float"));
    return ({ score }) => isBefore(score, limit);
  }
  if (bound === "-" || bound === "+") return () => bound === "+";
  if (!isOpen && !bound.startsWith("[")) throw new RedisError("ERR min or max not valid string range item");
  return ({ member }) => isBefore(member, bound.slice(1));
}
