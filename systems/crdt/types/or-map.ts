/**
 * The map of CRDTs with reset-remove semantics: removing a key cancels the updates that the remover had seen, including
 * those inside the value.
 *
 * A concurrent update of a removed key keeps the key, with only the updates that the remover had not seen. Values are
 * dot stores (set, register, flag, counter or map) that share the map's causal context. A key is present while one of
 * its updates is live. A remove inside a value neither creates the key nor keeps it alive. `touch` creates a key with
 * an empty value.
 */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { type Actor, Clock, type Dot, readDot, writeDot } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import {
  type DeferredRemoves,
  deferRemove,
  hasUnsettled,
  readRemoves,
  rejectCoveredLiveDots,
  settleRemoves,
  writeRemoves,
} from "../causal/deferred-removes.ts";
import { DotContext, nextDot } from "../causal/dot-context.ts";
import {
  causal,
  type Causal,
  DotOwners,
  type DotStore,
  readLiveDots,
  seenButNotLive,
  validateRemove,
} from "../causal/dot-store.ts";
import { findConflict, holdersOf, noteDot, noteMerge } from "../causal/live-index.ts";
import { deriveRemove, type ReadContext, WHOLE } from "../causal/read-context.ts";
import { readMarker, writeMarker } from "../extensions.ts";
import { compareKeys, copyIn, copyOut, validateValue, type ValueCodec, type ValueKey } from "../value-codec.ts";
import { sortedValues } from "./sorted-keys.ts";
import { codecName } from "../arguments.ts";

/**
 * A key of a map with its value. `updates` has each actor's newest live update of the key. If it is empty, the key is
 * absent and the entry only holds deferred removes.
 */
type MapEntry<K, T> = { readonly key: K; readonly updates: Clock; readonly value: T };
export type MapStore<K, T> = { readonly entries: Map<ValueKey, MapEntry<K, T>>; readonly deferred: DeferredRemoves<K> };
export type CrdtMap<K, T> = Causal<MapStore<K, T>>;

export type MapOp<K, O> =
  | { readonly kind: "update"; readonly key: K; readonly op: O }
  | { readonly kind: "touch"; readonly key: K; readonly dot: Dot }
  | {
      readonly kind: "remove";
      readonly clock: Clock;
      readonly keys: readonly K[];
      /**
       * Present if this remove permanently erases the key. The dot is added only to the causal context, where undo
       * histories look for it to detect the erasure.
       */
      readonly erasure?: Dot;
    };

export type MapType<K, T, O> = CrdtType<CrdtMap<K, T>, MapOp<K, O>> & {
  /** The map's dot store. Pass it to `crdtMap` to nest such maps in another map. */
  readonly store: DotStore<MapStore<K, T>, MapOp<K, O>>;
  /** Prepares an update. `prepare` gets the key's value, empty if absent, and returns an operation or null. */
  update(map: MapStore<K, T>, key: K, prepare: (value: T) => O | null): MapOp<K, O>;
  /** Prepares an update that makes the key present, without changing its value. */
  touch(seen: DotContext, actor: Actor, key: K): MapOp<K, O>;
  /**
   * Prepares a remove that cancels all updates of the key that this replica has seen. Returns null if the key is
   * absent.
   */
  remove(map: MapStore<K, T>, key: K): MapOp<K, O> | null;
  /**
   * Prepares a remove of only those updates of the key that the read `context` saw. Throws CrdtError "foreign-context"
   * if the context was read from another key.
   */
  removeAfter(context: ReadContext<unknown>, key: K): MapOp<K, O>;
  /** Returns the key's value, or undefined if it is absent. Do not modify the value. */
  get(map: MapStore<K, T>, key: K): T | undefined;
  /** Returns the present keys, sorted by their codec keys. */
  keys(map: MapStore<K, T>): K[];
  /** Returns the key's value, with the context to remove it. */
  readKey(state: CrdtMap<K, T>, key: K): ReadContext<T | undefined>;
  /** Returns all keys, with a context for `removeAfter`. */
  read(state: CrdtMap<K, T>): ReadContext<readonly K[]>;
};

