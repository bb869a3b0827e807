/**
 * Causal CRDTs: a store of dots (update ids) paired with a causal context, and the merge that all such types share.
 *
 * The store holds the live dots, and the context records all dots that were seen. A dot that was seen but is not live
 * has been removed, so no tombstones are needed. A store nested in a map shares the map's context, which makes
 * reset-remove exact.
 *
 * A remove carries a clock, and removes all updates of its key up to those counters. The part of the clock that has not
 * been seen yet is deferred: it stays in the store and takes effect when the covered update arrives. So the result does
 * not depend on the order of delivery. A deferred part is dropped once everything that it covers has been seen, and
 * `write` omits any such part that is still in memory.
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { type Actor, Clock, type Dot } from "./clock.ts";
import type { CrdtType } from "../crdt.ts";
import { DotContext } from "./dot-context.ts";
import type { ValueCodec } from "../value-codec.ts";
import { type Violation, violation } from "../violation.ts";
import { validateCount } from "../arguments.ts";
import { missingBefore } from "./version-vector.ts";

export type DotStore<T, O> = {
  readonly name: string;
  readonly signature: readonly number[];
  /** The codec of the store's keys, members or values. A document needs it to edit the store. */
  readonly codec?: ValueCodec<unknown>;
  /** For a map, the store type of its values. Absent for other stores. */
  readonly nested?: DotStore<unknown, unknown>;
  create(): T;
  /** True if the store has no live dot, and `seen` covers all of its deferred removes. */
  isEmpty(store: T, seen: DotContext): boolean;
  /** Merges `other` into `store`. Pass both contexts as they were before the merge. Does not modify `seen`. */
  join(store: T, seen: DotContext, other: T, otherSeen: DotContext): void;
  /** Removes every live update that the clock covers (reset-remove). */
  reset(store: T, clock: Clock): void;
  /** Returns the dot of an operation that adds something, or null for a remove. */
  dotOf(op: O): Dot | null;
  /** Applies an operation, but adds nothing if its dot is already in `seen`. The caller then adds the dot to `seen`. */
  apply(store: T, seen: DotContext, op: O): void;
  /** Returns the store part of an operation's delta. The delta's causal context is just the operation's dot. */
  deltaOf(op: O): T;
  /** Visits the live dots, some of them more than once. It may skip those that are not in `among`, if that is given. */
  forEachLive(store: T, visit: (actor: Actor, counter: number) => void, among?: DotContext): void;
  /** Validates the parts of an operation other than its dot. */
  validateOp(store: T, seen: DotContext, op: O): Violation | null;
  /** Validates a merge. `seen` is the context of `store`; only dots in it can conflict. */
  validateJoin(store: T, seen: DotContext, other: T): Violation | null;
  /** Drops the deferred removes that are no longer needed, because `seen` contains all updates that they cover. */
  settle(store: T, seen: DotContext): void;
  write(writer: ByteWriter, store: T, seen: DotContext): void;
  /** Decodes a store. Its context `seen` must contain every live dot and must not cover any deferred clock. */
  read(reader: ByteReader, seen: DotContext): T;
  writeOp(writer: ByteWriter, op: O): void;
  readOp(reader: ByteReader): O;
};

/**
 * The state of a causal CRDT: a store of live values, and the dots of all updates that it has seen. Some of a type's
 * methods take the whole state, and others only `seen` or `store`.
 */
export type Causal<T> = { readonly seen: DotContext; readonly store: T };

/** Makes a standalone CRDT type from a dot store by giving it its own causal context. */
export function causal<T, O>(store: DotStore<T, O>): CrdtType<Causal<T>, O> {
  return {
    name: store.name,
    signature: store.signature,
    create: () => ({ seen: new DotContext(), store: store.create() }),
    validateMerge: (state, other) => store.validateJoin(state.store, state.seen, other.store),
    merge: (state, other) => {
      store.join(state.store, state.seen, other.store, other.seen);
      // A deferred remove can be dropped only when an actor's gapless prefix grows, which is when `merge` returns true.
      if (state.seen.merge(other.seen)) store.settle(state.store, state.seen);
    },
    validateOp: (state, op) => {
      const dot = store.dotOf(op);
      return (dot === null ? null : validateDot(dot, state.seen)) ?? store.validateOp(state.store, state.seen, op);
    },
    apply: (state, op) => {
      // Removing something that is absent yields a null operation, which is a no-op.
      if (op === null) return;
      store.apply(state.store, state.seen, op);
      const dot = store.dotOf(op);
      if (dot !== null && state.seen.add(dot.actor, dot.counter)) store.settle(state.store, state.seen);
    },
    isDeltaOp: true,
    deltaOf: (_state, op) => {
      const seen = new DotContext();
      const dot = store.dotOf(op);
      if (dot !== null) seen.add(dot.actor, dot.counter);
      return { seen, store: store.deltaOf(op) };
    },
    writeState: (writer, state) => {
      state.seen.write(writer);
      store.write(writer, state.store, state.seen);
    },
    readState: (reader) => {
      const seen = DotContext.read(reader);
      return { seen, store: store.read(reader, seen) };
    },
    writeOp: store.writeOp,
    readOp: store.readOp,
  };
}

