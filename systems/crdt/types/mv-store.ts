/**
 * The multi-value store behind registers, flags and the counter for maps. It keeps each write until a later write
 * supersedes it.
 *
 * A write supersedes the writes that its clock covers, and concurrent writes coexist. Each type reads them in its own
 * way: all values (multi-value register), true if any is true (enable-wins flag), true if all are true (disable-wins
 * flag), or their sum (counter, whose writes supersede nothing).
 *
 * A document's undo makes fallback writes, which count only while no ordinary write is live. An undo therefore never
 * beats a concurrent edit, and the earlier value returns once every concurrent edit has been undone.
 */
import type { Knob } from "../../kit/knob.ts";
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { Clock, type Dot, readDot, truncate, writeDot } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import { type DotStore, defer, readDeferred, settleClock, unsettled } from "../causal/dot-store.ts";
import { readMarker, writeMarker } from "../extensions.ts";
import { copyIn, demandValue, validateValue, type ValueCodec } from "../value-codec.ts";
import { type Violation, violation } from "../violation.ts";
import { isBytes } from "../arguments.ts";

export type MvEntry<T> = {
  readonly dot: Dot;
  readonly value: T;
  /**
   * Present only in a fallback write: a write made by an undo, which counts only while no ordinary write is live. In a
   * counter, the string identifies the addition that the write restores or cancels. In other types it lists the
   * writes that it restores, if any (undo/cell.ts). A fallback write that unsets a register has an undefined `value`.
   */
  readonly fallback?: string;
};
/**
 * The live writes of a register, flag or counter. `deferred` covers superseded writes that have not all arrived.
 * Invariant: `entries` is sorted by actor and counter, and `deferred` covers none of them.
 */
export type MvStore<T> = { entries: MvEntry<T>[]; readonly deferred: Clock };
export type MvOp<T> = {
  /** The id of the write. */
  readonly dot: Dot;
  /** The earlier writes that this one replaces. */
  readonly supersedes: Clock;
  /** The written value, or the amount that is added to a counter. */
  readonly value: T;
  /** Present only if a document's undo made the write. Such a write loses to concurrent ordinary writes. */
  readonly fallback?: string;
};

/**
 * Up to this many entries, a merge simply scans them all, which is cheaper than first testing whether the two contexts
 * intersect.
 */
export const FEW: Knob = { value: 8 };
/**
 * The marker numbers that flag an encoded write as made by an undo: `FALLBACK` if the write has a value, and `UNSET` if
 * it has none.
 */
const FALLBACK = 1;
const UNSET = 2;
const NO_CLOCK: Clock = new Clock();

export function mvStore<T>(
  codec: ValueCodec<T>,
  kind: { readonly name: string; readonly tag: number },
): DotStore<MvStore<T>, MvOp<T>> {
  return {
    codec,
    name: kind.name,
    signature: [kind.tag, codec.tag],
    create: () => ({ entries: [], deferred: new Clock() }),
    isEmpty: (store, seen) => store.entries.length === 0 && unsettled(store.deferred, seen) === null,
    join,
    reset,
    dotOf: (op) => op.dot,
    apply: (store, seen, op) => {
      const entry = entryOf(codec, op);
      reset(store, op.supersedes);
      defer(store.deferred, op.supersedes, seen);
      if (!seen.has(op.dot.actor, op.dot.counter)) insert(store, entry);
    },
    deltaOf: (op) => ({ entries: [entryOf(codec, op)], deferred: op.supersedes.copy() }),
    forEachLive: (store, visit) => {
      for (const { dot } of store.entries) visit(dot.actor, dot.counter);
    },
    validateOp: (store, seen, op) => validateOp(codec, store, seen, op),
    validateJoin: (store, _seen, other) => validateJoin(codec, store, other),
    settle: (store, seen) => settleClock(store.deferred, seen),
    write: (writer, store, seen) => {
      writer.uint(store.entries.length);
      for (const entry of store.entries) writeEntry(codec, writer, entry);
      (unsettled(store.deferred, seen) ?? NO_CLOCK).write(writer);
    },
    read: (reader, seen) => read(codec, reader, seen),
    writeOp: (writer, op) => writeEntry(codec, writer, op, op.supersedes),
    readOp: (reader) => {
      const marker = readMarker(reader, "the marker of a write", UNSET);
      const dot = readDot(reader);
      const supersedes = Clock.read(reader);
      if (supersedes.get(dot.actor) >= dot.counter) reader.fail("a write supersedes itself.");
      if (marker === 0) return { dot, supersedes, value: codec.read(reader) };
      const { value, fallback } = readFallback(codec, reader, marker);
      return { dot, supersedes, value, fallback };
    },
  };
}

