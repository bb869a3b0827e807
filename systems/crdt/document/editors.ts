/** Editors read and change the fields of a document, and hide states, actors and operations. They hold no data. */
import type { Actor, Clock } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal, DotStore } from "../causal/dot-store.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { checkRange, type ListType } from "../lists/lists.ts";
import { gCounterIncrement, gCounterValue, type PnCounter, pnCounterAdd, pnCounterValue } from "../types/counters.ts";
import type { LwwRegister, LwwRegisterType } from "../types/lww-register.ts";
import type { MvStore } from "../types/mv-store.ts";
import { crdtMap, type MapStore } from "../types/or-map.ts";
import { type OrSetStore, orSet } from "../types/or-set.ts";
import { isRecord, type RecordFields } from "../types/record.ts";
import { counter, disableWinsFlag, enableWinsFlag, type FlagType, mvRegister, putOver } from "../types/registers.ts";
import { integerCodec } from "../value-codec.ts";
import { CrdtError, violation } from "../violation.ts";

/** Edits a text, where `C` is a string, or a list, where it is an array. */
export type ListEditor<C> = {
  /** The number of elements, or of UTF-16 code units. */
  readonly length: number;
  /** Inserts before `position`. */
  insert(position: number, content: Readonly<C>): void;
  /** Inserts at the end. */
  push(content: Readonly<C>): void;
  /** Deletes `count` elements. Default: 1. */
  delete(position: number, count?: number): void;
  /** Returns the whole text or list. */
  read(): C;
};
/** Edits a counter by whole amounts. */
export type CounterEditor = { add(amount: number): void; read(): number };
/** Edits a flag or a register. Of concurrent values of an `mvRegister`, `read` returns the last in key order. */
export type ValueEditor<T, Unset = undefined> = { set(value: T): void; read(): T | Unset };
/** Edits a set. */
export type SetEditor<T> = { add(value: T): void; delete(value: T): void; has(value: T): boolean; read(): T[] };
/** Edits a map. `at` returns the editor of a key's value, whose first write creates the key. */
export type MapEditor<K, E> = { at(key: K): E; delete(key: K): void; has(key: K): boolean; read(): Entries<E> };
type Entries<E> = { [key: string]: Exclude<ReadOf<E>, undefined> };
/** The plain value of an editor, or of a record of editors. */
export type ReadOf<E> = E extends { read(): infer V } ? V : { -readonly [K in keyof E]: ReadOf<E[K]> };
/** The editor of each field. */
export type Editors<F> = { readonly [K in keyof F]: EditorOf<F[K]> };

// biome-ignore format: This is a table.
type EditorOf<T> =
  T extends { fields: infer F } ? Editors<F> :
  T extends FlagType ? ValueEditor<boolean, never> :
  T extends { store: { create(): infer S } } ? StoreEditor<S> :
  T extends { delete: unknown; read(state: never): infer C } ? ListEditor<C> :
  T extends { create(): LwwRegister<infer V> } ? ValueEditor<V> :
  T extends { create(): PnCounter | Clock } ? CounterEditor : never;
// biome-ignore format: This is a table.
type StoreEditor<S> =
  "isCounter" extends keyof S ? CounterEditor :
  S extends MvStore<infer V> ? ValueEditor<V> & { readAll(): V[] } :
  S extends MapStore<infer K, infer V> ? MapEditor<K, StoreEditor<V>> :
  S extends OrSetStore<infer V> ? SetEditor<V> : never;

/** Where a value lives. The tag of its type tells what `get` returns, and which operations `emit` takes. */
export type Place = { readonly actor: Actor; get<S>(): S; emit(op: unknown): void };

export function editorsOf(fields: RecordFields, { actor, get, emit }: Place): object {
  const editors = Object.entries(fields).map(([field, type]) => [
    field,
    editorOf(type, { actor, get: <S>() => get<Record<string, S>>()[field]!, emit: (op) => emit({ field, op }) }),
  ]);
  return Object.freeze(Object.fromEntries(editors));
}

/** Like `editorsOf`, but it makes only the editors that are used, which keeps the updates of a large record fast. */
export function lazyEditorsOf(fields: RecordFields, place: Place): object {
  const get = (made: Record<string, unknown>, field: string): unknown => {
    if (Object.hasOwn(fields, field) && made[field] === fields[field])
      Object.assign(made, editorsOf({ [field]: fields[field]! }, place));
    return made[field];
  };
  return new Proxy({ ...fields }, { get, set: () => false });
}

export function readOf(editor: object): unknown {
  if ("read" in editor && typeof editor.read === "function") return editor.read();
  return Object.fromEntries(Object.entries(editor).map(([field, inner]) => [field, readOf(inner)]));
}

