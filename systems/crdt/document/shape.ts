/** A `Shape` describes a CRDT type's structure to a document. Editors, reads and patches all dispatch on it. */
import type { Actor, Clock } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal, DotStore } from "../causal/dot-store.ts";
import { equalBytes } from "../../kit/bytes.ts";
import { type CrdtType, encodeOp, TYPE_TAG } from "../crdt.ts";
import type { IdentifierList } from "../lists/identifier-list.ts";
import type { IdentifierOp } from "../lists/identifier-run.ts";
import type { ListType } from "../lists/lists.ts";
import type { MovableListType } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { OriginOp } from "../lists/origin-run.ts";
import { gCounterIncrement, gCounterValue, type PnCounter, pnCounterAdd, pnCounterValue } from "../types/counters.ts";
import type { LwwRegister, LwwRegisterType } from "../types/lww-register.ts";
import { effectiveEntries, type MvStore } from "../types/mv-store.ts";
import { crdtMap, type MapStore, type MapType } from "../types/or-map.ts";
import { type OrSetStore, type OrSetType, orSet } from "../types/or-set.ts";
import { isRecord, type RecordState } from "../types/record.ts";
import { counter, disableWinsFlag, enableWinsFlag, mvRegister, putOver } from "../types/registers.ts";
import type { TableType } from "../types/table.ts";
import { compareKeys, copyOut, type ValueCodec, type ValueKey } from "../value-codec.ts";
import { isContainer } from "./container.ts";

export type Content = string | readonly unknown[];
export type ListState = OriginList<Content> | IdentifierList<Content>;
export type ListOp = OriginOp<Content> | IdentifierOp<Content>;
export type AnyMap = MapStore<unknown, unknown>;

/**
 * The context needed to prepare an operation on a value: the actor, the value's state, and the causal context of its
 * enclosing causal type.
 */
export type Writer = { readonly actor: Actor; get<S>(): S; seen(): DotContext };

export type RecordShape = {
  readonly kind: "record";
  readonly fields: ReadonlyMap<string, Shape>;
  /** The names of the fields, sorted by UTF-16 code units. */
  readonly sortedFields: readonly string[];
  /**
   * A template object with each field as an own property. Assigning to a copy of it then works even for a field named
   * "__proto__".
   */
  readonly blank: RecordState;
};
export type ListShape = {
  readonly kind: "list";
  readonly type: ListType<ListState, ListOp, Content>;
  readonly isText: boolean;
  /**
   * How the list is implemented: "origin" for Fugue and RGA, which keep tombstones, "identifier" for identifier lists,
   * which do not, and "opaque" for a user-defined list type.
   */
  readonly family: "origin" | "identifier" | "opaque";
};
export type MapShape = {
  readonly kind: "map";
  readonly type: MapType<unknown, unknown, unknown>;
  readonly codec: ValueCodec<unknown>;
  readonly inner: Shape;
};
export type TableShape = {
  readonly kind: "table";
  readonly type: TableType<unknown, CrdtType<unknown, unknown>>;
  readonly codec: ValueCodec<unknown>;
  readonly inner: Shape;
};
export type MovableShape = {
  readonly kind: "movable";
  readonly type: MovableListType<CrdtType<unknown, unknown>>;
  readonly inner: Shape;
};
export type SetShape = { readonly kind: "set"; readonly type: OrSetType<unknown>; readonly codec: ValueCodec<unknown> };
export type CounterShape = {
  readonly kind: "counter";
  readonly name: string;
  /**
   * True if the counter's state is a multi-value store (`MvStore`) with one entry for each addition, instead of totals.
   */
  readonly hasEntries?: true;
  read(state: unknown): number;
  add(writer: Writer, amount: number): unknown;
};
export type RegisterShape = {
  readonly kind: "register";
  readonly name: string;
  read(state: unknown): unknown;
  /**
   * Returns all concurrent values of the register. Null for a last-writer-wins register, whose state is not an
   * `MvStore`.
   */
  readonly readAll: ((state: MvStore<unknown>) => readonly unknown[]) | null;
  write(writer: Writer, value: unknown): unknown;
  /** True if two results of `read` are the same value. */
  isEqual(a: unknown, b: unknown): boolean;
};
/**
 * The shape of a causal type, which pairs a context with the store `inner`. This level does not appear in paths or
 * editors.
 */
type CausalShape = { readonly kind: "causal"; readonly inner: Shape };
export type Shape =
  | RecordShape
  | ListShape
  | MapShape
  | TableShape
  | MovableShape
  | SetShape
  | CounterShape
  | RegisterShape
  | CausalShape;

const LIST_FAMILIES: { readonly [tag: number]: ListShape["family"] } = {
  [TYPE_TAG.fugueList]: "origin",
  [TYPE_TAG.rgaList]: "origin",
  [TYPE_TAG.identifierList]: "identifier",
};

