/**
 * Stores of maps whose values are CRDTs. Each call names a key, and either deletes or touches that key or updates its
 * value: add or remove a member, put, increment or decrement, enable or disable. In the map of maps, the argument is
 * [inner key, member], and "drop" deletes an inner key.
 */
import {
  type CrdtMap,
  counter,
  crdtMap,
  enableWinsFlag,
  type MapOp,
  type MapType,
  type MvOp,
  type MvStore,
  mvRegister,
  type OrSetOp,
  type OrSetStore,
  orSet,
  putOver,
  type ReadContext,
  textCodec,
} from "../crdt/index.ts";
import type { PlainData } from "../../sim/host.ts";
import { type PreparedOperation, type Service, type StoreCall, type StoreKind, storeKind } from "./kind.ts";

/** The calls that only remove data. They are no-ops if the client's read had seen no updates. */
const REMOVING_CALLS = ["delete", "drop", "remove"];

const keyOf = ({ key }: StoreCall): string => key ?? "";

type Update<T> = {
  readonly state: CrdtMap<string, T>;
  readonly actor: string;
  readonly call: StoreCall;
  /** The key's current value, or undefined if the key is absent. */
  readonly value: T | undefined;
  /** The context of the read on which the call is based. Null means that the call applies to the current state. */
  readonly context: ReadContext<unknown> | null;
};

type NestedKind<T, O> = {
  readonly map: MapType<string, T, O>;
  /** Returns the map operation for a call on a key's value, or null if the call is a no-op. */
  prepare(update: Update<T>): MapOp<string, O> | null;
  show(value: T): PlainData;
};

function service<T, O>({ map, prepare, show }: NestedKind<T, O>): Service<CrdtMap<string, T>, MapOp<string, O>> {
  const done = (op: MapOp<string, O> | null): PreparedOperation<MapOp<string, O>> | null =>
    op === null ? null : { op };
  return {
    type: map,
    prepare: (state, actor, call, context) => {
      const key = keyOf(call);
      if (call.f === "touch") return done(map.touch(state.seen, actor, key));
      if (context?.removes.isEmpty === true && REMOVING_CALLS.includes(call.f)) return null;
      if (call.f === "delete") {
        // A remove with the context of the key's own read must have the same effect as a plain one, so use both ways.
        const own = map.readKey(state, key);
        const read = context ?? (own.value !== undefined && state.seen.count() % 2 === 1 ? own : null);
        return done(read === null ? map.remove(state.store, key) : map.removeAfter(read, key));
      }
      return done(prepare({ state, actor, call, value: map.get(state.store, key), context }));
    },
    read: map.read,
    show: ({ store }) => map.keys(store).map((key) => [key, show(map.get(store, key)!)]),
  };
}

/**
 * Returns a `prepare` function for a map of registers or flags, in which each call overwrites the key's value with
 * `writtenBy(call)`.
 */
function written<V>(
  map: MapType<string, MvStore<V>, MvOp<V>>,
  writtenBy: (call: StoreCall) => V,
): NestedKind<MvStore<V>, MvOp<V>>["prepare"] {
  return ({ state: { store, seen }, actor, call, context }) =>
    map.update(store, keyOf(call), (value) => {
      const op = putOver(value, seen, actor, writtenBy(call));
      return context === null ? op : { ...op, supersedes: context.removes };
    });
}

const set = orSet(textCodec);
const register = mvRegister(textCodec);

function registers(): Service<CrdtMap<string, MvStore<string>>, MapOp<string, MvOp<string>>> {
  const map = crdtMap(textCodec, register.store);
  return service({ map, prepare: written(map, ({ value }) => String(value)), show: register.valuesOf });
}

function flags(): Service<CrdtMap<string, MvStore<boolean>>, MapOp<string, MvOp<boolean>>> {
  const map = crdtMap(textCodec, enableWinsFlag.store);
  return service({ map, prepare: written(map, ({ f }) => f === "enable"), show: enableWinsFlag.isEnabled });
}

function counters(): Service<CrdtMap<string, MvStore<number>>, MapOp<string, MvOp<number>>> {
  const map = crdtMap(textCodec, counter.store);
  return service({
    map,
    prepare: ({ state: { store, seen }, actor, call }) => {
      const amount = call.f === "decrement" ? -Number(call.value) : Number(call.value);
      return map.update(store, keyOf(call), () => counter.add(seen, actor, amount));
    },
    show: counter.valueOf,
  });
}

function sets(): Service<CrdtMap<string, OrSetStore<string>>, MapOp<string, OrSetOp<string>>> {
  const map = crdtMap(textCodec, set.store);
  return service({
    map,
    prepare: ({ state: { store, seen }, actor, call, value, context }) => {
      const member = String(call.value);
      if (call.f === "add") return map.update(store, keyOf(call), () => set.add(seen, actor, member));
      if (context !== null) return map.update(store, keyOf(call), () => set.removeAfter(context, member));
      const op = value === undefined ? null : set.remove(value, member);
      return op === null ? null : map.update(store, keyOf(call), () => op);
    },
    show: set.values,
  });
}

type Inner = MapType<string, OrSetStore<string>, OrSetOp<string>>;
type InnerStore = CrdtMap<string, OrSetStore<string>>["store"];

function maps(): Service<CrdtMap<string, InnerStore>, MapOp<string, MapOp<string, OrSetOp<string>>>> {
  const inner: Inner = crdtMap(textCodec, set.store);
  const map = crdtMap(textCodec, inner.store);
  return service({
    map,
    prepare: ({ state: { store, seen }, actor, call, value, context }) => {
      const [innerKey, member] = call.value as readonly [string, string];
      const update = (
        op: MapOp<string, OrSetOp<string>> | null,
      ): MapOp<string, MapOp<string, OrSetOp<string>>> | null =>
        op === null ? null : map.update(store, keyOf(call), () => op);
      const within = value ?? inner.store.create();
      if (call.f === "add") return update(inner.update(within, innerKey, () => set.add(seen, actor, member)));
      if (context !== null) {
        if (call.f === "drop") return update(inner.removeAfter(context, innerKey));
        return update(inner.update(within, innerKey, () => set.removeAfter(context, member)));
      }
      if (value === undefined) return null;
      if (call.f === "drop") return update(inner.remove(value, innerKey));
      const members = inner.get(value, innerKey);
      const op = members === undefined ? null : set.remove(members, member);
      return op === null ? null : update(inner.update(value, innerKey, () => op));
    },
    show: (value) => inner.keys(value).map((key) => [key, set.values(inner.get(value, key)!)]),
  });
}

export const MAP_KINDS: { readonly [type: string]: StoreKind } = {
  "map-of-sets": storeKind(sets),
  "map-of-registers": storeKind(registers),
  "map-of-counters": storeKind(counters),
  "map-of-flags": storeKind(flags),
  "map-of-maps": storeKind(maps),
};
