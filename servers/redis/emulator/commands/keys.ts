/** The Redis commands that work on keys of any type. */
import { STORE_CLIENT } from "../client.ts";
import { type Call, type Commands, reads, writes } from "../command.ts";
import { typeOf, type Value } from "../database.ts";
import { noSuchKey, RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import { inCompactOrder, inHashOrder, pageOf, type Row } from "../order.ts";
import { matches } from "../patterns.ts";
import { OK, type Reply } from "../reply.ts";
import { SortedSet } from "../sorted-set.ts";
import { type TimeUnit, timeOf } from "./expiry.ts";

const expire = (name: string, unit: TimeUnit): Commands[string] =>
  writes(-3, (call, [key, time, ...options]) => {
    const has = conditionsOf(options);
    return expireAt(call, key!, timeOf(time!, unit, call.nowMs, name), has);
  });

/** Builds a command like TTL or EXPIRETIME. It replies -1 for a key without an expiry, and -2 for a missing key. */
const timeLeft = (answer: (expiry: number, nowMs: number) => number): Commands[string] =>
  reads(2, ({ db, nowMs }, [key]) => {
    if (db.get(key!) === undefined) return -2;
    const expiry = db.expiryOf(key!);
    return expiry === undefined ? -1 : answer(expiry, nowMs);
  });

const remove: Commands[string]["run"] = ({ db }, keys) => keys.filter((key) => db.delete(key)).length;
const count: Commands[string]["run"] = ({ db }, keys) => keys.filter((key) => db.get(key) !== undefined).length;

export const KEYS: Commands = {
  del: writes(-2, remove),
  unlink: writes(-2, remove),
  exists: reads(-2, count),
  touch: reads(-2, count),
  type: reads(2, ({ db }, [key]) => {
    const value = db.get(key!);
    return { kind: "status", text: value === undefined ? "none" : typeOf(value) };
  }),
  expire: expire("expire", "ex"),
  pexpire: expire("pexpire", "px"),
  expireat: expire("expireat", "exat"),
  pexpireat: expire("pexpireat", "pxat"),
  ttl: timeLeft((expiry, nowMs) => Math.floor((Math.max(0, expiry - nowMs) + 500) / 1000)),
  pttl: timeLeft((expiry, nowMs) => Math.max(0, expiry - nowMs)),
  expiretime: timeLeft((expiry) => Math.floor((expiry + 500) / 1000)),
  pexpiretime: timeLeft((expiry) => expiry),
  persist: writes(2, ({ db }, [key]) => {
    if (db.get(key!) === undefined || db.expiryOf(key!) === undefined) return 0;
    db.expireAt(key!, null);
    return 1;
  }),
  keys: reads(2, ({ db, client }, [pattern]) => {
    const keys = db.keys().filter((key) => matches(pattern!, key));
    return client.name === STORE_CLIENT ? keys : inHashOrder(keys);
  }),
  randomkey: reads(1, ({ db }) => {
    const keys = db.keys();
    return keys[Math.floor(Math.random() * keys.length)] ?? null;
  }),
  dbsize: reads(1, ({ db }) => db.size),
  rename: writes(3, (call, [from, to]) => {
    rename(call, from!, to!);
    return OK;
  }),
  renamenx: writes(3, (call, [from, to]) => {
    if (call.db.get(from!) === undefined) throw noSuchKey();
    if (call.db.get(to!) !== undefined) return 0;
    rename(call, from!, to!);
    return 1;
  }),
  copy: writes(-3, copy),
  move: writes(3, ({ db, redis }, [key, index]) => {
    const target = redis.databases[integerOf(index!)];
    if (target === undefined) throw new RedisError("ERR DB index is out of range");
    if (target === db) throw new RedisError("ERR source and destination objects are the same");
    const value = db.get(key!);
    if (value === undefined || target.get(key!) !== undefined) return 0;
    const expiry = db.expiryOf(key!);
    db.delete(key!);
    target.set(key!, value);
    if (expiry !== undefined) target.expireAt(key!, expiry);
    return 1;
  }),
  scan: reads(-2, ({ db }, [cursor, ...options]) => {
    const start = cursorOf(cursor!);
    const { pattern, type, count } = scanOptions(options, ["type"]);
    const rows = db.keys().map((key): Row => [key]);
    const [next, page] = pageOf(rows, start, count);
    const keys = page.flat().filter((key) => pattern === null || matches(pattern, key));
    return [String(next), type === null ? keys : keys.filter((key) => typeOf(db.get(key)!) === type)]; // The key exists, since it was just listed.
  }),
};

type Conditions = (option: string) => boolean;

function conditionsOf(options: readonly string[]): Conditions {
  const given = options.map((option) => option.toLowerCase());
  const has = (option: string): boolean => given.includes(option);
  const unknown = options.find((option) => !["nx", "xx", "gt", "lt"].includes(option.toLowerCase()));
  if (unknown !== undefined) throw new RedisError(`ERR Unsupported option ${unknown}`);
  if (has("nx") && (has("xx") || has("gt") || has("lt")))
    throw new RedisError("ERR NX and XX, GT or LT options at the same time are not compatible");
  if (has("gt") && has("lt")) throw new RedisError("ERR GT and LT options at the same time are not compatible");
  return has;
}

function expireAt({ db, nowMs, replicate, redis }: Call, key: string, expiry: number, has: Conditions): Reply {
  if (db.get(key) === undefined) return 0;
  const old = db.expiryOf(key);
  if (has("nx") ? old !== undefined : has("xx") && old === undefined) return 0;
  // For GT and LT, a key without an expiry counts as expiring infinitely late.
  if ((has("gt") && expiry <= (old ?? Infinity)) || (has("lt") && expiry >= (old ?? Infinity))) return 0;
  if (expiry <= nowMs && !redis.isLoading) {
    db.delete(key);
    replicate(["DEL", key]);
    return 1;
  }
  db.expireAt(key, expiry);
  replicate(["PEXPIREAT", key, String(expiry)]);
  return 1;
}

function rename({ db }: Call, from: string, to: string): void {
  const value = db.get(from);
  if (value === undefined) throw noSuchKey();
  if (from === to) return;
  const expiry = db.expiryOf(from);
  db.delete(from);
  db.set(to, value);
  if (expiry !== undefined) db.expireAt(to, expiry);
}

function copy({ db, redis }: Call, [from, to, ...options]: readonly string[]): Reply {
  let target = db;
  let isReplacing = false;
  for (let i = 0; i < options.length; i++) {
    const option = options[i]!.toLowerCase();
    if (option === "replace") isReplacing = true;
    else if (option === "db" && i + 1 < options.length) {
      const found = redis.databases[integerOf(options[++i]!)];
      if (found === undefined) throw new RedisError("ERR DB index is out of range");
      target = found;
    } else throw syntaxError();
  }
  if (target === db && from === to) throw new RedisError("ERR source and destination objects are the same");
  const value = db.get(from!);
  if (value === undefined || (target.get(to!) !== undefined && !isReplacing)) return 0;
  target.set(to!, cloneOf(value));
  const expiry = db.expiryOf(from!);
  if (expiry !== undefined) target.expireAt(to!, expiry);
  return 1;
}

function cloneOf(value: Value): Value {
  if (typeof value === "string") return value;
  if (Array.isArray(value)) return [...value];
  if (value instanceof Map) return new Map(value);
  if (value instanceof Set) return new Set(value);
  return value instanceof SortedSet ? SortedSet.from(value.ordered) : value.clone();
}

/**
 * Implements HSCAN, SSCAN and ZSCAN. A collection small enough for a compact encoding is returned in one page, unless
 * it shrank to that size during the scan.
 */
export function scanMembers(kind: "set" | "hash" | "zset", args: readonly string[], find: () => Row[]): Reply {
  const start = cursorOf(args[0]!);
  const rows = find();
  if (rows.length === 0) return ["0", []];
  const { pattern, count } = scanOptions(args.slice(1));
  const whole = start === 0 ? inCompactOrder(kind, rows) : null;
  const [next, page] = whole === null ? pageOf(rows, start, count) : [0, whole];
  return [String(next), page.filter(([member]) => matches(pattern ?? "*", member)).flat()];
}

function cursorOf(text: string): number {
  if (!/^(?:[+-]?\d+)?$/.test(text)) throw new RedisError("ERR invalid cursor");
  return Number(text) >>> 0;
}

function scanOptions(options: readonly string[], more: readonly string[] = []) {
  const found = { pattern: null as string | null, type: null as string | null, count: 10 };
  for (let i = 0; i < options.length; i += 2) {
    const name = options[i]!.toLowerCase();
    const value = options[i + 1];
    if (value === undefined) throw syntaxError();
    if (name === "match") found.pattern = value;
    else if (name === "type" && more.includes(name)) found.type = value.toLowerCase();
    else if (name === "count" && integerOf(value) >= 1) found.count = integerOf(value);
    else throw syntaxError();
  }
  return found;
}