/**
 * Returns the writes that determine the value of a register or flag: the ordinary live writes, or if there are none,
 * the fallback writes that undos have made.
 */
export function effectiveEntries<T>({ entries }: MvStore<T>): readonly MvEntry<T>[] {
  if (entries.every(isOrdinary)) return entries;
  return entries.some(isOrdinary) ? entries.filter(isOrdinary) : entries.filter((entry) => !isUnset(entry));
}

function isOrdinary({ fallback }: MvEntry<unknown>): boolean {
  return fallback === undefined;
}

function isUnset(entry: MvEntry<unknown>): boolean {
  return entry.value === undefined && !isOrdinary(entry);
}

function entryOf<T>(codec: ValueCodec<T>, op: MvOp<T>): MvEntry<T> {
  const value = isUnset(op) ? op.value : copyForStore(codec, op.value);
  return op.fallback === undefined ? { dot: op.dot, value } : { dot: op.dot, value, fallback: op.fallback };
}

function haveSameValue<T>(codec: ValueCodec<T>, a: MvEntry<T>, b: MvEntry<T>): boolean {
  return isUnset(a) || isUnset(b) ? a.value === b.value : codec.keyOf(a.value) === codec.keyOf(b.value);
}

/** Encodes a live write, or an operation if `supersedes` is given. */
function writeEntry<T>(codec: ValueCodec<T>, writer: ByteWriter, entry: MvEntry<T>, supersedes?: Clock): void {
  if (!isOrdinary(entry)) writeMarker(writer, isUnset(entry) ? UNSET : FALLBACK);
  writeDot(writer, entry.dot);
  supersedes?.write(writer);
  if (!isOrdinary(entry)) writer.text(entry.fallback!);
  if (!isUnset(entry)) codec.write(writer, entry.value);
}

function readFallback<T>(codec: ValueCodec<T>, reader: ByteReader, marker: number): { value: T; fallback: string } {
  const fallback = reader.text("the identity of a fallback");
  return { fallback, value: marker === UNSET ? (undefined as T) : codec.read(reader) };
}

/** Returns the clock of the store's live writes. A write or remove that carries this clock replaces them all. */
export function clockOf(store: MvStore<unknown>): Clock {
  const clock = new Clock();
  for (const { dot } of store.entries) clock.raiseTo(dot);
  return clock;
}

/**
 * Returns the clock that a write based on a read must supersede: the live writes, and everything else that was seen.
 * The live writes alone are not enough. A replica that has not received them still holds the values that they
 * superseded, and would show those next to the new write.
 */
export function readClockOf(store: MvStore<unknown>, seen: DotContext): Clock {
  const clock = seen.vector();
  clock.merge(clockOf(store));
  return clock;
}

function join<T>(store: MvStore<T>, seen: DotContext, other: MvStore<T>, otherSeen: DotContext): void {
  const theirs = other.entries;
  if (store.deferred.isEmpty && other.deferred.isEmpty && haveSameDots(store.entries, theirs)) return;
  // If the contexts are disjoint, as for a new delta, the other side cannot have removed any entry, so a long list need
  // not be scanned.
  if (store.entries.length <= FEW.value || seen.intersects(otherSeen)) keepLive(store.entries, theirs, otherSeen);
  for (const entry of theirs) if (!seen.has(entry.dot.actor, entry.dot.counter)) insert(store, entry);
  defer(store.deferred, other.deferred, seen, otherSeen);
  reset(store, store.deferred);
  reset(store, other.deferred);
}

/**
 * Removes from `mine` each entry that the other side has seen but no longer holds, because it was superseded or removed
 * there.
 */
function keepLive<T>(mine: MvEntry<T>[], theirs: readonly MvEntry<T>[], otherSeen: DotContext): void {
  let kept = 0;
  for (let i = 0; i < mine.length; i++) {
    const entry = mine[i]!;
    const { dot } = entry;
    if (!otherSeen.has(dot.actor, dot.counter) || findWrite(theirs, dot) !== undefined) mine[kept++] = entry;
  }
  truncate(mine, kept);
}

