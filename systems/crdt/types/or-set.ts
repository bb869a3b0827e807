/**
 * The observed-remove set without tombstones: an add wins over a remove that has not seen it.
 *
 * A member is present while one of its adds is live. A remove carries a clock of the adds that it has seen. It leaves
 * no tombstone, because the causal context distinguishes "seen and removed" from "never seen". See Bieniusa et al.
 * 2012, "An optimized conflict-free replicated set". The deferred removes follow rust-crdt's Orswot.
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
import { type DotContext, nextDot } from "../causal/dot-context.ts";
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
import { noteMember } from "./member-order.ts";
import { sortedValues } from "./sorted-keys.ts";
import { compareKeys, copyIn, copyOut, validateValue, type ValueCodec, type ValueKey } from "../value-codec.ts";
import { codecName } from "../arguments.ts";

/** A member of the set. Invariant: `adds` holds each actor's newest live add of it, and is never empty. */
type OrSetEntry<T> = { readonly value: T; readonly adds: Clock };
export type OrSetStore<T> = { readonly entries: Map<ValueKey, OrSetEntry<T>>; readonly deferred: DeferredRemoves<T> };
export type OrSet<T> = Causal<OrSetStore<T>>;

export type OrSetOp<T> =
  | { readonly kind: "add"; readonly dot: Dot; readonly value: T }
  | { readonly kind: "remove"; readonly clock: Clock; readonly values: readonly T[] };

export type OrSetType<T> = CrdtType<OrSet<T>, OrSetOp<T>> & {
  /** The set's dot store. Pass it to `crdtMap` to get a map of such sets. */
  readonly store: DotStore<OrSetStore<T>, OrSetOp<T>>;
  /** Prepares an add. Throws CrdtError "out-of-range" for an invalid actor, or a value that the codec cannot encode. */
  add(seen: DotContext, actor: Actor, value: T): OrSetOp<T>;
  /** Prepares a remove of the adds that this replica has seen. Returns null if the value is absent. */
  remove(store: OrSetStore<T>, value: T): OrSetOp<T> | null;
  /**
   * Prepares a remove of only those adds of the value that the read `context` saw. Throws CrdtError "foreign-context"
   * if the context was read from another member.
   */
  removeAfter(context: ReadContext<unknown>, value: T): OrSetOp<T>;
  /** Whether the value is a member. */
  has(store: OrSetStore<T>, value: T): boolean;
  /** Returns the members, sorted by their codec keys. */
  values(store: OrSetStore<T>): T[];
  /** Returns whether the value is a member, with the context that `removeAfter` needs to remove it. */
  readMember(state: OrSet<T>, value: T): ReadContext<boolean>;
  /**
   * Returns all members, with a context for `removeAfter`. The context covers each actor's updates up to the first gap.
   */
  read(state: OrSet<T>): ReadContext<readonly T[]>;
};

/**
 * An observed-remove set: an add wins over a concurrent remove.
 *
 * @example
 * ```ts
 * import { applyValidated, copyState, mergeValidated, orSet, textCodec } from "seedbed/crdt";
 *
 * const tags = orSet(textCodec);
 * const alice = tags.create();
 * applyValidated(tags, alice, tags.add(alice.seen, "alice", "urgent"));
 * const bob = copyState(tags, alice);
 *
 * // Alice removes the tag while Bob adds it again.
 * applyValidated(tags, alice, tags.remove(alice.store, "urgent"));
 * applyValidated(tags, bob, tags.add(bob.seen, "bob", "urgent"));
 * mergeValidated(tags, alice, bob);
 * console.log(tags.values(alice.store)); // [ 'urgent' ]
 * ```
 */
