/** The movable list: values of any type in order. movable-state.ts explains how concurrent moves are resolved. */
import type { ByteReader } from "../../kit/bytes.ts";
import { shown } from "../../kit/demands.ts";
import { demandActor, refuse } from "../arguments.ts";
import type { Actor, Dot } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { ExtendedReader } from "../extensions.ts";
import { addEntry, crdtTable, demandType, isErasure, type OpOf, type StateOf, type TableOp } from "../types/table.ts";
import { textCodec, type ValueCodec } from "../value-codec.ts";
import { CrdtError, violation } from "../violation.ts";
import { checkRange, fugueList } from "./lists.ts";
import { MovableList, type Slot } from "./movable-state.ts";
import type { ListInsert } from "./origin-run.ts";

type AnyType = CrdtType<unknown, unknown>;
type AnyList = MovableList<unknown>;

/**
 * An insert or a move: it gives an item a new slot (position marker). In this and all other operations of a movable
 * list, `key` is the item's id.
 */
export type PlaceOp = { readonly kind: "place"; readonly key: string; readonly op: ListInsert<Slot[]> };
export type MovableOp<O> = PlaceOp | TableOp<string, O>;

export type MovableListType<T extends AnyType> = CrdtType<MovableList<StateOf<T>>, MovableOp<OpOf<T>>> & {
  /** The type of the items. */
  readonly inner: T;
  /** Prepares the insert of an empty item before `position`. The operation's `key` is the item's id. */
  insert(list: MovableList<StateOf<T>>, actor: Actor, position: number): PlaceOp;
  /**
   * Prepares a move, after which the item is at `position`. Throws CrdtError "unknown-member" if the item is absent.
   */
  move(list: MovableList<StateOf<T>>, actor: Actor, id: string, position: number): PlaceOp;
  /** Prepares an operation that removes the item by hiding it. It wins over concurrent moves, updates and restores. */
  remove(list: MovableList<StateOf<T>>, actor: Actor, id: string): MovableOp<OpOf<T>>;
  /** Prepares an operation that shows a removed item again, with its value and in its place. */
  restore(list: MovableList<StateOf<T>>, actor: Actor, id: string): MovableOp<OpOf<T>>;
  /** Prepares an update of the item's value, which does not change its presence. `prepare` gets that value. */
  update(list: MovableList<StateOf<T>>, id: string, prepare: (value: StateOf<T>) => OpOf<T>): MovableOp<OpOf<T>>;
  /** Returns the item's value, or undefined if it is absent. Do not modify the value. */
  get(list: MovableList<StateOf<T>>, id: string): StateOf<T> | undefined;
  /** The ids of the present items in order. */
  ids(list: MovableList<StateOf<T>>): string[];
};

/** The codec of a movable list's slots. Its `tag` is unused, because this codec never appears in a type's signature. */
const SLOT_CODEC: ValueCodec<Slot> = {
  name: "slot",
  tag: 0,
  isImmutable: true,
  keyOf: ({ id, rank }) =>
    Number.isSafeInteger(rank) && rank >= 0 ? `${rank} ${textCodec.keyOf(id)}` : refuse(rank, "the rank of a slot"),
  write: (writer, { id, rank }) => {
    writer.text(id);
    writer.uint(rank);
  },
  read: (reader) => ({ id: reader.text("the id of an item"), rank: reader.uint("the rank of a slot") }),
};
const SLOTS = fugueList(SLOT_CODEC);

/**
 * Returns the type of a list whose items have ids, can be moved, and hold a value of any CRDT type. After concurrent
 * moves, an item appears once, with all its edits.
 */