function haveSameDots(a: readonly MvEntry<unknown>[], b: readonly MvEntry<unknown>[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (a[i] === b[i]) continue; // Entries are immutable, so merged states often share them.
    const mine = a[i]!.dot;
    const theirs = b[i]!.dot;
    if (mine.counter !== theirs.counter || mine.actor !== theirs.actor) return false;
  }
  return true;
}

function reset<T>({ entries }: MvStore<T>, clock: Clock): void {
  if (clock.isEmpty || entries.length === 0) return;
  let kept = 0;
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]!;
    if (!clock.has(entry.dot.actor, entry.dot.counter)) entries[kept++] = entry;
  }
  truncate(entries, kept);
}

function insert<T>(store: MvStore<T>, entry: MvEntry<T>): void {
  if (store.deferred.has(entry.dot.actor, entry.dot.counter)) return;
  const at = slotOf(store.entries, entry.dot);
  // Most stores have only one entry. Assign a one-element array, because with `push` V8 would reserve 17 elements.
  if (store.entries.length === 0) store.entries = [entry];
  else if (at === store.entries.length) store.entries.push(entry);
  else store.entries.splice(at, 0, entry);
}

function validateOp<T>(codec: ValueCodec<T>, store: MvStore<T>, seen: DotContext, op: MvOp<T>): Violation | null {
  const unfit = isUnset(op) ? null : validateValue(codec, op.value);
  if (unfit !== null) return unfit;
  if (op.supersedes.get(op.dot.actor) >= op.dot.counter) {
    return violation("inconsistent", `the write ${op.dot.counter} of "${op.dot.actor}" supersedes itself.`);
  }
  const known = findWrite(store.entries, op.dot);
  if (known !== undefined && !haveSameValue(codec, known, op)) return doubleSpent(op.dot);
  for (const dot of op.supersedes.entries) {
    if (!seen.has(dot.actor, dot.counter)) {
      return violation("missing-dots", `the write supersedes ${dot.counter} of "${dot.actor}", which has not arrived.`);
    }
  }
  return null;
}

function validateJoin<T>(codec: ValueCodec<T>, store: MvStore<T>, other: MvStore<T>): Violation | null {
  for (const entry of other.entries) {
    const known = findWrite(store.entries, entry.dot);
    if (known !== undefined && !haveSameValue(codec, known, entry)) return doubleSpent(entry.dot);
  }
  return null;
}

function doubleSpent(dot: Dot): Violation {
  return violation("double-spent-dot", `dot ${dot.counter} of "${dot.actor}" names two different writes.`);
}

function read<T>(codec: ValueCodec<T>, reader: ByteReader, seen: DotContext): MvStore<T> {
  const entries: MvEntry<T>[] = [];
  const count = reader.count("the number of values", 3);
  for (let i = 0; i < count; i++) {
    const marker = readMarker(reader, "the marker of a write", UNSET);
    const dot = readDot(reader);
    if (!seen.has(dot.actor, dot.counter))
      reader.fail(`the live dot ${dot.counter} of "${dot.actor}" is not in the context.`);
    if (i > 0 && compareDots(entries[i - 1]!.dot, dot) >= 0)
      reader.fail("the values are not in the order of their dots.");
    entries.push(marker === 0 ? { dot, value: codec.read(reader) } : { dot, ...readFallback(codec, reader, marker) });
  }
  const deferred = readDeferred(reader, seen);
  for (const { dot } of entries) {
    if (deferred.has(dot.actor, dot.counter)) reader.fail("a live value is under a deferred remove.");
  }
  return { entries: entries.slice(), deferred };
}

/** Returns the live write with this dot, by binary search. */
export function findWrite<T>(entries: readonly MvEntry<T>[], dot: Dot): MvEntry<T> | undefined {
  const entry = entries[slotOf(entries, dot)];
  return entry !== undefined && compareDots(entry.dot, dot) === 0 ? entry : undefined;
}

/** Returns the index of the entry with this dot, or the index at which it would be inserted. */
function slotOf(entries: readonly MvEntry<unknown>[], dot: Dot): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareDots(entries[middle]!.dot, dot) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

function compareDots(a: Dot, b: Dot): number {
  return compareText(a.actor, b.actor) || a.counter - b.counter;
}

/**
 * Validates a value, and returns it in a form that a store may keep. Objects are copied here, because `putOver` has no
 * codec to do that. Byte arrays are not, because `putOver` copies them.
 */
export function copyForStore<T>(codec: ValueCodec<T>, value: T): T {
  return isBytes(value) ? demandValue(codec, value) : copyIn(codec, value);
}
