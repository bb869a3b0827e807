/**
 * The binary formats of a document's versions, changes and saves. All bytes start with a CRC-32 and the format's number.
 *
 * Format 1 continues with a CRC-32 of the record's signature, and a kind byte. The rest is a clock, a list of changes,
 * or a snapshot followed by its most recent changes.
 *
 * Format 2 continues with the kind byte, which also says whether the record's signature follows. The rest is a clock, a
 * list of changes, or a whole or partial state with its history. The signature is in every version and save, and
 * accompanies each actor's first update. So a document that has any update of an actor knows that actor's fields.
 */
import { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, Clock, type Dot, readDot, writeDot } from "../causal/clock.ts";
import { ExtendedReader } from "../extensions.ts";
import type { RecordOp, RecordState, RecordType } from "../types/record.ts";
import { Marks } from "./marks.ts";
import type { Schema } from "./schema.ts";
import { INCOMPATIBLE_RECORD } from "./signature.ts";

export type Format = 1 | 2;
export type Encoded = { readonly actor: string; readonly sequence: number; readonly bytes: Uint8Array };
/** An update in either format. It causally depends on its actor's previous update and on the updates in `needs`. */
export type Received = Encoded & {
  readonly format: Format;
  readonly needs: Clock;
  /**
   * The update's operations. Null if they are not decoded yet, because the record type of the update's author was
   * unknown when it arrived.
   */
  readonly ops: readonly RecordOp[] | null;
};
/** One update of a document, with its operations. */
export type Change = Received & { readonly ops: readonly RecordOp[] };
/** A document's state at `version`. `heads` has the updates of `version` on which no other update depends. */
export type Snapshot = { readonly version: Clock; readonly heads: Clock; readonly state: RecordState };
/**
 * A save of format 1: a snapshot, and in `log` the most recent updates that it already contains. Those are not applied
 * again, only kept for peers.
 */
export type Save = Snapshot & { readonly log: Change[] };
/**
 * A state delta in binary format 2, for a receiver that already has the updates in `base`. If `base` is empty, it is
 * the whole state. Otherwise `version` and `base` omit the actors whose updates are all causal predecessors of `base`.
 * history.ts explains the other fields.
 */
export type Delta = Snapshot & {
  readonly base: Clock;
  readonly marks: Marks;
  readonly unmarked: Clock;
  readonly successors: ReadonlyMap<Actor, Dot>;
};
/** A partial state that cannot be decoded or merged until the document has the updates in `base`. */
export type EarlyDelta = { readonly base: Clock; readonly bytes: Uint8Array };
/** The decoded result of `changesSince` or `save`. `schema` is what the document's schema becomes by receiving it. */
export type Message = {
  readonly schema: Schema;
  readonly changes: readonly Received[];
  readonly snapshot?: Save | Delta | undefined;
  readonly early?: EarlyDelta;
};
/** The start of encoded data. `written` is the type that decodes the rest, or null if the record is not recognized. */
type Header = { reader: ByteReader; format: Format; kind: number; schema: Schema; written: RecordType | null };

const KIND = { version: 0, changes: 1, snapshot: 2 } as const;
/** The flag in the header's kind byte that is set if the record's type signature follows. */
const HAS_SIGNATURE = 4;
/**
 * The flags that an encoded state of format 2 has for each actor in its version vector. They say whether the actor's
 * last update is a causal head, whether a later update that depends on it follows, and whether the delta's `base` has
 * the actor.
 */
const ACTOR = { isHead: 1, hasSuccessor: 2, hasBase: 4 } as const;

export function changeOf(schema: Schema, dot: Dot, needs: Clock, ops: readonly RecordOp[]): Change {
  const writer = new ByteWriter();
  const { format, encoding } = schema;
  writeDot(writer, dot);
  needs.write(writer);
  for (const op of ops) encoding.writeOp(writer, op);
  return { actor: dot.actor, sequence: dot.counter, format, needs, ops, bytes: writer.finish() };
}

/** Returns a received update with its operations, encoded in the document's present format. */
export function completed(schema: Schema, update: Received): Change {
  if (update.ops === null) return readChange(schema.encoding, 2, update.bytes, () => true) as Change;
  if (update.format === schema.format) return update as Change;
  return changeOf(schema, { actor: update.actor, counter: update.sequence }, update.needs, update.ops);
}

