/**
 * The types built on the multi-value store: the multi-value register, the two flags, and the counter for maps.
 *
 * Each is available as a standalone type (`mvRegister(codec)`, `enableWinsFlag`, …) and as a store to nest in a map
 * (`….store`). `putOver` and `counter.add` take the causal context separately, so that they work in both cases.
 */
import { type Actor, Clock } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { type DotContext, nextDot } from "../causal/dot-context.ts";
import { type Causal, causal, type DotStore } from "../causal/dot-store.ts";
import { clockOf, copyForStore, effectiveEntries, type MvOp, type MvStore, mvStore, readClockOf } from "./mv-store.ts";
import { deriveRemove, type ReadContext, WHOLE } from "../causal/read-context.ts";
import {
  booleanCodec,
  compareKeys,
  copyIn,
  copyOut,
  demandValue,
  integerCodec,
  type ValueCodec,
} from "../value-codec.ts";
import { codecName, unshared } from "../arguments.ts";

export type MvRegister<T> = Causal<MvStore<T>>;
export type MvRegisterType<T> = CrdtType<MvRegister<T>, MvOp<T>> & {
  /** The register's dot store. Pass it to `crdtMap` to get a map of such registers. */
  readonly store: DotStore<MvStore<T>, MvOp<T>>;
  /**
   * Prepares a write that supersedes all values on this replica. Throws CrdtError "out-of-range" if the codec cannot
   * encode the value.
   */
  put(state: MvRegister<T>, actor: Actor, value: T): MvOp<T>;
  /**
   * Prepares a write that supersedes only the values that the read `context` saw. Throws CrdtError "out-of-range" for
   * an invalid value, and "foreign-context" for a context that was read from a key or member.
   */
  putAfter(state: MvRegister<T>, actor: Actor, context: ReadContext<unknown>, value: T): MvOp<T>;
  /** Returns the concurrent values without duplicates, sorted by their codec keys. */
  read(state: MvRegister<T>): ReadContext<readonly T[]>;
  /** Returns the concurrent values of a store, such as one in a map. */
  valuesOf(store: MvStore<T>): readonly T[];
};

/** A multi-value register: concurrent writes are kept until a later write has seen them. */
export function mvRegister<T>(codec: ValueCodec<T>): MvRegisterType<T> {
  const store = mvStore(codec, { name: `mv-register(${codecName(codec)})`, tag: TYPE_TAG.mvRegister });
  const valuesOf = (values: MvStore<T>): readonly T[] => {
    const entries = effectiveEntries(values);
    if (entries.length === 1) return [copyOut(codec, entries[0]!.value)];
    const byKey = new Map(entries.map((entry) => [codec.keyOf(entry.value), entry.value]));
    return [...byKey].sort((a, b) => compareKeys(a[0], b[0])).map(([, value]) => copyOut(codec, value));
  };
  return {
    ...causal(store),
    store,
    put: (state, actor, value) => putOver(state.store, state.seen, actor, copyForStore(codec, value)),
    putAfter: (state, actor, context, value) => {
      demandValue(codec, value);
      return { dot: state.seen.next(actor), supersedes: deriveRemove(context, WHOLE), value: copyIn(codec, value) };
    },
    read: (state) => ({
      value: valuesOf(state.store),
      removes: readClockOf(state.store, state.seen),
      seen: state.seen.vector(),
      subject: WHOLE,
    }),
    valuesOf,
  };
}

/**
 * Prepares a write that supersedes all values in the store. For a store in a map, pass the map's context. `apply` throws
 * CrdtError "out-of-range" if the codec cannot encode the value. An object is copied only by `apply` and `deltaOf`.
 */
export function putOver<T>(store: MvStore<T>, seen: DotContext, actor: Actor, value: T): MvOp<T> {
  return { dot: nextDot(seen, actor), supersedes: clockOf(store), value: unshared(value) };
}

export type Flag = Causal<MvStore<boolean>>;
export type FlagType = CrdtType<Flag, MvOp<boolean>> & {
  /** The flag's dot store. Pass it to `crdtMap` to get a map of such flags. */
  readonly store: DotStore<MvStore<boolean>, MvOp<boolean>>;
  /** Prepares a write of the flag. */
  set(state: Flag, actor: Actor, isEnabled: boolean): MvOp<boolean>;
  /** Returns the flag's value, resolving concurrent writes by the flag's rule. */
  isEnabled(store: MvStore<boolean>): boolean;
};

/** A flag that starts disabled. If an enable and a disable are concurrent, the flag is enabled. */
export const enableWinsFlag: FlagType = flag("enable-wins-flag", TYPE_TAG.enableWinsFlag, (store) =>
  effectiveEntries(store).some((entry) => entry.value),
);

/** A flag that starts disabled. If an enable and a disable are concurrent, the flag is disabled. */
export const disableWinsFlag: FlagType = flag(
  "disable-wins-flag",
  TYPE_TAG.disableWinsFlag,
  (store) => store.entries.length > 0 && effectiveEntries(store).every((entry) => entry.value),
);

function flag(name: string, tag: number, isEnabled: (store: MvStore<boolean>) => boolean): FlagType {
  const store = mvStore(booleanCodec, { name, tag });
  return {
    ...causal(store),
    store,
    set: (state, actor, value) => putOver(state.store, state.seen, actor, demandValue(booleanCodec, value)),
    isEnabled,
  };
}

export type Counter = Causal<MvStore<number>>;
export type CounterType = CrdtType<Counter, MvOp<number>> & {
  /**
   * The counter's dot store. Pass it to `crdtMap` to get a map of counters. `isCounter` exists only so that TypeScript
   * can distinguish this store from a register's.
   */
  readonly store: DotStore<MvStore<number> & { readonly isCounter?: never }, MvOp<number>>;
  /**
   * Prepares the addition of an integer, which may be negative. For a counter in a map, pass the map's context as
   * `seen`.
   */
  add(seen: DotContext, actor: Actor, amount: number): MvOp<number>;
  /** Returns the sum of the changes. */
  valueOf(store: MvStore<number>): number;
};

/**
 * A counter entry that an undo writes has an id in `fallback`. An entry whose id is this prefix plus another id cancels
 * the entry with that other id.
 */
export const CANCELS = "-";

const counterStore = mvStore(integerCodec, { name: "counter", tag: TYPE_TAG.counter });

/**
 * A counter for use in maps. Removing it cancels exactly the changes that the remove had seen, which a counter of
 * totals cannot do (Baquero, Almeida and Lerche 2016, "The problem with embedded CRDT counters and a solution"). It
 * keeps every change since the last remove, so use `pnCounter` outside maps.
 */
export const counter: CounterType = {
  ...causal(counterStore),
  store: counterStore,
  add: (seen, actor, amount) => {
    integerCodec.keyOf(amount);
    return { dot: nextDot(seen, actor), supersedes: new Clock(), value: amount };
  },
  valueOf: ({ entries }) => {
    let sum = 0;
    // If several users delete a counter and undo that, each undo restores the same additions under the same `fallback`
    // ids. Count each id once.
    const shared = new Map<string, number>();
    for (const { value = 0, fallback } of entries) {
      if (fallback === undefined) sum += value;
      else shared.set(fallback, value);
    }
    // Count an entry that cancels an addition only while that addition is present, because another user may have
    // removed it.
    for (const [identity, value] of shared) {
      let target = identity;
      while (target.startsWith(CANCELS) && shared.has(target)) target = target.slice(CANCELS.length);
      if (shared.has(target)) sum += value;
    }
    return sum;
  },
};