/** Returns the shape that describes a CRDT type. Throws TypeError if a document cannot hold the type. */
export function shapeOf(type: CrdtType<unknown, unknown>): Shape {
  const { name } = type;
  const tag = type.signature[0]!;
  if (isRecord(type)) {
    const fields = Object.entries(type.fields).map(([field, inner]) => [field, shapeOf(inner)] as const);
    return {
      kind: "record",
      fields: new Map(fields),
      sortedFields: Object.keys(type.fields).sort(),
      blank: { ...type.fields },
    };
  }
  if (isContainer(type)) {
    const inner = shapeOf(type.inner);
    return "codec" in type ? { kind: "table", type, codec: type.codec, inner } : { kind: "movable", type, inner };
  }
  if ("lengthOf" in type && "delete" in type) {
    const list = type as unknown as ListShape["type"];
    const family = LIST_FAMILIES[tag] ?? "opaque";
    return { kind: "list", type: list, isText: list.read(list.create()) === "", family };
  }
  if (tag === TYPE_TAG.pnCounter) {
    const add = (writer: Writer, n: number): unknown => pnCounterAdd(writer.get(), writer.actor, n);
    return { kind: "counter", name, read: (state: PnCounter) => pnCounterValue(state), add };
  }
  if (tag === TYPE_TAG.gCounter) {
    const add = (writer: Writer, n: number): unknown => gCounterIncrement(writer.get(), writer.actor, n);
    return { kind: "counter", name, read: (state: Clock) => gCounterValue(state), add };
  }
  if (tag === TYPE_TAG.lwwRegister) return lwwShape(type as LwwRegisterType<unknown>);
  if (!("store" in type)) throw new TypeError(`A document cannot hold the type ${name}. Use a replica for it.`);
  return { kind: "causal", inner: storeShape(type.store as DotStore<unknown, unknown>) };
}

/** Returns the value of a state as plain data. The result shares no object with the state, apart from frozen values. */
export function plainOf(shape: Shape, state: unknown): unknown {
  switch (shape.kind) {
    case "record": {
      const plain = { ...shape.blank };
      for (const [field, inner] of shape.fields) plain[field] = plainOf(inner, (state as RecordState)[field]);
      return plain;
    }
    case "causal":
      return plainOf(shape.inner, (state as Causal<unknown>).store);
    case "list":
      return shape.type.read(state as ListState);
    case "movable": {
      const list = state as MovableList<unknown>;
      return list.ids().map((id) => plainOf(shape.inner, list.table.get(id)!.value));
    }
    case "table":
    case "map": {
      const { type, codec, inner } = shape;
      const entry = (key: unknown): unknown[] => [codec.keyOf(key), plainOf(inner, type.get(state as never, key))];
      return Object.fromEntries(type.keys(state as never).map(entry));
    }
    case "set":
      return shape.type.values(state as OrSetStore<unknown>);
    default:
      return shape.read(state);
  }
}

function lwwShape(type: LwwRegisterType<unknown>): RegisterShape {
  const bytesOf = (value: unknown): Uint8Array => encodeOp(type, { timeUs: 0, actor: "", value });
  return {
    kind: "register",
    name: type.name,
    read: (state: LwwRegister<unknown>) => type.read(state),
    readAll: null,
    write: (writer, value) => type.write(writer.get(), writer.actor, value),
    // Two values are equal if their encodings are. Primitives need not be encoded for that, because both values were
    // decoded, and equal bytes decode to identical primitives.
    isEqual: (a, b) =>
      Object.is(a, b) || (typeof a === "object" && typeof b === "object" && equalBytes(bytesOf(a), bytesOf(b))),
  };
}

function storeShape({ name, signature: [tag], codec, nested }: DotStore<unknown, unknown>): Shape {
  if (codec === undefined) throw new TypeError(`A map needs the .store of a built-in type, but got ${name}.`);
  if (tag === TYPE_TAG.counter) {
    const add = (writer: Writer, n: number): unknown => counter.add(writer.seen(), writer.actor, n);
    return { kind: "counter", name, hasEntries: true, read: (store: MvStore<number>) => counter.valueOf(store), add };
  }
  if (nested !== undefined) return { kind: "map", type: crdtMap(codec, nested), codec, inner: storeShape(nested) };
  if (tag === TYPE_TAG.orSet) return { kind: "set", type: orSet(codec), codec };
  const flag = [enableWinsFlag, disableWinsFlag].find(({ signature }) => signature[0] === tag);
  const { valuesOf } = mvRegister(codec);
  return {
    kind: "register",
    name,
    read: (store: MvStore<boolean>) => flag?.isEnabled(store) ?? greatestOf(codec, store),
    readAll: valuesOf,
    write: (writer, value) => putOver(writer.get<MvStore<unknown>>(), writer.seen(), writer.actor, value),
    isEqual: (a, b) => a === b || (a !== undefined && b !== undefined && codec.keyOf(a) === codec.keyOf(b)),
  };
}

/** Returns the last of a register's concurrent values in the order of their keys, without sorting them. */
function greatestOf(codec: ValueCodec<unknown>, store: MvStore<unknown>): unknown {
  const entries = effectiveEntries(store);
  let [greatest, greatestKey]: [unknown, ValueKey | null] = [entries[0]?.value, null];
  for (const { value } of entries.length > 1 ? entries : []) {
    const key = codec.keyOf(value);
    if (greatestKey === null || compareKeys(key, greatestKey) >= 0) [greatest, greatestKey] = [value, key];
  }
  return copyOut(codec, greatest);
}
