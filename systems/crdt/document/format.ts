/**
 * The bytes of a document. All begin with a CRC-32, the format's version, a CRC-32 of the schema and a kind. Then
 * comes a clock, or a list of changes, or a snapshot with the latest of the changes that it contains.
 */
import { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { Clock, type Dot, readDot, writeDot } from "../causal/clock.ts";
import type { RecordOp, RecordState, RecordType } from "../types/record.ts";
import { type Schema, widen } from "./schema.ts";

export type Encoded = { readonly actor: string; readonly sequence: number; readonly bytes: Uint8Array };
/** One update. It follows its actor's previous update, and those of `needs`. */
export type Change = Encoded & { readonly needs: Clock; readonly ops: readonly RecordOp[] };
/** `heads` are the updates of `version` that no other one follows. */
export type Snapshot = { readonly version: Clock; readonly heads: Clock; readonly state: RecordState };

const FORMAT = 1;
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

/** Converts what an earlier record has written to the present one. */
export function decodeChanges(schema: Schema, bytes: Uint8Array | ArrayBuffer): [Change[], Snapshot?] {
  const [reader, written] = open(schema, bytes);
  const kind = reader.byte();
  if (kind === KIND.changes) return [readChanges(schema, written, reader)];
  if (kind !== KIND.snapshot) reader.failBefore("expected the result of changesSince() or save().");
  const [version, heads] = [Clock.read(reader), Clock.read(reader)];
  const read = written.readState(reader);
  const state = written === schema.type ? read : widen(schema.type, read);
  return [readChanges(schema, written, reader), { version, heads, state }];
}

function readChanges({ type }: Schema, written: RecordType, outer: ByteReader): Change[] {
  const changes: Change[] = [];
  while (outer.remaining > 0) {
    const bytes = outer.blob("a change");
    const reader = new ByteReader(bytes);
    const ops: RecordOp[] = [];
    const dot = readDot(reader);
    const needs = Clock.read(reader);
    while (reader.remaining > 0) ops.push(written.readOp(reader));
    // An operation's bytes have the position of its field, which added fields shift.
    if (written !== type) changes.push(changeOf(type, dot, needs, ops));
    else changes.push({ actor: dot.actor, sequence: dot.counter, needs, ops, bytes });
  }
  return changes;
}

function begin({ checksum }: Schema, kind: number): ByteWriter {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.byte(FORMAT);
  writer.u32(checksum);
  writer.byte(kind);
  return writer;
}

function open(schema: Schema, bytes: Uint8Array | ArrayBuffer): [ByteReader, written: RecordType] {
  if (typeof bytes?.byteLength !== "number") throw new TypeError("Expected a Uint8Array or an ArrayBuffer.");
  const reader = openChecksum(new Uint8Array(bytes));
  const format = reader.byte("the format");
  if (format !== FORMAT) reader.failBefore(`the document has format ${format}; this library reads format ${FORMAT}.`);
  const written = schema.find(reader.u32());
  if (written !== null) return [reader, written];
  return reader.fail(
    `the schema is not ${schema.type.name}. If the writer has more fields, upgrade this application. ` +
      'If it has fewer, list its record in the option "earlier". Fields cannot be removed, renamed or retyped.',
  );
}