export function orSet<T>(codec: ValueCodec<T>): OrSetType<T> {
  const store = orSetStore(codec);
  const values = (set: OrSetStore<T>): T[] => sortedValues(set.entries).map((entry) => copyOut(codec, entry.value));
  return {
    ...causal(store),
    store,
    add: (seen, actor, value) => ({ kind: "add", dot: nextDot(seen, actor), value: copyIn(codec, value) }),
    remove: (set, value) => {
      const entry = set.entries.get(codec.keyOf(value));
      return entry === undefined ? null : { kind: "remove", clock: entry.adds.copy(), values: [copyIn(codec, value)] };
    },
    removeAfter: (context, value) => ({
      kind: "remove",
      clock: deriveRemove(context, codec.keyOf(value)),
      values: [copyIn(codec, value)],
    }),
    has: (set, value) => set.entries.has(codec.keyOf(value)),
    values,
    readMember: (state, value) => {
      const id = codec.keyOf(value);
      const entry = state.store.entries.get(id);
      const removes = entry === undefined ? new Clock() : entry.adds.copy();
      return { value: entry !== undefined, removes, seen: state.seen.vector(), subject: id };
    },
    read: (state) => {
      const seen = state.seen.vector();
      return { value: values(state.store), removes: seen, seen, subject: WHOLE };
    },
  };
}

function orSetStore<T>(codec: ValueCodec<T>): DotStore<OrSetStore<T>, OrSetOp<T>> {
  return {
    codec,
    name: `or-set(${codecName(codec)})`,
    signature: [TYPE_TAG.orSet, codec.tag],
    create: () => ({ entries: new Map(), deferred: new Map() }),
    isEmpty: (store, seen) => store.entries.size === 0 && !hasUnsettled(store.deferred, seen),
    join,
    reset: (store, clock) => {
      for (const id of store.entries.keys()) strip(store, id, clock);
    },
    dotOf: (op) => (op.kind === "add" ? op.dot : null),
    apply: (store, seen, op) => apply(codec, store, seen, op),
    deltaOf: (op) => {
      const delta: OrSetStore<T> = { entries: new Map(), deferred: new Map() };
      if (op.kind === "add") delta.entries.set(codec.keyOf(op.value), { value: op.value, adds: Clock.of([op.dot]) });
      else for (const key of op.values) delta.deferred.set(codec.keyOf(key), { key, clock: op.clock.copy() });
      return delta;
    },
    forEachLive: ({ entries }, visit, among) => {
      for (const { adds } of (among ? holdersOf(entries, undefined, among) : entries).values()) adds.forEach(visit);
    },
    validateOp: (store, seen, op) => {
      if (op.kind === "remove")
        return op.values.map((value) => validateValue(codec, value)).find(Boolean) ?? validateRemove(op.clock, seen);
      const unfit = validateValue(codec, op.value);
      if (unfit !== null) return unfit;
      if (!seen.has(op.dot.actor, op.dot.counter)) return null;
      const id = codec.keyOf(op.value);
      const dots = seenButNotLive(Clock.of([op.dot]), store.entries.get(id)?.adds, seen);
      return findConflict(store.entries, undefined, id, dots);
    },
    validateJoin: (store, seen, other) => {
      for (const [id, { adds }] of other.entries) {
        const found = findConflict(
          store.entries,
          undefined,
          id,
          seenButNotLive(adds, store.entries.get(id)?.adds, seen),
        );
        if (found !== null) return found;
      }
      return null;
    },
    settle: (store, seen) => {
      if (store.deferred.size > 0) settleRemoves(store.deferred, seen);
    },
    write: (writer, store, seen) => {
      writer.uint(store.entries.size);
      for (const entry of sortedValues(store.entries)) {
        codec.write(writer, entry.value);
        entry.adds.write(writer);
      }
      writeRemoves(codec, writer, store.deferred, seen);
    },
    read: (reader, seen) => read(codec, reader, seen),
    writeOp: (writer, op) => writeOp(codec, writer, op),
    readOp: (reader) => readOp(codec, reader),
  };
}

function apply<T>(codec: ValueCodec<T>, store: OrSetStore<T>, seen: DotContext, op: OrSetOp<T>): void {
  if (op.kind === "remove") {
    for (const value of op.values) {
      const id = codec.keyOf(value);
      strip(store, id, op.clock);
      deferRemove(store.deferred, { id, key: value, clock: op.clock }, seen);
    }
    return;
  }
  if (seen.has(op.dot.actor, op.dot.counter)) return;
  const id = codec.keyOf(op.value);
  if (store.deferred.get(id)?.clock.has(op.dot.actor, op.dot.counter) === true) return;
  noteDot(store.entries, id, op.dot.actor, op.dot.counter);
  const entry = store.entries.get(id);
  if (entry === undefined) store.entries.set(id, { value: op.value, adds: Clock.of([op.dot]) });
  else entry.adds.raiseTo(op.dot);
  noteMember(store.entries, id);
}

