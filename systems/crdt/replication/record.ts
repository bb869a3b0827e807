/**
 * The records that replicas write to journals and send in state transfers. Each holds encoded CRDT data together with
 * the ids of the updates in it.
 *
 * Because a record lists its own updates, a replica counts an update as contained exactly when it has the update's
 * effect, both on disk and in memory.
 */
import { type ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { checked, decode, listOf, type Shape } from "../../kit/shape.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import { noSize } from "../causal/clock-shape.ts";

/**
 * A delta, state or operation with the ids of its updates. `bytes` is its encoding, and `key` is its object's key, or
 * "" in a replica of one object.
 */
export type StoreRecord =
  /**
   * A delta that joins one actor's updates `from` to `through`. It may be merged only into a state that has the actor's
   * earlier updates.
   */
  | {
      readonly kind: "delta";
      readonly key: string;
      readonly actor: Actor;
      readonly from: number;
      readonly through: number;
      readonly bytes: Uint8Array;
    }
  /** A whole state, which contains all updates in the version vector `seen`. */
  | { readonly kind: "state"; readonly key: string; readonly seen: Clock; readonly bytes: Uint8Array }
  | OperationRecord;

/**
 * An operation, which is update number `sequence` of `actor`. `needs` has its causal dependencies, but only the vector
 * clock entries that grew since the actor's previous update. That update's dependencies are implied.
 */
export type OperationRecord = {
  readonly kind: "operation";
  readonly actor: Actor;
  readonly sequence: number;
  readonly needs: Clock;
  readonly bytes: Uint8Array;
};

/** The default folder of a replica's journal, and the name of its files. */
export const JOURNAL = { folder: "/crdt", name: "crdt" } as const;

const KINDS = ["delta", "state", "operation"] as const;

const RECORD: Shape<StoreRecord> = { size: noSize, write: writeRecord, read: readRecord };

/** Returns the encoding of a list of records. Decoding fails if any record is not of the given kind. */
export function recordsOf<R extends StoreRecord>(kind: R["kind"]): Shape<readonly R[]> {
  const record = checked(RECORD, (found, reader) => {
    if (found.kind !== kind) reader.fail(`a list of ${kind} records holds a ${found.kind} record.`);
  });
  return listOf(record as Shape<R>);
}

export function encodeRecord(record: StoreRecord): Uint8Array {
  const writer = new ByteWriter();
  writeRecord(writer, record);
  return writer.finish();
}

/** Decodes a record that `encodeRecord` encoded. Throws DecodeError for malformed bytes. */
export function decodeRecord(bytes: Uint8Array): StoreRecord {
  return decode(RECORD, bytes);
}

function writeRecord(writer: ByteWriter, record: StoreRecord): void {
  writer.byte(KINDS.indexOf(record.kind));
  if (record.kind !== "operation") writer.text(record.key);
  if (record.kind === "state") record.seen.write(writer);
  else writer.name(record.actor);
  if (record.kind === "delta") {
    writer.uint(record.from);
    writer.uint(record.through - record.from);
  } else if (record.kind === "operation") {
    writer.uint(record.sequence);
    record.needs.write(writer);
  }
  writer.blob(record.bytes);
}

function readRecord(reader: ByteReader): StoreRecord {
  const kind = KINDS[reader.byte("the kind of a record")];
  if (kind === undefined) reader.fail("the kind of a record is not 0, 1 or 2.");
  if (kind === "operation") {
    const actor = reader.name("an actor");
    const sequence = readSequence(reader);
    return { kind, actor, sequence, needs: Clock.read(reader), bytes: reader.blob("an operation") };
  }
  const key = reader.text("a key");
  if (kind === "state") return { kind, key, seen: Clock.read(reader), bytes: reader.blob("a state") };
  const actor = reader.name("an actor");
  const from = readSequence(reader);
  return { kind, key, actor, from, through: from + reader.uint("a range"), bytes: reader.blob("a delta") };
}

function readSequence(reader: ByteReader): number {
  const sequence = reader.uint("the number of an update");
  if (sequence === 0) reader.fail("the number of an update is zero.");
  return sequence;
}

/** Advances the version vector `clock` to include the updates in the record. */
export function raise(clock: Clock, record: StoreRecord): void {
  if (record.kind === "state") clock.merge(record.seen);
  else clock.raise(record.actor, record.kind === "delta" ? record.through : record.sequence);
}
