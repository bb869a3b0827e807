/**
 * The list and text CRDTs: Fugue, RGA and identifier paths, each for values and for text, and a grow-only list.
 *
 * A mutator prepares an operation from positions in the current list, so apply it before preparing the next. One insert
 * may hold many elements. Each list numbers its elements with its own dots, so an actor that may have lost its state
 * must take a new name.
 */
import type { Actor } from "../causal/clock.ts";
import { type ContentKind, textContent, valuesContent } from "./content.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { readIdentifierList, readIdentifierOp, writeIdentifierList, writeIdentifierOp } from "./identifier-encoding.ts";
import { IdentifierList } from "./identifier-list.ts";
import type { IdentifierInsert, IdentifierOp } from "./identifier-run.ts";
import { readOriginOp, writeOriginOp } from "./list-op-encoding.ts";
import { readOriginList, writeOriginList } from "./origin-encoding.ts";
import { OriginList } from "./origin-list.ts";
import type { ListInsert, OriginOp, OriginRule } from "./origin-run.ts";
import { copyIn, copyOut, type ValueCodec } from "../value-codec.ts";
import { CrdtError, violation } from "../violation.ts";
import { demandActor, refuse } from "../arguments.ts";

/** A list type. `I` is the type of its inserts, and `O` the type of all its operations. */
export type ListType<S, O, C, I extends O = O> = CrdtType<S, O> & {
  /**
   * Prepares an insert before `position`. Throws CrdtError "out-of-range" if the position is invalid, or the content is
   * invalid or empty.
   */
  insert(state: S, actor: Actor, position: number, content: C): I;
  /**
   * Prepares the deletion of `range.count` elements from `range.position` on. Throws CrdtError "out-of-range" if the
   * range is outside the list.
   */
  delete(state: S, range: { readonly position: number; readonly count: number }): O;
  /** Returns the whole list or text. */
  read(state: S): C;
  /** Returns the number of elements. */
  lengthOf(state: S): number;
};

export type OriginListType<C> = ListType<OriginList<C>, OriginOp<C>, C, ListInsert<C>>;

/**
 * Returns the type of a Fugue list of values. Sequences that are inserted concurrently at the same position are never
 * interleaved.
 */
export function fugueList<T>(codec: ValueCodec<T>): OriginListType<T[]> {
  return originList("fugue", valuesContent(codec));
}

/** A list of values ordered as a Replicated Growable Array. */
export function rgaList<T>(codec: ValueCodec<T>): OriginListType<T[]> {
  return originList("rga", valuesContent(codec));
}

/** Text ordered by Fugue. Positions count UTF-16 code units. */
export const fugueText: OriginListType<string> = originList("fugue", textContent);
/** Text ordered by RGA. Positions count UTF-16 code units. */
export const rgaText: OriginListType<string> = originList("rga", textContent);

function originList<C>(rule: OriginRule, kind: ContentKind<C>): OriginListType<C> {
  return {
    name: `${rule}-list(${kind.name})`,
    signature: [rule === "fugue" ? TYPE_TAG.fugueList : TYPE_TAG.rgaList, kind.tag],
    create: () => new OriginList(rule, kind),
    validateMerge: (state, other) => state.validateMerge(other),
    merge: (state, other) => state.merge(other),
    validateOp: (state, op) => state.validateOp(op),
    apply: (state, op) => state.apply(op),
    deltaOf: (_state, op) => {
      const delta = new OriginList(rule, kind);
      delta.apply(op);
      return delta;
    },
    writeState: writeOriginList,
    readState: (reader) => readOriginList(reader, rule, kind),
    writeOp: (writer, op) => writeOriginOp(writer, op, rule, kind),
    readOp: (reader) => readOriginOp(reader, rule, kind),
    insert: (state, actor, position, content) => {
      checkInsert(kind, position, state.length, content);
      return state.prepareInsert(demandActor(actor), position, copyOf(state.kind, content, copyIn));
    },
    delete: (state, { position, count }) => {
      checkRange(position, count, state.length);
      return { kind: "delete", ranges: state.rangesAt(position, count) };
    },
    read: (state) => copyOf(kind, state.read(), copyOut),
    lengthOf: (state) => state.length,
  };
}

