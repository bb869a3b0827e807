/**
 * The replies of Redis commands, and their encoding in RESP2 and RESP3 (https://redis.io/docs/reference/protocol-spec).
 * Strings hold one byte per character.
 */
import { RedisError } from "./errors.ts";
import { formatDouble } from "./numbers.ts";

export type Reply =
  /** A bulk string. */
  | string
  | number
  | bigint
  | null
  | readonly Reply[]
  | { readonly kind: "status" | "error" | "verbatim"; readonly text: string }
  | { readonly kind: "double"; readonly value: number }
  | { readonly kind: "no-array" }
  | { readonly kind: "set" | "push"; readonly items: readonly Reply[] }
  /**
   * In RESP2, both kinds are encoded as a flat array. In RESP3, "map" is a map, and "pairs" an array of two-element
   * arrays.
   */
  | { readonly kind: "map" | "pairs"; readonly pairs: readonly (readonly [Reply, Reply])[] }
  /**
   * Several consecutive replies, such as SUBSCRIBE sends for its channels. The list is empty for a command that has
   * blocked.
   */
  | { readonly kind: "several"; readonly replies: readonly Reply[] };

export type Protocol = 2 | 3;

export const OK: Reply = { kind: "status", text: "OK" };
export const NO_ARRAY: Reply = { kind: "no-array" };
export const NOTHING: Reply = { kind: "several", replies: [] };

export const errorReply = (text: string): Reply => ({ kind: "error", text: text.replace(/[\r\n]/g, " ") });
export const double = (value: number): Reply => ({ kind: "double", value });

/** Returns the reply of `work`. If that throws RedisError, returns the error as a reply. */
export function orError(work: () => Reply): Reply {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof RedisError)) throw error;
    return errorReply(error.message);
  }
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

export function encode(reply: Reply, protocol: Protocol): string {
  if (typeof reply === "string") return bulk(reply);
  if (typeof reply === "number" || typeof reply === "bigint") return `:${reply}\r\n`;
  if (reply === null) return protocol === 2 ? "$-1\r\n" : "_\r\n";
  if (isList(reply)) return aggregate("*", reply, protocol);
  switch (reply.kind) {
    case "status":
      return `+${reply.text}\r\n`;
    case "error":
      return `-${reply.text}\r\n`;
    case "verbatim":
      return protocol === 2 ? bulk(reply.text) : `=${reply.text.length + 4}\r\ntxt:${reply.text}\r\n`;
    case "double":
      return protocol === 2 ? bulk(formatDouble(reply.value)) : `,${formatDouble(reply.value)}\r\n`;
    case "no-array":
      return protocol === 2 ? "*-1\r\n" : "_\r\n";
    case "set":
      return aggregate(protocol === 2 ? "*" : "~", reply.items, protocol);
    case "push":
      return aggregate(protocol === 2 ? "*" : ">", reply.items, protocol);
    case "map": {
      const items = reply.pairs.flat(1) as readonly Reply[];
      if (protocol === 2) return aggregate("*", items, protocol);
      return `%${reply.pairs.length}\r\n${items.map((item) => encode(item, protocol)).join("")}`;
    }
    case "pairs":
      return aggregate("*", protocol === 2 ? (reply.pairs.flat(1) as readonly Reply[]) : reply.pairs, protocol);
    case "several":
      return reply.replies.map((each) => encode(each, protocol)).join("");
  }
}

function aggregate(mark: string, items: readonly Reply[], protocol: Protocol): string {
  return `${mark}${items.length}\r\n${items.map((item) => encode(item, protocol)).join("")}`;
}

export function isList(reply: Reply): reply is readonly Reply[] {
  return Array.isArray(reply);
}
