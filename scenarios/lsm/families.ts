/**
 * Defines the column families of the LSM scenarios, and translates their changes for the commit model.
 *
 * The model has no compaction filters. In the family "expiring", a delete is therefore stored as the value EXPIRED,
 * which the filter removes at some later time, and which readers treat as an absent key.
 */
import type { Change, CommitRecord } from "../../checkers/storage/record.ts";
import type { Channel, Disk } from "../../sim/host.ts";
import { arrayOfBytes, bytesOfArray } from "../../systems/kit/byte-string.ts";
import { concatenate } from "../../systems/kit/bytes.ts";
import type { LsmHost } from "../../systems/lsm/files.ts";
import type { FamilyOptions, Lsm, LsmWrite, ReadOptions } from "../../systems/lsm/types.ts";
import type { Cursor, Data, Entry } from "../../systems/storage/store.ts";
import type { Reader } from "../storage/engine.ts";

export const EXPIRING = "expiring";
const EXPIRED = "expired";

export function isExpired(value: Uint8Array): boolean {
  return value.length === EXPIRED.length && bytesOfArray(value) === EXPIRED;
}

/**
 * The merge operator: concatenates the value and the operand. It then overwrites both, to expose an engine that reuses
 * them.
 */
function append(existing: Uint8Array | undefined, operand: Uint8Array): Uint8Array {
  const merged = concatenate(existing === undefined || isExpired(existing) ? [operand] : [existing, operand]);
  existing?.fill(0x3f);
  operand.fill(0x3f);
  return merged;
}

export const FAMILIES: { readonly [name: string]: FamilyOptions } = {
  default: { merge: append },
  [EXPIRING]: { merge: append, filter: (_key, value) => !isExpired(value) && (value.length % 2 === 0 || value) },
};

/**
 * Converts a byte string to an argument for the engine. Some ASCII data is passed as a string, to test that form too;
 * its UTF-8 encoding has the same bytes.
 */
function dataOf(bytes: string): Data {
  return bytes.length % 3 === 0 && [...bytes].every((byte) => byte < "\x80") ? bytes : arrayOfBytes(bytes);
}

export function writeOf(change: Change): LsmWrite {
  const place = { family: change.space, key: dataOf(change.key) };
  if (change.type === "put") return { ...place, value: dataOf(change.value) };
  if (change.type === "merge") return { type: "merge", ...place, value: dataOf(change.value) };
  if (change.type === "delete-range") return { type: "delete-range", ...place, end: dataOf(change.end) };
  return { ...place, value: change.space === EXPIRING ? dataOf(EXPIRED) : null };
}

/** Returns a view of the host that uses `disk`, and whose commit records show a put of EXPIRED as a delete. */
export function withModelledCommits(host: LsmHost, disk: Disk): LsmHost {
  const commits = host.channel<CommitRecord>("storage-commit");
  const modelled = (change: Change): Change =>
    change.type === "put" && change.value === EXPIRED
      ? { type: "delete", space: change.space, key: change.key }
      : change;
  const channel: Channel<CommitRecord> = {
    hasSubscribers: commits.hasSubscribers,
    publish: ({ changes }) => commits.publish({ changes: changes.map(modelled) }),
  };
  return {
    disk,
    timers: host.timers,
    mark: (name) => host.mark(name),
    sometimes: (condition, name) => host.sometimes(condition, name),
    channel: () => channel as Channel<never>,
  };
}

export function readerOf(lsm: Lsm, options: ReadOptions = {}): Reader {
  return {
    async get(space, key) {
      const family = lsm.family(space);
      const bytes = dataOf(key);
      const cached = key.length % 2 === 0 ? family.getCached(bytes, options) : null;
      const reading = cached === null ? family.get(bytes, options) : cached;
      if (typeof bytes !== "string") bytes.fill(0x3f);
      const value = await reading;
      if (value === undefined || isExpired(value)) return null;
      const text = bytesOfArray(value);
      value.fill(0x3f);
      return text;
    },
    iterator: (space, range) => withoutExpired(lsm.family(space).iterator(range, options)),
  };
}

/**
 * Wraps a cursor so that it skips expired values. To test both paths, a single entry is read through the async
 * iterator, which reads ahead, and several entries through `nextMany`.
 */
function withoutExpired(cursor: Cursor): Cursor {
  const iterator = cursor[Symbol.asyncIterator]();
  const read = async (count: number): Promise<Entry[]> => {
    if (count > 1) return cursor.nextMany(count);
    const { done, value } = await iterator.next();
    return done === true ? [] : [value];
  };
  return {
    async nextMany(count) {
      for (;;) {
        const entries = await read(count);
        const present = entries.filter(([, value]) => !isExpired(value));
        if (present.length > 0 || entries.length === 0) return present;
      }
    },
    seek: (key) => cursor.seek(key),
    close: () => cursor.close(),
    [Symbol.asyncIterator]: () => iterator,
  };
}