export function movableList<T extends AnyType>(inner: T): MovableListType<T>;
export function movableList(inner: AnyType): MovableListType<AnyType> {
  const items = crdtTable(textCodec, demandType(inner, "A movable list"));
  const apply = (list: AnyList, op: MovableOp<unknown>): void => {
    const isErased = list.isErased(op.key);
    if (op.kind === "place") {
      if (!isErased) addEntry(inner, list.table, op.key, op.key);
      list.place(op.op);
    } else if (isErasure(op)) list.erase(op.key);
    else if (!isErased) items.apply(list.table, op);
    if (op.kind === "presence") list.refresh(op.key);
  };
  const create = (): AnyList => new MovableList(SLOTS.create(), items.create());
  return {
    inner,
    name: `movable-list(${inner.name})`,
    signature: [TYPE_TAG.movableList, ...inner.signature],
    create,
    validateMerge: (list, other) =>
      list.slots.validateMerge(other.slots) ?? items.validateMerge(list.table, other.table),
    merge: (list, other) => list.merge(other, () => items.merge(list.table, other.table)),
    validateOp: (list, op) => {
      if (op.kind !== "place") return list.isErased(op.key) ? null : items.validateOp(list.table, op);
      const isOwn = op.op.content.length === 1 && op.op.content[0]!.id === op.key;
      return isOwn ? list.slots.validateOp(op.op) : violation("inconsistent", "the slot is not one of this item.");
    },
    apply,
    ...(items.inherit !== undefined && {
      inherit: (list, heir, hasEnded) => items.inherit!(list.table, heir, hasEnded),
    }),
    deltaOf: (list, op) => {
      if (op.kind !== "place") return new MovableList(SLOTS.create(), items.deltaOf(list.table, op));
      const delta = create();
      apply(delta, op);
      return delta;
    },
    writeState: (writer, list) => {
      SLOTS.writeState(writer, list.slots);
      items.writeState(writer, list.table);
    },
    readState: (reader) => checked(reader, new MovableList(SLOTS.readState(reader), items.readState(reader))),
    writeOp: (writer, op) => {
      writer.byte(op.kind === "place" ? 1 : 0);
      if (op.kind === "place") SLOTS.writeOp(writer, op.op);
      else items.writeOp(writer, op);
    },
    readOp: (reader) => (reader.flag("the kind of a list operation") ? readPlace(reader) : items.readOp(reader)),
    insert: (list, actor, position) => {
      checkRange(position, 0, list.length);
      return placeAfter(list, actor, null, position === 0 ? null : list.slotOf(list.idAt(position - 1))!.dot);
    },
    move: (list, actor, id, position) => {
      const from = list.positionOf(id) ?? refuseId(list, id);
      checkRange(position, 1, list.length);
      const left = position > from ? position : position - 1;
      return placeAfter(list, actor, id, left < 0 ? null : list.slotOf(list.idAt(left))!.dot);
    },
    remove: (list, actor, id) => items.remove(list.table, actor, demandId(list, id)),
    restore: (list, actor, id) => items.add(list.table, actor, demandId(list, id)),
    update: (list, id, prepare) => items.update(list.table, demandId(list, id), prepare),
    get: (list, id) => (list.has(id) ? list.table.get(id)!.value : undefined),
    ids: (list) => list.ids(),
  };
}

/**
 * Prepares a new slot for item `id` directly after the slot `left`, or at the start if `left` is null. If `id` is null,
 * it creates a new item whose id is derived from the slot's dot.
 */
export function placeAfter(list: AnyList, actor: Actor, id: string | null, left: Dot | null): PlaceOp {
  const position = left === null ? 0 : list.slots.positionOf(left)! + 1;
  const insert = list.slots.prepareInsert(demandActor(actor), position, []);
  const key = id ?? `${insert.dot.counter}@${actor}`;
  const rank = id === null ? 0 : list.slotOf(id)!.rank + 1;
  insert.content.push({ id: key, rank });
  return { kind: "place", key, op: insert };
}

/**
 * Throws CrdtError "unknown-member" for an absent item, with a message that says whether it is unknown, or was deleted
 * or erased.
 */
export function refuseId(list: AnyList, id: string): never {
  if (list.isErased(id)) throw new CrdtError(violation("unknown-member", `the item ${shown(id)} was erased.`));
  const isUnknown = list.slotOf(id) === undefined;
  const message = isUnknown
    ? `the list has no item with the id ${shown(id)}. Use an id from insert() or ids().`
    : `the item ${shown(id)} was deleted. Restore it first.`;
  throw new CrdtError(violation("unknown-member", message));
}

function demandId(list: AnyList, id: string): string {
  return list.slotOf(id) === undefined ? refuseId(list, id) : id;
}

function readPlace(reader: ByteReader): PlaceOp {
  const op = SLOTS.readOp(reader);
  if (op.kind !== "insert" || op.content.length !== 1 || op.isCopy)
    reader.fail("an insert or a move must add exactly one slot.");
  return { kind: "place", key: op.content[0]!.id, op };
}

function checked(reader: ByteReader, list: AnyList): AnyList {
  if (!list.slots.deleted.isEmpty && !(reader instanceof ExtendedReader))
    reader.fail("a movable list has a deleted slot.");
  for (const { key } of list.table.values()) if (list.isErased(key)) reader.fail("an erased item has a value.");
  for (const { content } of [...list.slots.runs(), ...list.slots.pending()])
    if (content?.some(({ id }) => !list.table.has(id))) reader.fail("a slot of a movable list belongs to no item.");
  return list;
}