/**
 * Adds to `deferred` each entry of a remove's `clock` that covers a dot which neither `seen` nor `otherSeen` contains
 * yet.
 */
export function defer(deferred: Clock, clock: Clock, seen: DotContext, otherSeen?: DotContext): void {
  for (const dot of clock.entries) {
    const have = seen.contiguous(dot.actor);
    // `otherSeen` may continue exactly where `seen` ends, as a delta's context does. Together they then cover the
    // entry, so nothing is deferred.
    if (have < dot.counter && otherSeen?.hasRange(dot.actor, have + 1, dot.counter) !== true) deferred.raiseTo(dot);
  }
}

/**
 * Drops each entry of a deferred remove's clock for which `seen` contains all of the actor's dots up to that counter.
 */
export function settleClock(deferred: Clock, seen: DotContext): void {
  if (!deferred.isEmpty) deferred.retain((actor, counter) => !isCovered(actor, counter, seen));
}

export function isCovered(actor: Actor, counter: number, seen: DotContext): boolean {
  return seen.contiguous(actor) >= counter;
}

/**
 * Returns a copy of a deferred remove's clock without the entries that `seen` already covers, or null if no entry
 * remains. Only this part is encoded.
 */
export function unsettled(deferred: Clock, seen: DotContext): Clock | null {
  if (deferred.isEmpty) return null;
  const rest = deferred.copy();
  settleClock(rest, seen);
  return rest.isEmpty ? null : rest;
}

/** Decodes a clock of live dots. Fails if any of the dots is not in the context `seen`. */
export function readLiveDots(reader: ByteReader, seen: DotContext): Clock {
  const dots = Clock.read(reader);
  for (const { actor, counter } of dots.entries) {
    if (!seen.has(actor, counter)) reader.fail(`the live dot ${counter} of "${actor}" is not in the context.`);
  }
  return dots;
}

/**
 * Decodes the clock of a deferred remove. Fails if `seen` already covers any entry, because a canonical encoding omits
 * such entries.
 */
export function readDeferred(reader: ByteReader, seen: DotContext): Clock {
  const clock = Clock.read(reader);
  clock.forEach((actor, counter) => {
    if (isCovered(actor, counter, seen))
      reader.fail(`a deferred remove of "${actor}" up to ${counter} was seen already.`);
  });
  return clock;
}

function validateDot(dot: Dot, seen: DotContext): Violation | null {
  const unfit = validateCount(dot.actor, dot.counter);
  return unfit !== null || seen.has(dot.actor, dot.counter) ? unfit : missingBefore(dot, seen.contiguous(dot.actor));
}

/**
 * Returns a "missing-dots" violation if a remove's clock names an update that has not arrived, so that the remove would
 * be deferred. Otherwise returns null.
 */
export function validateRemove(clock: Clock, seen: DotContext): Violation | null {
  for (const dot of clock.entries) {
    const have = seen.contiguous(dot.actor);
    if (have < dot.counter && !seen.has(dot.actor, dot.counter)) {
      return violation(
        "missing-dots",
        `the remove depends on updates of "${dot.actor}" up to ${dot.counter}, but this replica has them only up to ${have}.`,
      );
    }
  }
  return null;
}

/**
 * Returns the dots of `theirs` that this replica has seen, but that are not live in `mine`, its clock for the same key.
 * Each was either removed here, or wrongly reused for a different update.
 */
export function seenButNotLive(theirs: Clock, mine: Clock | undefined, seen: DotContext): Clock {
  const found = new Clock();
  for (const dot of theirs.entries) {
    if (seen.has(dot.actor, dot.counter) && mine?.get(dot.actor) !== dot.counter) found.raiseTo(dot);
  }
  return found;
}

/** An index from each live dot to the key that holds it. It detects a dot that was used for two different updates. */
export class DotOwners<K> {
  readonly #owners: Map<Actor, Map<number, K>> = new Map();
  /** The number of dots. */
  size = 0;

  add(dots: Clock, key: K): void {
    for (const { actor, counter } of dots.entries) this.set(actor, counter, key);
  }

  set(actor: Actor, counter: number, key: K): void {
    let counters = this.#owners.get(actor);
    if (counters === undefined) this.#owners.set(actor, (counters = new Map()));
    this.size -= counters.size;
    this.size += counters.set(counter, key).size;
  }

  get(actor: Actor, counter: number): K | undefined {
    return this.#owners.get(actor)?.get(counter);
  }

  /**
   * Checks that no dot in `dots` already belongs to a key other than `key`. Returns a "double-spent-dot" violation if
   * one does, or else null. If `liveOf` is given, a dot conflicts only if it is still an entry of the clock that
   * `liveOf` returns for the other key.
   */
  conflict(dots: Clock, key: K, liveOf?: (key: K) => Clock | undefined): Violation | null {
    for (const { actor, counter } of dots.entries) {
      const owner = this.get(actor, counter);
      if (owner === undefined || owner === key) continue;
      if (liveOf !== undefined && liveOf(owner)?.get(actor) !== counter) continue;
      const names = `dot ${counter} of "${actor}" names two updates: of ${owner} and of ${key}.`;
      return violation("double-spent-dot", names);
    }
    return null;
  }
}
