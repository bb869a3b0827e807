/** A Redis stream: its entries in order of id, and its consumer groups. */
import { RedisError } from "./errors.ts";
import type { Reply } from "./reply.ts";

/**
 * A stream entry's id, with the milliseconds in the upper 64 bits and the sequence number in the lower 64, so that ids
 * can be compared and incremented as integers.
 */
export type StreamId = bigint;

/**
 * The state of a stream entry that has been delivered but not acknowledged: its consumer, the time of delivery, and the
 * number of deliveries.
 */
export type Delivery = { consumer: string; timeMs: number; count: number };

export type Group = {
  lastId: StreamId;
  readonly consumers: Set<string>;
  readonly pending: Map<StreamId, Delivery>;
};

export const PART_MAX: bigint = (1n << 64n) - 1n;
export const ID_MAX: StreamId = (1n << 128n) - 1n;

export class Stream {
  /** The fields of each entry, by id. Invariant: entries are inserted in ascending order, and no id exceeds lastId. */
  readonly entries: Map<StreamId, readonly string[]> = new Map();
  readonly groups: Map<string, Group> = new Map();
  lastId: StreamId = 0n;

  /** Returns the ids of the entries from `first` to `last`, both inclusive. */
  idsBetween(first: StreamId, last: StreamId): StreamId[] {
    return [...this.entries.keys()].filter((id) => id >= first && id <= last);
  }

  /** Returns an entry in reply format. A deleted entry has a null array in place of its fields. */
  replyFor(id: StreamId): Reply {
    return [formatId(id), this.entries.get(id) ?? { kind: "no-array" }];
  }

  clone(): Stream {
    return Object.assign(new Stream(), structuredClone({ ...this }));
  }
}

export const formatId = (id: StreamId): string => `${id >> 64n}-${id & PART_MAX}`;

/** Parses a stream id, or returns null if it is invalid. `sequence` is the default for a missing sequence number. */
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

/**
 * Parses one bound of a range into an inclusive id. The bound is "-", "+", an id, or "(" followed by an id to exclude.
 */
export function boundOf(text: string, which: "start" | "end"): StreamId {
  if (text === "-" || text === "+") return text === "-" ? 0n : ID_MAX;
  const [sequence, inward] = which === "start" ? [0n, 1n] : [PART_MAX, -1n];
  if (!text.startsWith("(")) return idOf(text, sequence);
  const id = idOf(text.slice(1), sequence) + inward;
  if (id < 0n || id > ID_MAX) throw new RedisError(`ERR invalid ${which} ID for the interval`);
  return id;
}

/** Returns a group's unacknowledged entries with ids from `first` on, in ascending order. */
export function pendingFrom({ pending }: Group, first: StreamId): [StreamId, Delivery][] {
  return [...pending].filter(([id]) => id >= first).sort(([a], [b]) => (a < b ? -1 : 1));
}
