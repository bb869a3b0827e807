/** The state machine of the KV store: a map of strings, with the encoding of its snapshots. */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { sizeOfText32 } from "../kit/sizes.ts";
import type { StateCodec } from "../raft/index.ts";
import type { Write } from "./command.ts";
import { refuseOperation } from "./operation.ts";

/** The last write of a client session of release 0.11.0. `isSwapped` is false only for a cas that did not write. */
export type EarlierSession = { readonly sequence: number; readonly isSwapped: boolean };

export type Store = {
  readonly values: Map<string, string>;
  /** The sessions of release 0.11.0 by id, least recently used first. It is empty once the replica has taken them. */
  readonly earlierSessions: Map<number, EarlierSession>;
};

/** The size of a stored session: its id, its sequence number, its result, and a time that is not used. */
const SESSION_BYTES = 21;

export function emptyStore(): Store {
  return { values: new Map(), earlierSessions: new Map() };
}

/** Applies a write. Returns false only for a cas that finds another value. */
export function applyWrite({ values }: Store, write: Write): boolean {
  switch (write.f) {
    case "put":
      values.set(write.key, write.value);
      return true;
    case "delete":
      values.delete(write.key);
      return true;
    case "cas": {
      const [from, to] = write.value;
      if ((values.get(write.key) ?? null) !== from) return false;
      values.set(write.key, to);
      return true;
    }
    default:
      return refuseOperation(write, "the store");
  }
}

/** A snapshot has a time that is not used (8 bytes), the sessions, and the pairs of keys and values. */
export const STORE_CODEC: StateCodec<Store> = {
  encode: ({ values, earlierSessions }) => {
    let bytes = 16 + SESSION_BYTES * earlierSessions.size;
    for (const [key, value] of values) bytes += sizeOfText32(key) + sizeOfText32(value);
    const writer = new ByteWriter(bytes);
    writer.u64(0);
    writer.u32(earlierSessions.size);
    for (const [id, { sequence, isSwapped }] of earlierSessions) {
      writer.u48(id);
      writer.u48(sequence);
      writer.byte(isSwapped ? 1 : 0);
      writer.u64(0);
    }
    writer.u32(values.size);
    for (const [key, value] of values) {
      writer.text32(key);
      writer.text32(value);
    }
    return writer.finish();
  },
  decode: (bytes) => {
    const reader = new ByteReader(bytes);
    const store = emptyStore();
    reader.u64();
    for (let left = reader.u32(); left > 0; left--) {
      store.earlierSessions.set(reader.u48(), { sequence: reader.u48(), isSwapped: reader.flag() });
      reader.u64();
    }
    for (let left = reader.u32(); left > 0; left--) store.values.set(reader.text32(), reader.text32());
    reader.end();
    return store;
  },
};
