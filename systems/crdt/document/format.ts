/**
 * The binary format of a document's versions, changes and saves. All bytes start with a CRC-32 and the format's number,
 * which is 2. Bytes of format 1 are converted as they are decoded (format-1.ts).
 *
 * The kind byte follows, which also says whether the record's signature is next. The rest is a clock, a list of changes,
 * or a whole or partial state with its history. The signature is in every version and save, and accompanies each
 * actor's first update. So a document that has any update of an actor knows that actor's fields. A save may end with
 * the messages that were waiting for earlier ones.
 */
import { type ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, Clock, type Dot, readDot, writeDot } from "../causal/clock.ts";
import { ExtendedReader } from "../extensions.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { readChangesOfFormat1, readVersionOfFormat1 } from "./format-1.ts";
import { Marks } from "./marks.ts";
import type { Schema } from "./schema.ts";

export const FORMAT = 2;

export type Encoded = { readonly actor: string; readonly sequence: number; readonly bytes: Uint8Array };
/** An update. It causally depends on its actor's previous update and on the updates in `needs`. */
export type Received = Encoded & {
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
 * A state delta, for a receiver that already has the updates in `base`. If `base` is empty, it is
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
  readonly snapshot?: Delta | undefined;
  readonly early?: EarlyDelta;
  /** The received changes that still waited for their dependencies when the document was saved. */
  readonly waiting?: readonly Message[];
};

const KIND = { version: 0, changes: 1, snapshot: 2 } as const;
/** The flag in the header's kind byte that is set if the record's type signature follows. */
const HAS_SIGNATURE = 4;
/** A flag in the kind byte of a save. It is set if the state is followed by changes that wait for dependencies. */
const HAS_WAITING = 8;
/**
 * The flags that an encoded state has for each actor in its version vector. `isHead`: no other update depends on the
 * actor's last update. `hasSuccessor`: the encoding continues with the id of an update that does depend on it.
 * `hasBase`: the actor is in the delta's `base`.
 */
const ACTOR = { isHead: 1, hasSuccessor: 2, hasBase: 4 } as const;

export function changeOf(schema: Schema, dot: Dot, needs: Clock, ops: readonly RecordOp[]): Change {
  const writer = new ByteWriter();
  writeDot(writer, dot);
  needs.write(writer);
  for (const op of ops) schema.named.writeOp(writer, op);
  return { actor: dot.actor, sequence: dot.counter, needs, ops, bytes: writer.finish() };
}

/** Decodes an update whose author's record the document knows. */
export function decodeChange(schema: Schema, { bytes }: Encoded): Change {
  return readChange(schema, bytes, () => true) as Change;
}

/** Returns a received update with its operations decoded, if they were not decoded on arrival. */
export function completed(schema: Schema, update: Received): Change {
  return update.ops === null ? decodeChange(schema, update) : (update as Change);
}

export function encodeVersion(schema: Schema, version: Clock): Uint8Array {
  const writer = begin(schema, KIND.version, true);
  version.write(writer);
  return sealChecksum(writer.finish());
}

/** Decodes a peer's version. Throws DecodeError if the peer's record is incompatible. */
export function decodeVersion(current: Schema, bytes: Uint8Array | ArrayBuffer): Clock {
  const { reader, isFormat1 } = open(bytes);
  if (isFormat1) return readVersionOfFormat1(reader);
  if (readHeader(current, reader).kind !== KIND.version) reader.failBefore("expected the result of version().");
  const version = Clock.read(reader);
  reader.end();
  return version;
}

export function encodeChanges(schema: Schema, changes: readonly Encoded[]): Uint8Array {
  const hasFirst = changes.some(({ sequence }) => sequence === 1);
  const writer = begin(schema, KIND.changes, hasFirst);
  for (const { bytes } of changes) writer.blob(bytes);
  return sealChecksum(writer.finish());
}

/** Encodes a partial or whole state. A save also passes `waiting`, the changes that wait for their dependencies. */
export function encodeDelta(schema: Schema, delta: Delta, waiting: readonly Uint8Array[] = []): Uint8Array {
  const { version, base } = delta;
  const kind = waiting.length === 0 ? KIND.snapshot : KIND.snapshot | HAS_WAITING;
  const writer = begin(schema, kind, base.isEmpty || base.size < version.size);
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
  schema.named.writeState(writer, delta.state);
  delta.marks.write(writer, schema.shape, delta.state);
  for (const bytes of waiting) writer.blob(bytes);
  return sealChecksum(writer.finish());
}

