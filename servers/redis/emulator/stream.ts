/** A stream: entries in the order of their ids, and the groups that consume them. */
import { RedisError } from "./errors.ts";
import type { Reply } from "./reply.ts";

/** Milliseconds in the upper 64 bits and a sequence number in the lower, so that ids compare and count as integers. */
export type StreamId = bigint;

/** An entry that was delivered and is not acknowledged. */
export type Delivery = { consumer: string; timeMs: number; count: number };

export type Group = {
  lastId: StreamId;
  readonly consumers: Set<string>;
  readonly pending: Map<StreamId, Delivery>;
};

export const PART_MAX: bigint = (1n << 64n) - 1n;
export const ID_MAX: StreamId = (1n << 128n) - 1n;

export class Stream {
  /** Invariant: inserted in ascending order, none above lastId. */
  readonly entries: Map<StreamId, readonly string[]> = new Map();
  readonly groups: Map<string, Group> = new Map();
  lastId: StreamId = 0n;

  /** Both bounds are inclusive. */
  idsBetween(first: StreamId, last: StreamId): StreamId[] {
    return [...this.entries.keys()].filter((id) => id >= first && id <= last);
  }

  /** An entry as commands answer with it; one that was deleted has no fields. */
  replyFor(id: StreamId): Reply {
    return [formatId(id), this.entries.get(id) ?? { kind: "no-array" }];
  }

  clone(): Stream {
    return Object.assign(new Stream(), structuredClone({ ...this }));
  }
}

export const formatId = (id: StreamId): string => `${id >> 64n}-${id & PART_MAX}`;

/** Null where the text is not an id. `sequence` stands in for a missing second part. */
export function parseId(text: string, sequence: bigint = 0n): StreamId | null {
  const found = /^(\d+)(?:-(\d+))?$/.exec(text);
  if (found === null) return null;
  const high = BigInt(found[1]!);
  const low = BigInt(found[2] ?? sequence);
  return high > PART_MAX || low > PART_MAX ? null : (high << 64n) | low;
}

export function idOf(text: string, sequence: bigint = 0n): StreamId {
  const id = parseId(text, sequence);
  if (id === null) throw new RedisError("ERR Invalid stream ID specified as stream command argument");
  return id;
}

/** One end of a range as an inclusive id: "-", "+", an id, or "(" before an id that is left out. */
export function boundOf(text: string, which: "start" | "end"): StreamId {
  if (text === "-" || text === "+") return text === "-" ? 0n : ID_MAX;
  const [sequence, inward] = which === "start" ? [0n, 1n] : [PART_MAX, -1n];
  if (!text.startsWith("(")) return idOf(text, sequence);
  const id = idOf(text.slice(1), sequence) + inward;
  if (id < 0n || id > ID_MAX) throw new RedisError(`ERR invalid ${which} ID for the interval`);
  return id;
}

/** The pending entries of a group from an id on, in ascending order. */
export function pendingFrom({ pending }: Group, first: StreamId): [StreamId, Delivery][] {
  return [...pending].filter(([id]) => id >= first).sort(([a], [b]) => (a < b ? -1 : 1));
}
