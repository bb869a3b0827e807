/** The Redis commands for lists, including the blocking ones. */
import { type Call, type Commands, reads, writes } from "../command.ts";
import { typeOf } from "../database.ts";
import { noSuchKey, RedisError, syntaxError, wrongArity } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import { NO_ARRAY, OK, orError, type Reply } from "../reply.ts";
import { countOf, indexRangeOf, integerFrom, keywordOf, multiPopOf, timeoutMsOf } from "./arguments.ts";
import { type Pop, popFirst } from "./popping.ts";

type Side = "left" | "right";
const SIDES: readonly Side[] = ["left", "right"];

export const LISTS: Commands = {
  ...atSide("left"),
  ...atSide("right"),
  llen: reads(2, ({ db }, [key]) => db.view("list", key!).length),
  lindex: reads(3, ({ db }, [key, index]) => db.find("list", key!)?.at(integerOf(index!)) ?? null),
  lrange: reads(4, ({ db }, [key, from, to]) => {
    const range = indexRangeOf(from!, to!);
    const list = db.view("list", key!);
    return list.slice(...range(list.length));
  }),
  ltrim: writes(4, ({ db }, [key, from, to]) => {
    const range = indexRangeOf(from!, to!);
    const list = db.find("list", key!);
    if (list !== undefined) db.replace(key!, list.slice(...range(list.length)));
    return OK;
  }),
  lset: writes(4, ({ db }, [key, text, value]) => {
    const list = db.find("list", key!);
    if (list === undefined) throw noSuchKey();
    const index = integerOf(text!);
    if (list.at(index) === undefined) throw new RedisError("ERR index out of range");
    db.replace(key!, list.with(index, value!));
    return OK;
  }),
  linsert: writes(5, ({ db }, [key, where, pivot, value]) => {
    const offset = keywordOf(where, ["before", "after"]) === "after" ? 1 : 0;
    const list = db.find("list", key!);
    if (list === undefined) return 0;
    const index = list.indexOf(pivot!);
    if (index < 0) return -1;
    list.splice(index + offset, 0, value!);
    db.changed(key!);
    return list.length;
  }),
  lrem: writes(4, ({ db }, [key, text, value]) => {
    const count = integerOf(text!);
    const list = db.view("list", key!);
    const found = [...list.keys()].filter((i) => list[i] === value);
    const removed = count > 0 ? found.slice(0, count) : found.slice(count);
    for (const index of removed.reverse()) list.splice(index, 1);
    if (removed.length > 0) db.changed(key!);
    return removed.length;
  }),
  lpos: reads(-3, positions),
  lmove: writes(5, move),
  blmove: writes(6, move, "noscript"),
  rpoplpush: writes(3, (call, keys) => move(call, [...keys, "right", "left"])),
  brpoplpush: writes(4, (call, args) => move(call, args.toSpliced(2, 0, "right", "left")), "noscript"),
  lmpop: writes(-4, popMany),
  blmpop: writes(-5, (call, [timeout, ...rest]) => popMany(call, rest, timeout)),
};

/** Returns the commands for one end of a list: LPUSH, LPUSHX, LPOP and BLPOP, or their right-hand counterparts. */
function atSide(side: Side): Commands {
  const [letter] = side;
  const popOne: Pop = (call, key) => {
    const values = pop(call, key, side, 1);
    return values && [key, ...values];
  };
  return {
    [`${letter}push`]: writes(-3, (call, [key, ...values]) => push(call, key!, side, values)),
    [`${letter}pushx`]: writes(-3, (call, [key, ...values]) =>
      call.db.find("list", key!) === undefined ? 0 : push(call, key!, side, values),
    ),
    [`${letter}pop`]: writes(-2, (call, [key, count, extra]) => {
      if (extra !== undefined) throw wrongArity(`${letter}pop`);
      const values = pop(call, key!, side, countOf(count ?? "1"));
      return count === undefined ? (values?.[0] ?? null) : (values ?? NO_ARRAY);
    }),
    [`b${letter}pop`]: writes(
      -3,
      (call, args) => popFirst(call, args.slice(0, -1), popOne, timeoutMsOf(args.at(-1)!)),
      "noscript",
    ),
  };
}

function push({ db }: Call, key: string, side: Side, values: readonly string[]): number {
  const list = db.open("list", key);
  for (const value of values) list[side === "left" ? "unshift" : "push"](value);
  db.changed(key);
  return list.length;
}

function pop({ db, replicate }: Call, key: string, side: Side, count: number): string[] | undefined {
  const list = db.find("list", key);
  if (list === undefined) return undefined;
  if (count === 0) return [];
  const values = side === "left" ? list.splice(0, count) : list.splice(-count).reverse();
  db.changed(key);
  replicate([side === "left" ? "LPOP" : "RPOP", key, String(values.length)]);
  return values;
}

function popMany(call: Call, args: readonly string[], timeout?: string): Reply {
  const { keys, side, count } = multiPopOf(args, SIDES);
  const attempt: Pop = (later, key) => {
    const values = pop(later, key, side, count);
    return values && [key, values];
  };
  return popFirst(call, keys, attempt, timeout === undefined ? undefined : timeoutMsOf(timeout));
}

function move(call: Call, [from, to, first, second, timeout]: readonly string[]): Reply {
  const out = keywordOf(first, SIDES);
  const into = keywordOf(second, SIDES);
  const timeoutMs = timeout === undefined ? null : timeoutMsOf(timeout);
  const transfer = (now: Call): Reply => {
    const source = now.db.view("list", from!);
    now.db.find("list", to!); // Throws for a target of the wrong type before the source is changed.
    const value = (out === "left" ? source.shift() : source.pop())!;
    push(now, to!, into, [value]);
    now.db.changed(from!);
    now.replicate(["LMOVE", from!, to!, out, into]);
    return value;
  };
  if (call.db.find("list", from!) !== undefined) return transfer(call);
  if (timeoutMs === null) return null;
  const attempt: Pop = (later, key) =>
    typeOf(later.db.get(key) ?? "") === "list" ? orError(() => transfer(later)) : undefined;
  return call.wait({ keys: [from!], timeoutMs, attempt, nested: null });
}

function positions({ db }: Call, [key, value, ...options]: readonly string[]): Reply {
  const given: { rank?: number; count?: number; maxlen?: number } = {};
  for (let i = 0; i < options.length; i += 2) {
    const name = keywordOf(options[i], ["rank", "count", "maxlen"]);
    const text = options[i + 1];
    if (text === undefined) throw syntaxError();
    given[name] = name === "rank" ? integerOf(text) : integerFrom(0, text, `${name.toUpperCase()} can't be negative`);
    if (given.rank === 0)
      throw new RedisError(
        "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list",
      );
  }
  const { rank = 1, count, maxlen } = given;
  const list = db.view("list", key!);
  const searched = (rank > 0 ? [...list.keys()] : [...list.keys()].reverse()).slice(0, maxlen || Infinity);
  const found = searched.filter((i) => list[i] === value).slice(Math.abs(rank) - 1);
  return count === undefined ? (found[0] ?? null) : found.slice(0, count || Infinity);
}
