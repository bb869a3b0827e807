/** A minimal RESP2 client, for invariants. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Address, Host } from "../../sim/host.ts";
import { exchange } from "./exchange.ts";

export type RedisAnswer = { readonly reply: PlainJson } | { readonly error: string };

const SELECTED = "+OK\r\n";

export function commandOf(words: readonly string[], encoding: BufferEncoding = "utf8"): string {
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word, encoding)}\r\n${word}\r\n`).join("")}`;
}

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

/** Undefined while the reply is incomplete. */
export function parseRedisAnswer(bytes: Buffer): RedisAnswer | undefined {
  return redisAnswerAt(bytes, 0, "utf8")?.answer;
}

export function redisAnswerAt(
  bytes: Buffer,
  start: number,
  encoding: BufferEncoding,
): { readonly answer: RedisAnswer; readonly end: number } | undefined {
  let at = start;
  const next = (): PlainJson | undefined => {
    const end = bytes.indexOf("\r\n", at);
    if (end < 0) return undefined;
    const [type, line] = [String.fromCharCode(bytes[at]!), bytes.toString("utf8", at + 1, end)];
    const count = Number(line);
    at = end + 2;
    if (type === ":") return count;
    if (type !== "$" && type !== "*") return line;
    if (count < 0) return null;
    if (type === "$") {
      at += count + 2;
      return at > bytes.length ? undefined : bytes.toString(encoding, end + 2, at - 2);
    }
    const items: PlainJson[] = [];
    while (items.length < count) {
      const item = next();
      if (item === undefined) return undefined;
      items.push(item);
    }
    return items;
  };
  const reply = next();
  if (reply === undefined) return undefined;
  return { answer: bytes.toString("latin1", start, start + 1) === "-" ? { error: String(reply) } : { reply }, end: at };
}
