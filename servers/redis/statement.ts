/**
 * Determines what a Redis command reads and writes. A command that is not listed here, such as a script, has unknown
 * effects.
 */
import { ALL, EMPTY, HOUSEKEEPING, type Statement, UNKNOWN, wordsOf } from "../kit/statement.ts";

const DRIVER_COMMANDS = wordsOf("AUTH HELLO CLIENT INFO PING QUIT SELECT");
const BLOCKING = wordsOf("BZPOPMIN BRPOPLPUSH BLMOVE");
const READS =
  wordsOf(`GET MGET GETRANGE STRLEN EXISTS TYPE TTL PTTL WATCH HGET HMGET HGETALL HEXISTS HKEYS HVALS HLEN LRANGE
  LLEN LINDEX SMEMBERS SISMEMBER SCARD ZRANGE ZREVRANGE ZRANGEBYSCORE ZRANGEBYLEX ZSCORE ZRANK ZCARD ZCOUNT XRANGE XLEN
  GETBIT BITCOUNT PFCOUNT`);
const WRITES =
  wordsOf(`SET SETNX SETEX PSETEX GETSET GETDEL GETEX DEL UNLINK INCR INCRBY DECR DECRBY EXPIRE PEXPIRE HSET HSETNX
  HMSET HDEL HINCRBY LPUSH RPUSH LPOP RPOP LREM LTRIM SADD SREM SPOP ZADD ZREM ZINCRBY XADD SETBIT PFADD`);
const APPENDS = wordsOf("LPUSH RPUSH XADD");
/** The commands whose arguments are all keys. For other commands, only the first argument is treated as a key. */
const MULTI_KEY_COMMANDS = wordsOf("MGET EXISTS WATCH DEL UNLINK PFCOUNT");
const ROLES: { readonly [name: string]: Statement["role"] } = { MULTI: "begin", EXEC: "commit", DISCARD: "rollback" };

export function redisStatement([given = "", ...args]: readonly string[]): Statement {
  const name = given.toUpperCase();
  // Blocking pops on Bull or BullMQ queues count as housekeeping, because an idle worker polls regardless of the
  // requests under test.
  if (DRIVER_COMMANDS.has(name) || (BLOCKING.has(name) && args[0]?.includes("bull"))) return HOUSEKEEPING;
  if (Object.hasOwn(ROLES, name)) return { ...EMPTY, role: ROLES[name]! };
  const keys = name.startsWith("EVAL")
    ? args.slice(2, 2 + Number(args[1]))
    : MULTI_KEY_COMMANDS.has(name)
      ? args
      : args.slice(0, 1);
  const places = [ALL, ...new Set(keys.map((key) => key.split(/[:\d]/, 1)[0]!.toLowerCase()))];
  if (READS.has(name)) return { ...EMPTY, reads: places };
  if (!WRITES.has(name)) return { ...UNKNOWN, writes: places };
  const locks = [name, ...args.slice(2)].some((word) => /^(?:H?SET)?NX$/i.test(word));
  return { ...EMPTY, reads: APPENDS.has(name) ? [] : places, writes: places, locks };
}