export function encodeVersion(schema: Schema, version: Clock): Uint8Array {
  const writer = begin(schema, KIND.version, true);
  version.write(writer);
  return sealChecksum(writer.finish());
}

/** Decodes a peer's version, and returns it with its format. */
export function decodeVersion(schema: Schema, bytes: Uint8Array | ArrayBuffer): [Clock, Format] {
  const header = open(schema, bytes);
  const { reader, format, kind } = header;
  // Only a document in format 1 must recognize the peer's record type. A reply in format 2 describes its own fields.
  if (schema.format === 1) demandRecord(header);
  if (kind !== KIND.version) reader.failBefore("expected the result of version().");
  const version = Clock.read(reader);
  reader.end();
  return [version, format];
}

/** Encodes updates. With a `snapshot` that contains them, the result is a save of format 1. */
export function encodeChanges(schema: Schema, changes: readonly Encoded[], snapshot?: Snapshot): Uint8Array {
  const hasFirst = changes.some(({ sequence }) => sequence === 1);
  const writer = begin(schema, snapshot === undefined ? KIND.changes : KIND.snapshot, hasFirst);
  if (snapshot !== undefined) {
    snapshot.version.write(writer);
    snapshot.heads.write(writer);
    schema.encoding.writeState(writer, snapshot.state);
  }
  for (const { bytes } of changes) writer.blob(bytes);
  return sealChecksum(writer.finish());
}

export function encodeDelta(schema: Schema, delta: Delta): Uint8Array {
  const { version, base } = delta;
  const writer = begin(schema, KIND.snapshot, base.isEmpty || base.size < version.size);
  writer.uint(version.size);
  for (const dot of version.entries) {
    const have = base.get(dot.actor);
    const successor = delta.successors.get(dot.actor);
    const hasSuccessor = successor !== undefined && version.has(successor.actor, successor.counter);
    const isHead = delta.heads.get(dot.actor) === dot.counter;
    writeDot(writer, dot);
    writer.byte((isHead ? ACTOR.isHead : 0) | (hasSuccessor ? ACTOR.hasSuccessor : 0) | (have > 0 ? ACTOR.hasBase : 0));
    if (hasSuccessor) writeDot(writer, successor);
    if (have > 0) writer.uint(dot.counter - have);
  }
  delta.unmarked.write(writer);
  schema.encoding.writeState(writer, delta.state);
  delta.marks.write(writer, schema.shape, delta.state);
  return sealChecksum(writer.finish());
}

/** Decodes the result of `changesSince` or `save` for a document that has the version `ours`. */
export function decodeChanges(current: Schema, given: Uint8Array | ArrayBuffer, ours: Clock): Message {
  const header = open(current, given);
  const { reader, format, schema } = header;
  const written = demandRecord(header);
  const kind = header.kind & (format === 2 ? ~HAS_SIGNATURE : ~0);
  if (kind !== KIND.changes && kind !== KIND.snapshot)
    reader.failBefore("expected the result of changesSince() or save().");
  if (kind === KIND.snapshot && format === 2) {
    const actors = readActors(reader);
    if (ours.covers(actors.base)) return { schema, changes: [], snapshot: readDelta(reader, schema, actors) };
    return { schema, changes: [], early: { base: actors.base, bytes: new Uint8Array(new Uint8Array(given)) } };
  }
  const save = kind === KIND.snapshot ? readSave(written, reader) : undefined;
  const isKnown = (actor: Actor): boolean => format === 1 || header.kind !== kind || ours.has(actor, 1);
  const changes: Received[] = [];
  while (reader.remaining > 0) {
    let change = readChange(written, format, reader.blob("a change"), isKnown);
    // Re-encode a change from an earlier record, because format 1 encodes a field by its index, which added fields shift.
    if (written !== schema.encoding)
      change = changeOf(schema, { actor: change.actor, counter: change.sequence }, change.needs, change.ops!);
    if (save?.version.has(change.actor, change.sequence)) save.log.push(change as Change);
    else changes.push(change);
  }
  return { schema, changes, snapshot: save };
}

function readSave(written: RecordType, reader: ByteReader): Save {
  return { version: Clock.read(reader), heads: Clock.read(reader), state: written.readState(reader), log: [] };
}