function join<T>(store: OrSetStore<T>, seen: DotContext, other: OrSetStore<T>, otherSeen: DotContext): void {
  let live = 0;
  let shared = 0;
  for (const [id, theirs] of other.entries) {
    noteMerge(store.entries, id, theirs, seen);
    let mine = store.entries.get(id);
    if (mine === undefined) store.entries.set(id, (mine = { value: theirs.value, adds: new Clock() }));
    live += theirs.adds.size;
    mine.adds.joinLive(seen, theirs.adds, otherSeen);
    // Apply this set's deferred remove to the merged member. Members that the merge does not touch need no such check,
    // because they gain no adds.
    const removed = store.deferred.size === 0 ? undefined : store.deferred.get(id);
    if (removed !== undefined) mine.adds.resetRemove(removed.clock);
    if (mine.adds.isEmpty) store.entries.delete(id);
    else shared += 1;
    noteMember(store.entries, id);
  }
  // The other side may have removed members that only this set still holds. Scan for them only if there are such
  // members, the other side has removed some dot, and the two contexts overlap.
  if (store.entries.size > shared && otherSeen.count() !== live && seen.intersects(otherSeen)) {
    for (const [id, mine] of holdersOf(store.entries, undefined, otherSeen)) {
      if (other.entries.has(id)) continue;
      mine.adds.retain((actor, counter) => !otherSeen.has(actor, counter));
      if (mine.adds.isEmpty) drop(store, id);
    }
  }
  for (const [id, { key, clock }] of other.deferred) {
    strip(store, id, clock);
    deferRemove(store.deferred, { id, key, clock }, seen, otherSeen);
  }
}

function strip<T>(store: OrSetStore<T>, id: ValueKey, clock: Clock): void {
  const entry = store.entries.get(id);
  if (entry === undefined) return;
  entry.adds.resetRemove(clock);
  if (entry.adds.isEmpty) drop(store, id);
}

function drop<T>(store: OrSetStore<T>, id: ValueKey): void {
  store.entries.delete(id);
  noteMember(store.entries, id);
}

function read<T>(codec: ValueCodec<T>, reader: ByteReader, seen: DotContext): OrSetStore<T> {
  const entries = new Map<ValueKey, OrSetEntry<T>>();
  const owners = new DotOwners<ValueKey>();
  const count = reader.count("the number of members", 2);
  let previous: ValueKey | null = null;
  for (let i = 0; i < count; i++) {
    const value = codec.read(reader);
    const id = codec.keyOf(value);
    if (previous !== null && compareKeys(previous, id) >= 0) reader.fail("the members are not ascending.");
    const adds = readLiveDots(reader, seen);
    if (adds.isEmpty) reader.fail("a member has no live add.");
    const found = owners.conflict(adds, id);
    if (found !== null) reader.fail(found.message);
    owners.add(adds, id);
    entries.set(id, { value, adds });
    previous = id;
  }
  const deferred = readRemoves(codec, reader, seen);
  rejectCoveredLiveDots(reader, deferred, (id) => entries.get(id)?.adds);
  return { entries, deferred };
}

function writeOp<T>(codec: ValueCodec<T>, writer: ByteWriter, op: OrSetOp<T>): void {
  writer.byte(op.kind === "add" ? 0 : 1);
  if (op.kind === "add") {
    writeDot(writer, op.dot);
    codec.write(writer, op.value);
    return;
  }
  op.clock.write(writer);
  writer.uint(op.values.length);
  for (const value of op.values) codec.write(writer, value);
}

function readOp<T>(codec: ValueCodec<T>, reader: ByteReader): OrSetOp<T> {
  const kind = reader.byte("the kind of a set operation");
  if (kind > 1) reader.fail(`the kind is ${kind}, expected 0 or 1.`);
  if (kind === 0) return { kind: "add", dot: readDot(reader), value: codec.read(reader) };
  const clock = Clock.read(reader);
  const values: T[] = [];
  const count = reader.count("the number of removed members", 1);
  for (let i = 0; i < count; i++) values.push(codec.read(reader));
  return { kind: "remove", clock, values };
}