/** A map of nested CRDTs. Removing a key resets only the updates that the remove has seen. */
export function crdtMap<K, T, O>(codec: ValueCodec<K>, nested: DotStore<T, O>): MapType<K, T, O> {
  if (typeof nested?.dotOf !== "function")
    throw new TypeError("crdtMap needs the `store` of a set, multi-value register, flag, `counter` or map.");
  const store = mapStore(codec, nested);
  const present = (map: MapStore<K, T>, key: K): MapEntry<K, T> | undefined => {
    const entry = map.entries.get(codec.keyOf(key));
    return entry === undefined || entry.updates.isEmpty ? undefined : entry;
  };
  const keys = (map: MapStore<K, T>): K[] => {
    return sortedValues(map.entries)
      .filter(({ updates }) => !updates.isEmpty)
      .map(({ key }) => copyOut(codec, key));
  };
  const type = causal(store);
  return {
    ...type,
    store,
    apply: (state, op) => {
      type.apply(state, op);
      const erasure = erasureOf(op);
      if (erasure !== undefined) state.seen.add(erasure.actor, erasure.counter);
    },
    update: (map, key, prepare) => {
      const value = map.entries.get(codec.keyOf(key))?.value ?? nested.create();
      const op = prepare(value);
      return op === null
        ? { kind: "remove", clock: new Clock(), keys: [] }
        : { kind: "update", key: copyIn(codec, key), op };
    },
    touch: (seen, actor, key) => ({ kind: "touch", key: copyIn(codec, key), dot: nextDot(seen, actor) }),
    remove: (map, key) => {
      const entry = present(map, key);
      return entry === undefined ? null : { kind: "remove", clock: entry.updates.copy(), keys: [copyIn(codec, key)] };
    },
    removeAfter: (context, key) => ({
      kind: "remove",
      clock: deriveRemove(context, codec.keyOf(key)),
      keys: [copyIn(codec, key)],
    }),
    get: (map, key) => present(map, key)?.value,
    keys,
    readKey: (state, key) => {
      const entry = present(state.store, key);
      const removes = entry === undefined ? new Clock() : entry.updates.copy();
      return { value: entry?.value, removes, seen: state.seen.vector(), subject: codec.keyOf(key) };
    },
    read: (state) => {
      const seen = state.seen.vector();
      return { value: keys(state.store), removes: seen, seen, subject: WHOLE };
    },
  };
}

/** Returns the dot that records a permanent erasure, if the operation erases a key of this map or of a nested map. */
export function erasureOf(op: MapOp<unknown, unknown> | null): Dot | undefined {
  if (op?.kind === "update") return erasureOf(op.op as MapOp<unknown, unknown>);
  return op?.kind === "remove" ? op.erasure : undefined;
}