/** Decodes the result of `changesSince` or `save` for a document that has the version `ours`. */
export function decodeChanges(
  current: Schema,
  given: Uint8Array | ArrayBuffer,
  ours: Clock,
  isInSave: boolean = false,
): Message {
  const { reader, isFormat1 } = open(given);
  if (isFormat1) {
    const { schema, updates, snapshot } = readChangesOfFormat1(current, reader);
    return { schema, changes: updates.map(({ dot, needs, ops }) => changeOf(schema, dot, needs, ops)), snapshot };
  }
  const { kind, schema, hasSignature } = readHeader(current, reader);
  const hasWaiting = kind === (KIND.snapshot | HAS_WAITING) && !isInSave;
  if (kind === KIND.snapshot || hasWaiting) {
    const actors = readActors(reader);
    if (hasWaiting && !actors.base.isEmpty) reader.fail("only a whole state has waiting messages.");
    if (!ours.covers(actors.base)) return { schema, changes: [], early: { base: actors.base, bytes: copyOf(given) } };
    const snapshot = readDelta(reader, schema, actors);
    const waiting: Message[] = [];
    while (hasWaiting && reader.remaining > 0)
      waiting.push(decodeChanges(waiting.at(-1)?.schema ?? schema, reader.blob("a waiting message"), ours, true));
    reader.end();
    return { schema, changes: [], snapshot, waiting };
  }
  if (kind !== KIND.changes) reader.failBefore("expected the result of changesSince() or save().");
  const isKnown = (actor: Actor): boolean => hasSignature || ours.has(actor, 1);
  const changes: Received[] = [];
  while (reader.remaining > 0) changes.push(readChange(schema, reader.blob("a change"), isKnown));
  return { schema, changes };
}

/** Copies received bytes so that the document can keep them, because the application may reuse its buffer. */
export function copyOf(given: Uint8Array | ArrayBuffer): Uint8Array {
  return given instanceof Uint8Array ? new Uint8Array(given) : new Uint8Array(given).slice();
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
  const state = schema.named.readState(reader);
  const marks = Marks.read(reader, schema.shape, state, actors.version, actors.base.isEmpty);
  const { version, heads, base, successors } = actors;
  return { version, heads, base, unmarked, successors, marks, state };
}

function readChange(schema: Schema, bytes: Uint8Array, isKnown: (actor: Actor) => boolean): Received {
  const reader = new ExtendedReader(bytes);
  const { actor, counter: sequence } = readDot(reader);
  const needs = Clock.read(reader);
  const ops: RecordOp[] | null = sequence === 1 || isKnown(actor) ? [] : null;
  while (ops !== null && reader.remaining > 0) ops.push(schema.named.readOp(reader));
  return { actor, sequence, needs, ops, bytes };
}

function begin(schema: Schema, kind: number, hasSignature: boolean): ByteWriter {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.byte(FORMAT);
  writer.byte(hasSignature && kind !== KIND.version ? kind | HAS_SIGNATURE : kind);
  if (hasSignature) writer.blob(schema.signature);
  return writer;
}

/** Verifies the checksum, and returns a reader of what follows the format's number. */
function open(given: Uint8Array | ArrayBuffer): { reader: ByteReader; isFormat1: boolean } {
  if (typeof given?.byteLength !== "number") throw new TypeError("Expected a Uint8Array or an ArrayBuffer.");
  // Read through a plain Uint8Array. If the input is a Node Buffer, decoded byte arrays would otherwise be Buffers too.
  const view = given instanceof Uint8Array ? given : new Uint8Array(given);
  const bytes = view.constructor === Uint8Array ? view : new Uint8Array(view.buffer, view.byteOffset, view.length);
  const reader = openChecksum(bytes);
  const format = reader.byte("the format");
  if (format === 1) return { reader, isFormat1: true };
  if (format !== FORMAT) reader.failBefore(`the document has format ${format}; this library reads formats 1 and 2.`);
  return { reader: new ExtendedReader(bytes, reader.offset), isFormat1: false };
}

/** Reads the kind byte and the signature. `schema` is `current` with the fields that the signature adds. */
function readHeader(current: Schema, reader: ByteReader): { kind: number; schema: Schema; hasSignature: boolean } {
  const byte = reader.byte();
  const hasSignature = byte === KIND.version || (byte & HAS_SIGNATURE) !== 0;
  const schema = hasSignature ? current.unitedWith(reader.blob("the record")) : current;
  return { kind: byte & ~HAS_SIGNATURE, schema, hasSignature };
}
