/** The Redis commands for hashes. As in Redis, only a small hash lists its fields in insertion order. */
import { STORE_CLIENT } from "../client.ts";
import { type Call, type Commands, reads, writes } from "../command.ts";
import { RedisError } from "../errors.ts";
import { addLongDoubles } from "../long-double.ts";
import { addIntegers, doubleOf, parseBigInteger, parseDouble } from "../numbers.ts";
import { inCompactOrder, inHashOrder } from "../order.ts";
import { OK } from "../reply.ts";
import { pairsOf } from "./arguments.ts";
import { scanMembers } from "./keys.ts";
import { samplePairs } from "./sampling.ts";
import { bigIntegerOf } from "./strings.ts";

export const HASHES: Commands = {
  hset: writes(-4, (call, [key, ...rest]) => put(call, key!, pairsOf(rest, "hset"))),
  hmset: writes(-4, (call, [key, ...rest]) => {
    put(call, key!, pairsOf(rest, "hmset"));
    return OK;
  }),
  hsetnx: writes(4, (call, [key, field, value]) =>
    call.db.view("hash", key!).has(field!) ? 0 : put(call, key!, [[field!, value!]]),
  ),
  hget: reads(3, ({ db }, [key, field]) => db.view("hash", key!).get(field!) ?? null),
  hmget: reads(-3, ({ db }, [key, ...fields]) => fields.map((field) => db.view("hash", key!).get(field) ?? null)),
  hgetall: reads(2, (call, [key]) => ({ kind: "map", pairs: listed(call, key!) })),
  hkeys: reads(2, (call, [key]) => listed(call, key!).map(([field]) => field)),
  hvals: reads(2, (call, [key]) => listed(call, key!).map(([, value]) => value)),
  hlen: reads(2, ({ db }, [key]) => db.view("hash", key!).size),
  hexists: reads(3, ({ db }, [key, field]) => Number(db.view("hash", key!).has(field!))),
  hstrlen: reads(3, ({ db }, [key, field]) => db.view("hash", key!).get(field!)?.length ?? 0),
  hdel: writes(-3, ({ db }, [key, ...fields]) => db.deleteMembers("hash", key!, fields)),
  hincrby: writes(4, (call, [key, field, text]) => {
    const delta = bigIntegerOf(text!);
    const old = parseBigInteger(call.db.view("hash", key!).get(field!) ?? "0");
    if (old === null) throw new RedisError("ERR hash value is not an integer");
    const sum = addIntegers(old, delta);
    put(call, key!, [[field!, String(sum)]]);
    return sum;
  }),
  hincrbyfloat: writes(4, (call, [key, field, delta]) => {
    if (!Number.isFinite(doubleOf(delta!))) throw new RedisError("ERR value is NaN or Infinity");
    const old = call.db.view("hash", key!).get(field!) ?? "0";
    if (parseDouble(old) === null) throw new RedisError("ERR hash value is not a float");
    const sum = addLongDoubles(old, delta!);
    put(call, key!, [[field!, sum]]);
    call.replicate(["HSET", key!, field!, sum]);
    return sum;
  }),
  hrandfield: reads(-2, ({ db }, [key, ...rest]) => samplePairs(rest, "withvalues", () => db.view("hash", key!))),
  hscan: reads(-3, ({ db }, [key, ...rest]) => scanMembers("hash", rest, () => [...db.view("hash", key!)])),
};

function listed({ db, client }: Call, key: string): [string, string][] {
  const pairs = [...db.view("hash", key)];
  return client.name === STORE_CLIENT ? pairs : (inCompactOrder("hash", pairs) ?? inHashOrder(pairs));
}

/** Sets fields of a hash, and returns how many of them are new. */
function put({ db }: Call, key: string, pairs: readonly (readonly [string, string])[]): number {
  const hash = db.open("hash", key);
  const before = hash.size;
  for (const [field, value] of pairs) hash.set(field, value);
  db.changed(key);
  return hash.size - before;
}