function mapStore<K, T, O>(codec: ValueCodec<K>, nested: DotStore<T, O>): DotStore<MapStore<K, T>, MapOp<K, O>> {
  const dotOf = (op: MapOp<K, O>): Dot | null => {
    if (op.kind === "remove") return null;
    return op.kind === "touch" ? op.dot : nested.dotOf(op.op);
  };
  return {
    codec,
    nested,
    name: `map(${codecName(codec)}, ${nested.name})`,
    signature: [TYPE_TAG.map, codec.tag, ...nested.signature],
    create: () => ({ entries: new Map(), deferred: new Map() }),
    isEmpty: (store, seen) => {
      if (hasUnsettled(store.deferred, seen)) return false;
      for (const entry of store.entries.values()) {
        if (!entry.updates.isEmpty || !nested.isEmpty(entry.value, seen)) return false;
      }
      return true;
    },
    join: (store, seen, other, otherSeen) => join(nested, store, seen, other, otherSeen),
    reset: (store, clock) => {
      for (const id of store.entries.keys()) resetKey(nested, store, id, clock);
    },
    dotOf,
    apply: (store, seen, op) => {
      if (op.kind === "remove") {
        for (const key of op.keys) {
          const id = codec.keyOf(key);
          resetKey(nested, store, id, op.clock);
          deferRemove(store.deferred, { id, key, clock: op.clock }, seen);
        }
        return;
      }
      const id = codec.keyOf(op.key);
      const dot = dotOf(op);
      const isNew = dot !== null && !seen.has(dot.actor, dot.counter);
      if (isNew) noteDot(store.entries, id, dot.actor, dot.counter);
      const entry = entryOf(nested, store, id, op.key);
      if (op.kind === "update") {
        nested.apply(entry.value, seen, op.op);
        nested.settle(entry.value, seen);
      }
      if (isNew) entry.updates.raiseTo(dot);
      const removed = store.deferred.get(id);
      if (removed !== undefined) resetKey(nested, store, id, removed.clock);
      else dropIfEmpty(nested, store, id, seen);
    },
    deltaOf: (op) => {
      const delta: MapStore<K, T> = { entries: new Map(), deferred: new Map() };
      if (op.kind === "remove") {
        for (const key of op.keys) delta.deferred.set(codec.keyOf(key), { key, clock: op.clock.copy() });
        return delta;
      }
      const id = codec.keyOf(op.key);
      const value = op.kind === "update" ? nested.deltaOf(op.op) : nested.create();
      const dot = dotOf(op);
      delta.entries.set(id, { key: op.key, updates: Clock.of(dot === null ? [] : [dot]), value });
      return delta;
    },
    forEachLive: ({ entries }, visit, among) => {
      for (const { updates, value } of (among ? holdersOf(entries, nested, among) : entries).values()) {
        updates.forEach(visit);
        nested.forEachLive(value, visit, among);
      }
    },
    validateOp: (store, seen, op) => {
      if (op.kind === "remove")
        return op.keys.map((key) => validateValue(codec, key)).find(Boolean) ?? validateRemove(op.clock, seen);
      const unfit = validateValue(codec, op.key);
      if (unfit !== null) return unfit;
      const id = codec.keyOf(op.key);
      const dot = dotOf(op);
      if (dot !== null && seen.has(dot.actor, dot.counter)) {
        const dots = seenButNotLive(Clock.of([dot]), store.entries.get(id)?.updates, seen);
        const found = findConflict(store.entries, nested, id, dots);
        if (found !== null) return found;
      }
      return op.kind === "touch"
        ? null
        : nested.validateOp(store.entries.get(id)?.value ?? nested.create(), seen, op.op);
    },
    validateJoin: (store, seen, other) => {
      for (const [id, theirs] of other.entries) {
        const mine = store.entries.get(id);
        const inside = mine === undefined ? null : nested.validateJoin(mine.value, seen, theirs.value);
        const found =
          inside ?? findConflict(store.entries, nested, id, seenButNotLive(theirs.updates, mine?.updates, seen));
        if (found !== null) return found;
      }
      return null;
    },
    settle: (store, seen) => {
      if (store.deferred.size > 0) settleRemoves(store.deferred, seen);
    },
    write: (writer, store, seen) => write(codec, nested, writer, store, seen),
    read: (reader, seen) => read(codec, nested, reader, seen),
    writeOp: (writer, op) => writeOp(codec, nested, writer, op),
    readOp: (reader) => readOp(codec, nested, reader),
  };
}

