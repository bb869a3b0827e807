/**
 * Editors read and change the fields of a document, so that callers need not handle states, actors or operations. An
 * editor holds no data itself.
 */
import { shown } from "../../kit/demands.ts";
import type { Clock } from "../causal/clock.ts";
import { checkRange } from "../lists/lists.ts";
import { refuseId } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { PnCounter } from "../types/counters.ts";
import type { LwwRegister } from "../types/lww-register.ts";
import type { MvStore } from "../types/mv-store.ts";
import type { MapStore } from "../types/or-map.ts";
import type { OrSetStore } from "../types/or-set.ts";
import type { FlagType } from "../types/registers.ts";
import { copyIn, integerCodec, type ValueCodec } from "../value-codec.ts";
import { CrdtError, violation } from "../violation.ts";
import { keepingClaims } from "./claims.ts";
import type { AnyTable } from "./container.ts";
import { type CursorSide, cursorAt, positionOf } from "./cursor.ts";
import { erase } from "./erasure.ts";
import type { Place } from "./place.ts";
import type {
  Content,
  ListShape,
  MapShape,
  MovableShape,
  RecordShape,
  RegisterShape,
  SetShape,
  TableShape,
} from "./shape.ts";
import { plainOf } from "./shape.ts";

/** Edits a text, where `C` is a string, or a list, where it is an array. */
export type ListEditor<C> = {
  /** The number of elements in a list, or of UTF-16 code units in a text. */
  readonly length: number;
  /** Inserts before `position`. */
  insert(position: number, content: Readonly<C>): void;
  /** Inserts at the end. */
  push(content: Readonly<C>): void;
  /** Deletes `count` elements, starting at `position`. `count` defaults to 1. */
  delete(position: number, count?: number): void;
  /** Returns the whole text or list. */
  read(): C;
};
/** Edits a Fugue or RGA text or list, which also has cursors. */
export type CursorListEditor<C> = ListEditor<C> & {
  /**
   * Returns a cursor: bytes that track a position through later edits, in every copy of the document. The cursor stays
   * `"before"` the next element (the default) or `"after"` the previous element. If there is no such element, it stays
   * at that end of the list.
   */
  cursorAt(position: number, side?: CursorSide): Uint8Array;
  /**
   * Returns the position of a cursor, or null if its element has not arrived yet. If the element was deleted, returns
   * the position where it was. The cursor follows an element that an undo has restored, and its position
   * is null once the list has been erased. Throws DecodeError for damaged bytes, and CrdtError "foreign-context" for a
   * cursor of another field.
   */
  positionOf(cursor: Uint8Array | ArrayBuffer): number | null;
};
/** Edits a counter. `add` takes an integer amount. */
export type CounterEditor = { add(amount: number): void; read(): number };
/**
 * Edits a flag or a register. If an `mvRegister` holds concurrent values, `read` returns the one that sorts last by its
 * codec's key.
 */
export type ValueEditor<T, Unset = undefined> = { set(value: T): void; read(): T | Unset };
/** Edits a set. */
export type SetEditor<T> = { add(value: T): void; delete(value: T): void; has(value: T): boolean; read(): T[] };
/** Edits a map, whose values have the editor `E`. */
export type MapEditor<K, E> = {
  /** Returns the editor of a key's value, whose first write creates the key. */
  at(key: K): E;
  /** Deletes the key with the writes that this document has seen. Concurrent writes keep the key. */
  delete(key: K): void;
  /** Deletes a key like `delete`, but no user can undo that. It also works on a key that is already deleted. */
  erase(key: K): void;
  /** Whether the key is present. */
  has(key: K): boolean;
  /** Returns the value of each key. */
  read(): Entries<E>;
};
/** Edits a table, whose values have the editor `E`. The editor of a deleted value refuses edits. */
export type TableEditor<K, E> = {
  /** Makes the key present, and returns its editor. A key that was deleted gets its value back. */
  add(key: K): E;
  /** Returns the editor of a key's value. Throws CrdtError "unknown-member" if the key is absent. */
  get(key: K): E;
  /**
   * Deletes the key, even if other replicas add or edit it concurrently. The value is only hidden, and `add` restores
   * it.
   */
  delete(key: K): void;
  /**
   * Permanently removes the value of a key, which may already be deleted, and discards all concurrent edits of it. No
   * user can undo that. A later `add` creates the key with an empty value.
   */
  erase(key: K): void;
  /** Whether the key is present. */
  has(key: K): boolean;
  /** Returns the present keys in order. */
  keys(): K[];
  /** Returns the value of each present key. */
  read(): { [key: string]: ReadOf<E> };
};
/** Edits a movable list, whose items have the editor `E`. The editor of a deleted item refuses edits. */
export type MovableListEditor<E> = {
  /** The number of items in the list, not counting deleted ones. */
  readonly length: number;
  /** Inserts an empty item before `position`, and returns its id, which is the same in every copy of the document. */
  insert(position: number): string;
  /** Inserts an empty item at the end, and returns its id. */
  push(): string;
  /** Returns the editor of an item. Throws CrdtError "unknown-member" if the item is absent. */
  get(id: string): E;
  /** Moves a present item, so that it is at `position` afterwards. */
  move(id: string, position: number): void;
  /**
   * Deletes the item, even if other replicas move or edit it concurrently. The item is only hidden, and `restore` shows
   * it again.
   */
  delete(id: string): void;
  /** Shows a deleted item again, with its value and in its place. */
  restore(id: string): void;
  /**
   * Permanently removes an item, which may already be deleted, and discards all concurrent edits of it. No user can
   * undo that or restore the item.
   */
  erase(id: string): void;
  /** Whether the item is present. */
  has(id: string): boolean;
  /** Returns the position of an item, or null if it is absent. */
  positionOf(id: string): number | null;
  /** Returns the id of the item at a position. */
  idAt(position: number): string;
  /** Returns the ids of the present items in order. */
  ids(): string[];
  /** Returns the values of the present items, in list order. */
  read(): ReadOf<E>[];
};
type Entries<E> = { [key: string]: Exclude<ReadOf<E>, undefined> };
/**
 * The type of the plain value that an editor's `read` returns. For a record of editors, it is the record of their
 * values.
 */
