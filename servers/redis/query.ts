/** A minimal RESP2 client, for invariants. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Address, Host } from "../../sim/host.ts";
import { commandOf, plainLeaves, respAt } from "./resp.ts";
import { exchange } from "../kit/exchange.ts";

export type RedisAnswer = { readonly reply: PlainJson } | { readonly error: string };

const SELECTED = "+OK\r\n";

export function askRedis(
  host: Host,
  to: Address,
  words: readonly string[],
  database: number = 0,
): Promise<RedisAnswer> {
  if (database === 0) return exchange(host, to, Buffer.from(commandOf(words)), parseRedisAnswer);
  const request = Buffer.from(commandOf(["SELECT", `${database}`]) + commandOf(words));
  return exchange(host, to, request, (bytes) => {
    const selection = parseRedisAnswer(bytes);
    return selection === undefined || "error" in selection
      ? selection
      : parseRedisAnswer(bytes.subarray(SELECTED.length));
  });
}

/** Parses one Redis reply. Returns undefined while it is incomplete. */
export function parseRedisAnswer(bytes: Buffer): RedisAnswer | undefined {
  return redisAnswerAt(bytes, 0, "utf8")?.answer;
}

export function redisAnswerAt(
  bytes: Buffer,
  start: number,
  encoding: BufferEncoding,
): { readonly answer: RedisAnswer; readonly end: number } | undefined {
  const found = respAt(bytes, start, plainLeaves(encoding));
  if (found === undefined) return undefined;
  const { value: reply, end } = found;
  return { answer: bytes.toString("latin1", start, start + 1) === "-" ? { error: String(reply) } : { reply }, end };
}