function join<K, T, O>(
  nested: DotStore<T, O>,
  store: MapStore<K, T>,
  seen: DotContext,
  other: MapStore<K, T>,
  otherSeen: DotContext,
): void {
  let live = 0;
  let shared = 0;
  for (const [id, theirs] of other.entries) {
    noteMerge(store.entries, id, theirs, seen);
    const mine = entryOf(nested, store, id, theirs.key);
    live += theirs.updates.size;
    mine.updates.joinLive(seen, theirs.updates, otherSeen);
    nested.join(mine.value, seen, theirs.value, otherSeen);
    nested.settle(mine.value, seen);
    // Apply this store's deferred remove to the merged key. Keys that the merge does not touch need no such check,
    // because they gain no updates.
    const removed = store.deferred.size === 0 ? undefined : store.deferred.get(id);
    if (removed !== undefined) {
      mine.updates.resetRemove(removed.clock);
      nested.reset(mine.value, removed.clock);
    }
    if (mine.updates.isEmpty && nested.isEmpty(mine.value, seen)) store.entries.delete(id);
    else shared += 1;
  }
  // The other side may have removed keys that only this store still holds. Scan for them only if there are such keys,
  // the other side has removed some dot, and the two contexts overlap.
  if (store.entries.size > shared && otherSeen.count() !== live && seen.intersects(otherSeen))
    dropUnheld(nested, store, seen, other, otherSeen);
  for (const [id, { key, clock }] of other.deferred) {
    resetKey(nested, store, id, clock);
    deferRemove(store.deferred, { id, key, clock }, seen, otherSeen);
  }
}

/**
 * For each key that `other` lacks, removes the updates that `otherSeen` contains, because the other side has seen and
 * removed them.
 */
function dropUnheld<K, T, O>(
  nested: DotStore<T, O>,
  store: MapStore<K, T>,
  seen: DotContext,
  other: MapStore<K, T>,
  otherSeen: DotContext,
): void {
  const absent = nested.create();
  for (const [id, mine] of entriesHolding(nested, store, otherSeen)) {
    if (other.entries.has(id)) continue;
    mine.updates.retain((actor, counter) => !otherSeen.has(actor, counter));
    nested.join(mine.value, seen, absent, otherSeen);
    if (mine.updates.isEmpty && nested.isEmpty(mine.value, seen)) store.entries.delete(id);
  }
}

/** Returns the entries of `store` that have a live dot in `dots`, at any depth. */
export function entriesHolding<K, T, O>(
  nested: DotStore<T, O>,
  store: MapStore<K, T>,
  dots: DotContext,
): [ValueKey, MapEntry<K, T>][] {
  const holders: [ValueKey, MapEntry<K, T>][] = [];
  let isHeld = false;
  const visit = (actor: Actor, counter: number): void => {
    isHeld ||= dots.has(actor, counter);
  };
  // A value's live dots are never newer than its key's newest updates. So a key can be skipped if those updates are
  // older than every dot in `dots`.
  const isRecent = (actor: Actor, counter: number): boolean => counter >= dots.min(actor);
  holdersOf(store.entries, nested, dots).forEach((entry, id) => {
    if (!entry.updates.some(isRecent)) return;
    isHeld = false;
    entry.updates.forEach(visit);
    if (!isHeld) nested.forEachLive(entry.value, visit, dots);
    if (isHeld) holders.push([id, entry]);
  });
  return holders;
}

/** Returns a key's entry, and creates an empty entry if there is none. */
function entryOf<K, T, O>(nested: DotStore<T, O>, store: MapStore<K, T>, id: ValueKey, key: K): MapEntry<K, T> {
  let entry = store.entries.get(id);
  if (entry === undefined) store.entries.set(id, (entry = { key, updates: new Clock(), value: nested.create() }));
  return entry;
}

function resetKey<K, T, O>(nested: DotStore<T, O>, store: MapStore<K, T>, id: ValueKey, clock: Clock): void {
  const entry = store.entries.get(id);
  if (entry === undefined) return;
  entry.updates.resetRemove(clock);
  nested.reset(entry.value, clock);
  // No context is available here, so pass an empty one. It treats every deferred remove as still needed, so the entry
  // is deleted only if it is certainly empty.
  if (entry.updates.isEmpty && nested.isEmpty(entry.value, new DotContext())) store.entries.delete(id);
}

function dropIfEmpty<K, T, O>(nested: DotStore<T, O>, store: MapStore<K, T>, id: ValueKey, seen: DotContext): void {
  const entry = store.entries.get(id);
  if (entry?.updates.isEmpty === true && nested.isEmpty(entry.value, seen)) store.entries.delete(id);
}

