/** The state machine of the KV store: a map of keys to values, with the encoding of its snapshots. */
import { type ByteReader, ByteWriter } from "../kit/bytes.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { sizeOfText32 } from "../kit/sizes.ts";
import { type Decoding, type PieceCodec, type PieceReader, type StateCodec, wholeCodec } from "../raft/pieces.ts";
import type { Write } from "./command.ts";
import { refuseOperation } from "./operation.ts";
import { isSameValue, VALUE, type Value } from "./value.ts";

/** The last write of a client session of release 0.11.0. `isSwapped` is false only for a cas that did not write. */
export type EarlierSession = { readonly sequence: number; readonly isSwapped: boolean };

export type Store = {
  readonly values: Map<string, Value>;
  /** The sessions of release 0.11.0 by id, least recently used first. An upgrade moves them to the replica's table. */
  readonly earlierSessions: Map<number, EarlierSession>;
};

/** The size of a stored session: its id, its sequence number, its result, and an unused timestamp. */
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
      if (!isSameValue(values.get(write.key) ?? null, from)) return false;
      values.set(write.key, to);
      return true;
    }
    default:
      return refuseOperation(write, "the store");
  }
}

/** Encodes the store's snapshots in pieces: an unused timestamp (8 bytes), the sessions, then the key-value pairs. */
export const STORE_PIECES: PieceCodec<Store> = {
  isIsolated: true,
  // Copy the keys and values into arrays, so that later writes to the map do not affect the snapshot being encoded.
  encode: ({ values, earlierSessions }, pieceBytes) =>
    encodePairs(encodeHead(earlierSessions, values.size), [...values.keys()], [...values.values()], pieceBytes),
  decode: decodeStore,
};

export const STORE_CODEC: StateCodec<Store> = wholeCodec(STORE_PIECES);

function encodeHead(sessions: Store["earlierSessions"], pairCount: number): Uint8Array {
  const writer = new ByteWriter(16 + SESSION_BYTES * sessions.size);
  writer.u64(0);
  writer.u32(sessions.size);
  for (const [id, { sequence, isSwapped }] of sessions) {
    writer.u48(id);
    writer.u48(sequence);
    writer.byte(isSwapped ? 1 : 0);
    writer.u64(0);
  }
  writer.u32(pairCount);
  return writer.finish();
}

function* encodePairs(
  head: Uint8Array,
  keys: readonly string[],
  values: readonly Value[],
  pieceBytes: number,
): Generator<Uint8Array> {
  yield head;
  for (let start = 0, end = 0; start < keys.length; start = end) {
    let bytes = 0;
    for (; end < keys.length && bytes < pieceBytes; end++) bytes += sizeOfText32(keys[end]!) + VALUE.size(values[end]!);
    const writer = new ByteWriter(bytes);
    for (let i = start; i < end; i++) {
      writer.text32(keys[i]!);
      VALUE.write(writer, values[i]!);
    }
    yield writer.finish();
  }
}

function* decodeStore(input: PieceReader): Decoding<Store> {
  const store = emptyStore();
  const readPair = (reader: ByteReader): unknown => store.values.set(reader.text32(), VALUE.read(reader));
  const pairCount = yield* input.read((reader) => {
    reader.u64();
    for (let left = reader.u32(); left > 0; left--) {
      store.earlierSessions.set(reader.u48(), { sequence: reader.u48(), isSwapped: reader.flag() });
      reader.u64();
    }
    return reader.u32();
  });
  for (let left = pairCount; left > 0; left--) yield* input.read(readPair);
  const { length } = yield* input.readRest();
  if (length > 0) throw new DecodeError(0, `${length} bytes follow the last pair of the store.`);
  return store;
}