export type ReadOf<E> = E extends { read(): infer V } ? V : { -readonly [K in keyof E]: ReadOf<E[K]> };
/** Maps a record's field types `F` to an object with an editor for each field. */
export type Editors<F> = { readonly [K in keyof F]: EditorOf<F[K]> };

// biome-ignore format: This is a table.
type EditorOf<T> =
  T extends { fields: infer F } ? Editors<F> :
  T extends { codec: ValueCodec<infer K>; inner: infer V } ? TableEditor<K, EditorOf<V>> :
  T extends { inner: infer V } ? MovableListEditor<EditorOf<V>> :
  T extends FlagType ? ValueEditor<boolean, never> :
  T extends { store: { create(): infer S } } ? StoreEditor<S> :
  T extends { delete: unknown; create(): OriginList<infer C> } ? CursorListEditor<C> :
  T extends { delete: unknown; read(state: never): infer C } ? ListEditor<C> :
  T extends { create(): LwwRegister<infer V> } ? ValueEditor<V> :
  T extends { create(): PnCounter | Clock } ? CounterEditor : never;
// biome-ignore format: This is a table.
type StoreEditor<S> =
  "isCounter" extends keyof S ? CounterEditor :
  S extends MvStore<infer V> ? ValueEditor<V> & { readAll(): V[] } :
  S extends MapStore<infer K, infer V> ? MapEditor<K, StoreEditor<V>> :
  S extends OrSetStore<infer V> ? SetEditor<V> : never;

const LENGTH = Symbol("length");
const LENGTH_PROPERTY = {
  enumerable: true,
  get(this: { [LENGTH](): number }): number {
    return this[LENGTH]();
  },
};

export function editorOf(place: Place): object {
  const { shape } = place;
  switch (shape.kind) {
    case "list":
      return listEditor(shape, place);
    case "map":
      return mapEditor(shape, place);
    case "table":
      return tableEditor(shape, place);
    case "movable":
      return movableEditor(shape, place);
    case "set":
      return setEditor(shape, place);
    case "register":
      return registerEditor(shape, place);
    case "counter":
      return {
        add: (amount: number) => (integerCodec.keyOf(amount) === 0 ? undefined : place.emit(shape.add(place, amount))),
        read: () => shape.read(place.get()),
      };
    default: {
      const { blank, fields } = shape as RecordShape;
      const editors = { ...blank };
      for (const field of fields.keys()) editors[field] = editorOf(place.at(field));
      return Object.freeze(editors);
    }
  }
}

/**
 * Returns the editors of a record's fields, like `editorOf`, but creates each one on first access. This keeps updates
 * of a large record fast.
 */
export function lazyEditorsOf(fields: { readonly [field: string]: unknown }, place: Place): object {
  const get = (made: Record<string, unknown>, field: string): unknown => {
    if (Object.hasOwn(fields, field) && made[field] === fields[field]) made[field] = editorOf(place.at(field));
    return made[field];
  };
  return new Proxy({ ...fields }, { get, set: () => false });
}