export type IdentifierListType<C> = ListType<IdentifierList<C>, IdentifierOp<C>, C, IdentifierInsert<C>>;

/**
 * Returns the type of a list of values that is sorted by identifier paths and needs no tombstones. Sequences inserted
 * concurrently at the same position may interleave.
 */
export function identifierList<T>(codec: ValueCodec<T>): IdentifierListType<T[]> {
  return identifiers(valuesContent(codec));
}

/** Text ordered by identifier paths, without tombstones. Positions count UTF-16 code units. */
export const identifierText: IdentifierListType<string> = identifiers(textContent);

function identifiers<C>(kind: ContentKind<C>): IdentifierListType<C> {
  return {
    name: `identifier-list(${kind.name})`,
    signature: [TYPE_TAG.identifierList, kind.tag],
    create: () => new IdentifierList(kind),
    validateMerge: (state, other) => state.validateMerge(other),
    merge: (state, other) => state.merge(other),
    validateOp: (state, op) => state.validateOp(op),
    apply: (state, op) => state.apply(op),
    deltaOf: (_state, op) => {
      const delta = new IdentifierList(kind);
      delta.apply(op);
      return delta;
    },
    writeState: writeIdentifierList,
    readState: (reader) => readIdentifierList(reader, kind),
    writeOp: (writer, op) => writeIdentifierOp(writer, op, kind),
    readOp: (reader) => readIdentifierOp(reader, kind),
    insert: (state, actor, position, content) => {
      checkInsert(kind, position, state.length, content);
      return state.prepareInsert(demandActor(actor), position, copyOf(state.kind, content, copyIn));
    },
    delete: (state, { position, count }) => {
      checkRange(position, count, state.length);
      return { kind: "delete", ranges: state.rangesAt(position, count) };
    },
    read: (state) => copyOf(kind, state.read(), copyOut),
    lengthOf: (state) => state.length,
  };
}

export type GrowListType<T> = Omit<ListType<IdentifierList<T[]>, IdentifierInsert<T[]>, T[]>, "delete">;

/** Returns the type of an identifier list that supports inserts but no deletes. */
export function growList<T>(codec: ValueCodec<T>): GrowListType<T> {
  const { delete: _delete, inherit: _inherit, ...list } = identifierList(codec);
  return {
    ...list,
    name: `grow-list(${codec.name})`,
    signature: [TYPE_TAG.growList, codec.tag],
    readState: (reader) => {
      const state = list.readState(reader);
      if (state.seen.count() !== state.length) reader.fail("a grow-only list has lost elements.");
      return state;
    },
    insert: (state, actor, position, content) => {
      checkInsert(state.kind, position, state.length, content);
      return state.prepareInsert(demandActor(actor), position, copyOf(state.kind, content, copyIn));
    },
    readOp: (reader) => {
      const op = list.readOp(reader);
      return op.kind === "insert" ? op : reader.fail("a grow-only list has no deletes.");
    },
  };
}

function checkInsert<C>(kind: ContentKind<C>, position: number, length: number, content: C): void {
  checkRange(position, 0, length);
  kind.check(content);
  if (kind.lengthOf(content) === 0)
    throw new CrdtError(violation("out-of-range", "an insert needs at least one element."));
}

function copyOf<C>({ codec }: ContentKind<C>, content: C, copy: typeof copyIn): C {
  return codec === undefined ? content : ((content as unknown[]).map((value) => copy(codec, value)) as C);
}

/** Throws CrdtError "out-of-range" unless the range lies in a list of this length. */
export function checkRange(position: number, count: number, length: number): void {
  if (!Number.isInteger(position)) refuse(position, "an integer, as a position must be");
  if (!Number.isInteger(count)) refuse(count, "an integer, as a count must be");
  if (position >= 0 && count >= 0 && position + count <= length) return;
  throw new CrdtError(
    violation("out-of-range", `cannot select ${count} elements at position ${position} in a list of length ${length}.`),
  );
}