function write<K, T, O>(
  codec: ValueCodec<K>,
  nested: DotStore<T, O>,
  writer: ByteWriter,
  store: MapStore<K, T>,
  seen: DotContext,
): void {
  const kept = sortedValues(store.entries).filter(
    ({ updates, value }) => !updates.isEmpty || !nested.isEmpty(value, seen),
  );
  writer.uint(kept.length);
  for (const entry of kept) {
    codec.write(writer, entry.key);
    entry.updates.write(writer);
    nested.write(writer, entry.value, seen);
  }
  writeRemoves(codec, writer, store.deferred, seen);
}

function read<K, T, O>(
  codec: ValueCodec<K>,
  nested: DotStore<T, O>,
  reader: ByteReader,
  seen: DotContext,
): MapStore<K, T> {
  const entries = new Map<ValueKey, MapEntry<K, T>>();
  const owners = new DotOwners<ValueKey>();
  const count = reader.count("the number of keys", 3);
  let previous: ValueKey | null = null;
  for (let i = 0; i < count; i++) {
    const key = codec.read(reader);
    const id = codec.keyOf(key);
    if (previous !== null && compareKeys(previous, id) >= 0) reader.fail("the keys are not ascending.");
    const updates = readLiveDots(reader, seen);
    const found = owners.conflict(updates, id);
    if (found !== null) reader.fail(found.message);
    owners.add(updates, id);
    const value = nested.read(reader, seen);
    if (updates.isEmpty && nested.isEmpty(value, seen)) reader.fail("a key without updates holds nothing.");
    entries.set(id, { key, updates, value });
    previous = id;
  }
  const deferred = readRemoves(codec, reader, seen);
  rejectCoveredLiveDots(reader, deferred, (id) => entries.get(id)?.updates);
  for (const [id, { updates, value }] of entries) {
    const removed = deferred.get(id)?.clock;
    nested.forEachLive(value, (actor, counter) => {
      if (updates.get(actor) < counter)
        reader.fail(`the live dot ${counter} of "${actor}" belongs to no update of its key.`);
      if (removed?.has(actor, counter) === true)
        reader.fail(`the live dot ${counter} of "${actor}" is under a deferred remove.`);
    });
  }
  return { entries, deferred };
}

const KINDS = ["update", "touch", "remove"] as const;

function writeOp<K, T, O>(codec: ValueCodec<K>, nested: DotStore<T, O>, writer: ByteWriter, op: MapOp<K, O>): void {
  if (op.kind === "remove" && op.erasure !== undefined) {
    writeMarker(writer, op.erasure.counter);
    writer.name(op.erasure.actor);
  }
  writer.byte(KINDS.indexOf(op.kind));
  if (op.kind === "remove") {
    op.clock.write(writer);
    writer.uint(op.keys.length);
    for (const key of op.keys) codec.write(writer, key);
    return;
  }
  codec.write(writer, op.key);
  if (op.kind === "touch") writeDot(writer, op.dot);
  else nested.writeOp(writer, op.op);
}

function readOp<K, T, O>(codec: ValueCodec<K>, nested: DotStore<T, O>, reader: ByteReader): MapOp<K, O> {
  const counter = readMarker(reader, "the counter of an erasure");
  const erasure = counter === 0 ? null : { actor: reader.name("the actor of an erasure"), counter };
  const kind = KINDS[reader.byte("the kind of a map operation")];
  if (kind === undefined) reader.fail("the kind of a map operation is not 0, 1 or 2.");
  if (kind === "remove") {
    const clock = Clock.read(reader);
    const keys: K[] = [];
    const count = reader.count("the number of removed keys", 1);
    for (let i = 0; i < count; i++) keys.push(codec.read(reader));
    return erasure === null ? { kind, clock, keys } : { kind, clock, keys, erasure };
  }
  if (erasure !== null) reader.fail("only a remove can erase a key.");
  const key = codec.read(reader);
  return kind === "touch" ? { kind, key, dot: readDot(reader) } : { kind, key, op: nested.readOp(reader) };
}