function listEditor({ type, isText }: ListShape, place: Place): CursorListEditor<Content> {
  const insert = (position: number, content: Content): void => {
    if (isText ? typeof content !== "string" : !Array.isArray(content)) {
      const message = `the content is of type ${typeof content}, expected ${isText ? "a string" : "an array"}.`;
      throw new CrdtError(violation("out-of-range", message));
    }
    if (content.length > 0) place.emit(type.insert(place.get(), place.actor, position, content));
    else checkRange(position, 0, type.lengthOf(place.get()));
  };
  return withLength<CursorListEditor<Content>>({
    insert,
    push: (content) => insert(type.lengthOf(place.get()), content),
    delete: (position, count = 1) => {
      const op = type.delete(place.get(), { position, count });
      if (count > 0) place.emit(op);
    },
    read: () => type.read(place.get()),
    cursorAt: (position, side = "before") => cursorAt(place, position, side),
    positionOf: (cursor) => positionOf(place, cursor),
    [LENGTH]: () => type.lengthOf(place.get()),
  });
}

function mapEditor(shape: MapShape, place: Place): MapEditor<unknown, object> {
  const has = (key: unknown): boolean => shape.type.get(place.get(), key) !== undefined;
  return {
    at: (key) => editorOf(place.at(key)),
    has,
    delete: (key) => (has(key) ? place.emit(shape.type.remove(place.get(), key)) : undefined),
    erase: (key) => erase(place, key),
    read: () => plainOf(shape, place.get()) as Entries<object>,
  };
}

function tableEditor(shape: TableShape, place: Place): TableEditor<unknown, object> {
  const { type, codec } = shape;
  const has = (key: unknown): boolean => type.get(place.get(), key) !== undefined;
  const get = (key: unknown): object => {
    if (has(key)) return editorOf(place.at(copyIn(codec, key)));
    throw new CrdtError(violation("unknown-member", `the table has no key ${shown(codec.keyOf(key))}. Add it first.`));
  };
  return {
    add: (key) => {
      if (!has(key)) place.emit(type.add(place.get(), place.actor, key));
      // Do not use `get`, which would throw if a listener has already deleted the key again.
      return editorOf(place.at(copyIn(codec, key)));
    },
    get,
    delete: (key) => (has(key) ? place.emit(keepingClaims(type.remove(place.get(), place.actor, key))) : undefined),
    erase: (key) => {
      const entry = place.get<AnyTable>().get(codec.keyOf(key));
      if (entry !== undefined && !entry.presence.seen.isEmpty) erase(place, key);
    },
    has,
    keys: () => type.keys(place.get()),
    read: () => plainOf(shape, place.get()) as Entries<object>,
  };
}

function movableEditor(shape: MovableShape, place: Place): MovableListEditor<object> {
  const { type } = shape;
  const list = (): MovableList<unknown> => place.get();
  const insert = (position: number): string => {
    const op = type.insert(list(), place.actor, position);
    place.emit(op);
    return op.key;
  };
  return withLength<MovableListEditor<object>>({
    insert,
    push: () => insert(list().length),
    get: (id) => (list().has(id) ? editorOf(place.at(id)) : refuseId(list(), id)),
    move: (id, position) => {
      const op = type.move(list(), place.actor, id, position);
      if (list().positionOf(id) !== position) place.emit(op);
    },
    delete: (id) => {
      if (list().isErased(id)) return;
      const op = type.remove(list(), place.actor, id);
      if (list().has(id)) place.emit(keepingClaims(op));
    },
    restore: (id) => (list().has(id) ? undefined : place.emit(type.restore(list(), place.actor, id))),
    erase: (id) => {
      if (list().slotOf(id) !== undefined) erase(place, id);
      else if (!list().isErased(id)) refuseId(list(), id);
    },
    has: (id) => list().has(id),
    positionOf: (id) => list().positionOf(id),
    idAt: (position) => {
      checkRange(position, 1, list().length);
      return list().idAt(position);
    },
    ids: () => list().ids(),
    read: () => plainOf(shape, list()) as ReadOf<object>[],
    [LENGTH]: () => list().length,
  });
}

function setEditor({ type }: SetShape, place: Place): SetEditor<unknown> {
  return {
    add: (value) => place.emit(type.add(place.seen(), place.actor, value)),
    delete: (value) => (type.has(place.get(), value) ? place.emit(type.remove(place.get(), value)) : undefined),
    has: (value) => type.has(place.get(), value),
    read: () => type.values(place.get()),
  };
}

function registerEditor({ read, readAll, write }: RegisterShape, place: Place): ValueEditor<unknown> {
  const editor = { set: (value: unknown) => place.emit(write(place, value)), read: () => read(place.get()) };
  return readAll === null ? editor : Object.assign(editor, { readAll: () => readAll(place.get()) });
}

/**
 * Adds the `length` getter to a list editor. Every update creates editors, so this must be fast. All editors share one
 * getter function, because separate getters would put them into V8's slow dictionary mode. Callers should put `LENGTH`
 * last in their object literal, because V8 copies a literal quickly only up to its first computed key.
 */
function withLength<E>(editor: Omit<E, "length"> & { [LENGTH](): number }): E {
  return Object.defineProperty(editor, "length", LENGTH_PROPERTY) as E;
}
