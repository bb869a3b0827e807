/**
 * The binary format of a document's versions, changes and saves. Each starts with a CRC-32, the format version, a
 * CRC-32 of the schema and a kind byte. The rest is a clock, a list of changes, or a snapshot followed by its most
 * recent changes.
 */
import { type ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { Clock, type Dot, readDot, writeDot } from "../causal/clock.ts";
import { ExtendedReader } from "../extensions.ts";
import type { RecordOp, RecordState, RecordType } from "../types/record.ts";
import { type Schema, widen } from "./schema.ts";

export type Encoded = { readonly actor: string; readonly sequence: number; readonly bytes: Uint8Array };
/** One update of a document. It causally depends on its actor's previous update and on the updates in `needs`. */
export type Change = Encoded & { readonly needs: Clock; readonly ops: readonly RecordOp[] };
/** A document's state at `version`. `heads` has the updates of `version` on which no other update depends. */
export type Snapshot = { readonly version: Clock; readonly heads: Clock; readonly state: RecordState };
/**
 * A decoded save: a snapshot, and in `log` the most recent updates that it already contains. Those are not applied
 * again, only kept for peers.
 */
export type Save = Snapshot & { readonly log: Encoded[] };

const KIND = { version: 0, changes: 1, snapshot: 2 } as const;

export function changeOf(type: RecordType, dot: Dot, needs: Clock, ops: readonly RecordOp[]): Change {
  const writer = new ByteWriter();
  writeDot(writer, dot);
  needs.write(writer);
  for (const op of ops) type.writeOp(writer, op);
  return { actor: dot.actor, sequence: dot.counter, needs, ops, bytes: writer.finish() };
}

export function encodeVersion(schema: Schema, version: Clock): Uint8Array {
  const writer = begin(schema, KIND.version);
  version.write(writer);
  return sealChecksum(writer.finish());
}

export function decodeVersion(schema: Schema, bytes: Uint8Array | ArrayBuffer): Clock {
  const [reader] = open(schema, bytes);
  if (reader.byte() !== KIND.version) reader.failBefore("expected the result of version().");
  const version = Clock.read(reader);
  reader.end();
  return version;
}

export function encodeChanges(schema: Schema, changes: readonly Encoded[], snapshot?: Snapshot): Uint8Array {
  const writer = begin(schema, snapshot === undefined ? KIND.changes : KIND.snapshot);
  if (snapshot !== undefined) {
    snapshot.version.write(writer);
    snapshot.heads.write(writer);
    schema.type.writeState(writer, snapshot.state);
  }
  for (const { bytes } of changes) writer.blob(bytes);
  return sealChecksum(writer.finish());
}

/**
 * Decodes the result of `changesSince` or `save` into the changes to apply and the save, if there is one. Data written
 * with an earlier version of the record is converted to the current version.
 */
export function decodeChanges(schema: Schema, bytes: Uint8Array | ArrayBuffer): [Change[], Save | undefined] {
  const [reader, written] = open(schema, bytes);
  const kind = reader.byte();
  if (kind !== KIND.changes && kind !== KIND.snapshot)
    reader.failBefore("expected the result of changesSince() or save().");
  const save = kind === KIND.snapshot ? readSave(schema, written, reader) : undefined;
  const changes: Change[] = [];
  while (reader.remaining > 0) {
    const change = readChange(schema, written, reader.blob("a change"));
    const { actor, sequence } = change;
    if (save?.version.has(actor, sequence)) save.log.push({ actor, sequence, bytes: change.bytes });
    else changes.push(change);
  }
  return [changes, save];
}

function readSave({ type }: Schema, written: RecordType, reader: ByteReader): Save {
  const version = Clock.read(reader);
  const heads = Clock.read(reader);
  const state = written.readState(reader);
  return { version, heads, state: written === type ? state : widen(type, state), log: [] };
}

function readChange({ type }: Schema, written: RecordType, bytes: Uint8Array): Change {
  const reader = new ExtendedReader(bytes);
  const ops: RecordOp[] = [];
  const dot = readDot(reader);
  const needs = Clock.read(reader);
  while (reader.remaining > 0) ops.push(written.readOp(reader));
  // Re-encode a change from an earlier record, because an operation's encoding has its field's index, which added
  // fields shift.
  if (written !== type) return changeOf(type, dot, needs, ops);
  return { actor: dot.actor, sequence: dot.counter, needs, ops, bytes };
}

function begin({ checksum, format }: Schema, kind: number): ByteWriter {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.byte(format);
  writer.u32(checksum);
  writer.byte(kind);
  return writer;
}

function open(schema: Schema, bytes: Uint8Array | ArrayBuffer): [ByteReader, written: RecordType] {
  if (typeof bytes?.byteLength !== "number") throw new TypeError("Expected a Uint8Array or an ArrayBuffer.");
  const reader = openChecksum(new Uint8Array(bytes));
  const format = reader.byte("the format");
  if (format !== 1 && format !== 2)
    reader.failBefore(`the document has format ${format}; this library reads formats 1 and 2.`);
  const written = schema.find(reader.u32());
  if (written !== null && format === 2) schema.format = 2;
  if (written !== null)
    return [format === 1 ? reader : new ExtendedReader(new Uint8Array(bytes), reader.offset), written];
  return reader.fail(
    `the schema is not ${schema.type.name}. If the writer has more fields, upgrade this application. ` +
      'If it has fewer, list its record in the option "earlier". Fields cannot be removed, renamed or retyped.',
  );
}
