/** The Redis commands for sets. order.ts determines the order in which members are listed. */
import { type Call, type Commands, reads, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import { inCompactOrder, inHashOrder, type Row } from "../order.ts";
import type { Reply } from "../reply.ts";
import { countOf, integerFrom } from "./arguments.ts";
import { scanMembers } from "./keys.ts";
import { sample } from "./sampling.ts";

export type Combination = "union" | "inter" | "diff";
type Members = { keys(): Iterable<string>; has(member: string): boolean };

export const SETS: Commands = {
  sadd: writes(-3, (call, [key, ...members]) => add(call, key!, members)),
  srem: writes(-3, ({ db }, [key, ...members]) => db.deleteMembers("set", key!, members)),
  scard: reads(2, ({ db }, [key]) => db.view("set", key!).size),
  smembers: reads(2, ({ db }, [key]) => listed(db.view("set", key!))),
  sismember: reads(3, ({ db }, [key, member]) => Number(db.view("set", key!).has(member!))),
  smismember: reads(-3, ({ db }, [key, ...members]) => members.map((each) => Number(db.view("set", key!).has(each)))),
  smove: writes(4, (call, [from, to, member]) => {
    const source = call.db.find("set", from!);
    if (source === undefined) return 0;
    if (source === call.db.find("set", to!)) return Number(source.has(member!));
    if (call.db.deleteMembers("set", from!, [member!]) === 0) return 0;
    add(call, to!, [member!]);
    return 1;
  }),
  spop: writes(-2, ({ db, replicate }, [key, size, extra]) => {
    if (extra !== undefined) throw syntaxError();
    const count = countOf(size ?? "1");
    const items = sample(db.view("set", key!), count);
    if (db.deleteMembers("set", key!, items) > 0) replicate(["SREM", key!, ...items]);
    return size === undefined ? (items[0] ?? null) : { kind: "set", items };
  }),
  srandmember: reads(-2, ({ db }, [key, size, extra]) => {
    if (extra !== undefined) throw syntaxError();
    const count = integerOf(size ?? "1");
    const items = sample(db.view("set", key!), count);
    return size === undefined ? (items[0] ?? null) : items;
  }),
  sscan: reads(-3, ({ db }, [key, ...rest]) => scanMembers("set", rest, () => rowsOf(db.view("set", key!)))),
  sintercard: reads(-3, intersectionSize),
  ...combining("union"),
  ...combining("inter"),
  ...combining("diff"),
};

/** The members of a union, intersection or difference of at least one collection. */
export function combine(how: Combination, all: readonly Members[]): string[] {
  if (how === "union") return [...new Set(all.flatMap((each) => [...each.keys()]))];
  const [first, ...others] = all;
  return [...first!.keys()].filter((member) => others.every((each) => each.has(member) === (how === "inter")));
}

const setsAt = ({ db }: Call, keys: readonly string[]): Members[] => keys.map((key) => db.view("set", key));

const rowsOf = (members: Iterable<string>): Row[] => [...members].map((member) => [member]);

function listed(members: Iterable<string>): Reply {
  return { kind: "set", items: inCompactOrder("set", rowsOf(members))?.flat() ?? inHashOrder(members) };
}

function combining(how: Combination): Commands {
  return {
    [`s${how}`]: reads(-2, (call, keys) => listed(combine(how, setsAt(call, keys)))),
    [`s${how}store`]: writes(-3, (call, [target, ...keys]) =>
      call.db.store(target!, new Set(combine(how, setsAt(call, keys)))),
    ),
  };
}

function intersectionSize(call: Call, [size, ...rest]: readonly string[]): Reply {
  const count = integerFrom(1, size!, "numkeys should be greater than 0");
  if (count > rest.length) throw new RedisError("ERR Number of keys can't be greater than number of args");
  let limit = 0;
  for (let i = count; i < rest.length; i += 2) {
    if (rest[i]!.toLowerCase() !== "limit" || i + 1 === rest.length) throw syntaxError();
    limit = integerFrom(0, rest[i + 1]!, "LIMIT can't be negative");
  }
  return Math.min(limit || Infinity, combine("inter", setsAt(call, rest.slice(0, count))).length);
}

function add({ db }: Call, key: string, members: readonly string[]): number {
  const set = db.open("set", key);
  const before = set.size;
  for (const member of members) set.add(member);
  if (set.size > before) db.changed(key);
  return set.size - before;
}