function editorOf(type: CrdtType<unknown, unknown>, place: Place): object {
  const { actor, get, emit } = place;
  const [tag] = type.signature;
  if (isRecord(type)) return editorsOf(type.fields, place);
  if ("lengthOf" in type && "delete" in type) return listEditor(type as AnyList, place);
  if (tag === TYPE_TAG.pnCounter) return counterEditor(place, (n) => pnCounterAdd(get(), actor, n), pnCounterValue);
  if (tag === TYPE_TAG.gCounter) return counterEditor(place, (n) => gCounterIncrement(get(), actor, n), gCounterValue);
  if (tag === TYPE_TAG.lwwRegister) {
    const { write, read } = type as LwwRegisterType<unknown>;
    return { set: (value: unknown) => emit(write(get(), actor, value)), read: () => read(get()) };
  }
  if (!("store" in type)) throw new TypeError(`A document cannot hold the type ${type.name}. Use a replica for it.`);
  const editorAt = storeEditor(type.store as DotStore<unknown, unknown>, () => get<Causal<unknown>>().seen);
  return editorAt({ actor, emit, get: <S>() => get<Causal<S>>().store });
}

type AnyList = ListType<unknown, unknown, string | readonly unknown[]>;

function listEditor(type: AnyList, { actor, get, emit }: Place): ListEditor<string | readonly unknown[]> {
  const isText = type.read(type.create()) === "";
  const insert = (position: number, content: string | readonly unknown[]): void => {
    if (isText ? typeof content !== "string" : !Array.isArray(content)) {
      const message = `the content is of type ${typeof content}, expected ${isText ? "a string" : "an array"}.`;
      throw new CrdtError(violation("out-of-range", message));
    }
    if (content.length > 0) emit(type.insert(get(), actor, position, content));
    else checkRange(position, 0, type.lengthOf(get()));
  };
  return {
    get length(): number {
      return type.lengthOf(get());
    },
    insert,
    push: (content) => insert(type.lengthOf(get()), content),
    delete: (position, count = 1) => {
      const op = type.delete(get(), { position, count });
      if (count > 0) emit(op);
    },
    read: () => type.read(get()),
  };
}

function counterEditor<S>({ get, emit }: Place, add: (n: number) => unknown, sum: (state: S) => number): CounterEditor {
  return { add: (n) => (integerCodec.keyOf(n) === 0 ? undefined : emit(add(n))), read: () => sum(get()) };
}

/** The place comes in a second step, because all keys of a map share the first. */
function storeEditor(store: DotStore<unknown, unknown>, seen: () => DotContext): (place: Place) => object {
  const { codec, nested } = store;
  const [tag] = store.signature;
  if (codec === undefined) throw new TypeError(`A map needs the .store of a built-in type, but got ${store.name}.`);
  if (tag === TYPE_TAG.counter)
    return (at) => counterEditor(at, (n) => counter.add(seen(), at.actor, n), counter.valueOf);
  if (nested !== undefined) {
    const [map, editorAt] = [crdtMap(codec, nested), storeEditor(nested, seen)];
    return ({ actor, get, emit }): MapEditor<unknown, object> => {
      const has = (key: unknown): boolean => map.get(get(), key) !== undefined;
      const at = (key: unknown): object => {
        const value = <S>(): S => (map.get(get(), key) ?? nested.create()) as S;
        return editorAt({ actor, get: value, emit: (op) => emit(map.update(get(), key, () => op)) });
      };
      const entry = (key: unknown): unknown[] => [codec.keyOf(key), readOf(at(key))];
      const remove = (key: unknown): void => (has(key) ? emit(map.remove(get(), key)) : undefined);
      return { at, has, delete: remove, read: () => Object.fromEntries(map.keys(get()).map(entry)) };
    };
  }
  if (tag === TYPE_TAG.orSet) {
    const set = orSet(codec);
    return ({ actor, get, emit }): SetEditor<unknown> => ({
      add: (value) => emit(set.add(seen(), actor, value)),
      delete: (value) => (set.has(get(), value) ? emit(set.remove(get(), value)) : undefined),
      has: (value) => set.has(get(), value),
      read: () => set.values(get()),
    });
  }
  const flag = [enableWinsFlag, disableWinsFlag].find(({ signature }) => signature[0] === tag);
  const { valuesOf } = mvRegister(codec);
  return ({ actor, get, emit }: Place) => ({
    set: (value: unknown) => emit(putOver(get<MvStore<unknown>>(), seen(), actor, value)),
    read: () => flag?.isEnabled(get()) ?? valuesOf(get()).at(-1),
    readAll: () => valuesOf(get()),
  });
}