function readActors(reader: ByteReader): Pick<Delta, "version" | "heads" | "base" | "successors"> {
  const [version, heads, base] = [new Clock(), new Clock(), new Clock()];
  const successors = new Map<Actor, Dot>();
  for (let rest = reader.count("the number of actors", 3); rest > 0; rest--) {
    const dot = readDot(reader);
    if (!version.isEmpty && compareText(version.entries.at(-1)!.actor, dot.actor) >= 0)
      reader.fail("the actors of a state are not ascending.");
    const flags = reader.byte("the flags of an actor");
    if (flags > 7) reader.failBefore("the flags of an actor have an unknown bit.");
    version.raiseTo(dot);
    if (flags & ACTOR.isHead) heads.raiseTo(dot);
    if (flags & ACTOR.hasSuccessor) successors.set(dot.actor, readDot(reader));
    if (flags & ACTOR.hasBase) base.raise(dot.actor, dot.counter - reader.uint("the number of new updates"));
  }
  for (const { actor, counter } of successors.values())
    if (!version.has(actor, counter)) reader.fail("a successor is an update that the state lacks.");
  return { version, heads, base, successors };
}

function readDelta(reader: ByteReader, schema: Schema, actors: ReturnType<typeof readActors>): Delta {
  const unmarked = Clock.read(reader);
  if (!actors.version.covers(unmarked)) reader.fail("an unmarked update is one that the state lacks.");
  const state = schema.encoding.readState(reader);
  const marks = Marks.read(reader, schema.shape, state, actors.version);
  reader.end();
  return { ...actors, unmarked, state, marks };
}

function readChange(type: RecordType, format: Format, bytes: Uint8Array, isKnown: (actor: Actor) => boolean): Received {
  const reader = format === 2 ? new ExtendedReader(bytes) : new ByteReader(bytes);
  const { actor, counter: sequence } = readDot(reader);
  const needs = Clock.read(reader);
  const ops: RecordOp[] | null = sequence === 1 || isKnown(actor) ? [] : null;
  while (ops !== null && reader.remaining > 0) ops.push(type.readOp(reader));
  return { actor, sequence, format, needs, ops, bytes };
}

function begin(schema: Schema, kind: number, needsSignature: boolean): ByteWriter {
  const writer = new ByteWriter();
  const hasSignature = schema.format === 2 && needsSignature;
  writer.skip(CHECKSUM_BYTES);
  writer.byte(schema.format);
  if (schema.format === 1) writer.u32(schema.checksum);
  writer.byte(hasSignature && kind !== KIND.version ? kind | HAS_SIGNATURE : kind);
  if (hasSignature) writer.blob(schema.signature);
  return writer;
}

function open(current: Schema, given: Uint8Array | ArrayBuffer): Header {
  if (typeof given?.byteLength !== "number") throw new TypeError("Expected a Uint8Array or an ArrayBuffer.");
  const bytes = given instanceof Uint8Array ? given : new Uint8Array(given);
  let reader = openChecksum(bytes);
  const format = reader.byte("the format");
  if (format === 1) {
    const written = current.find(reader.u32());
    const schema = written === null ? current : current.including(written);
    return { reader, format, kind: reader.byte(), schema, written };
  }
  if (format !== 2) return reader.failBefore(`the document has format ${format}; this library reads formats 1 and 2.`);
  reader = new ExtendedReader(bytes, reader.offset);
  const kind = reader.byte();
  const hasSignature = kind === KIND.version || (kind & HAS_SIGNATURE) !== 0;
  const schema = current.inFormat2(hasSignature ? reader.blob("the record") : undefined);
  return { reader, format, kind, schema, written: schema.encoding };
}

function demandRecord({ written, schema }: Header): RecordType {
  if (written !== null) return written;
  if (schema.format === 2) {
    const advice =
      'the bytes have format 1, which does not describe its record. List that record in the option "earlier", or give ' +
      'the writer the option "format: 2".';
    throw new DecodeError(CHECKSUM_BYTES + 5, advice, INCOMPATIBLE_RECORD);
  }
  const message =
    `the schema is not ${schema.own.name}. If the writer has more fields, upgrade this application, or give the writer ` +
    'the option "format: 2". If it has fewer, list its record in the option "earlier". In format 1, fields cannot be ' +
    "removed, renamed or retyped.";
  throw new DecodeError(CHECKSUM_BYTES + 5, message, INCOMPATIBLE_RECORD);
}
