/** Reverts an undo step by making ordinary operations, so that any peer can receive the undo like any other edit. */
import { DotContext } from "../causal/dot-context.ts";
import type { Internals } from "../document/internals.ts";
import type { Place } from "../document/place.ts";
import type { AnyMap, Content, CounterShape, ListShape, MapShape } from "../document/shape.ts";
import { plainOf } from "../document/shape.ts";
import type { OriginList } from "../lists/origin-list.ts";
import { type DotRange, rangesOf } from "../lists/origin-run.ts";
import { gCounter } from "../types/counters.ts";
import type { MvOp, MvStore } from "../types/mv-store.ts";
import { CANCELS } from "../types/registers.ts";
import { type Cell, cellOf, type Fallback, fallbackOf, isKept, KEPT, nameOf, ownClockOf } from "./cell.ts";
import { type Direction, type Inserted, isBlocked, showsItem, type Task } from "./plan.ts";
import { type Renaming, SHARED } from "./renamed-dots.ts";
import type { CellEntry, CounterEntry, Entry, KeyEntry, ListEntry, Step } from "./step.ts";
import { inPlaceOfHolders, isCreatedBy, isEmptyItem, liveParts, netAdditions, ownAdditions, partOf } from "./step.ts";

/**
 * The result of reverting one entry of an undo step. True means that the undo counts as having an effect: the value
 * changed, or another user has made the same edit, so that at most this user's own write was left to withdraw. An
 * `Obstacle` says why the entry's type cannot be reverted.
 */
type Outcome = boolean | Obstacle;
type Obstacle = { readonly obstacle: string };
/**
 * The context for reverting one entry of an undo step: its `place` in the document's draft, its key `part` in the step,
 * and the collections for the result.
 */
type Site = {
  readonly step: Step;
  readonly place: Place;
  readonly part: string;
  /** The entry's cell, if the plan has one that is still current. */
  readonly cell: Cell | null;
  readonly inserted: Inserted | null;
  readonly renamings: Renaming[];
  readonly rest: Map<string, Entry>;
  /**
   * True if the reverting writes are fallback writes, which lose to concurrent ordinary writes. That holds for an undo.
   * A redo repeats an edit, so its writes are ordinary.
   */
  readonly isFallback: boolean;
};

type Result = {
  /** False if the undo history should go on to the next step. */
  readonly isEffective: boolean;
  readonly renamings: readonly Renaming[];
  /** The entries that were not reverted. They can be once another user has restored their edits. */
  readonly rest: ReadonlyMap<string, Entry>;
};

/**
 * Emits the operations that revert an undo step. Call this inside an update, because it throws TypeError for an
 * irreversible edit only after changing the other parts. A step is taken back as a whole, so if it has a visible effect,
 * its edits in deleted keys and items are reverted too. Otherwise those edits stay, and return with their key or item.
 */
export function revert(
  step: Step,
  plan: readonly Task[],
  direction: Direction,
  document: Pick<Internals, "isChangedByOthers">,
): Result {
  const renamings: Renaming[] = [];
  const rest = new Map<string, Entry>();
  const obstacles: (Obstacle & { readonly place: Place })[] = [];
  const isFallback = direction === "undo";
  const reverted: Task[] = [];
  let isEffective = false;
  const run = (task: Task): void => {
    const { entry, place, part, inserted } = task;
    // What the plan has looked up is still current for the first entry.
    const isFirst = reverted.length === 0;
    const cell = isFirst ? task.cell : null;
    const outcome = revertEntry(entry, { step, place, part, cell, inserted, renamings, rest, isFallback });
    if (typeof outcome !== "boolean") obstacles.push({ place, ...outcome });
    else if (outcome && !isEffective) isEffective = isFirst ? task.isShown : place.isShown();
    reverted.push(task);
  };
  const hasBlocked = plan.some(isBlocked);
  for (const task of plan) if (!hasBlocked || task.status === "ready") run(task);
  const runsAll = isEffective;
  for (let i = 0; hasBlocked && i < plan.length; i++) {
    const task = plan[i]!;
    if (task.status === "gone" || (task.status !== "ready" && !runsAll)) rest.set(task.part, task.entry);
    else if (task.status !== "ready") run(task);
  }
  // A map key that the step has created must still be removed with the rest of its value.
  if (rest.size > 0)
    for (const { part, entry } of plan) if (entry.aspect === "key" && !entry.wasPresent) rest.set(part, entry);
  if (isFallback) {
    if (reverted.some(({ entry }) => entry.aspect === "presence")) keepOthersWork(reverted, document);
    for (const { place } of reverted) if (hideEmptied(step, place)) isEffective = true;
  }
  // Ignore irreversible edits inside an item that this step created, because it has no earlier value. The item is
  // normally hidden now, but a peer may have kept it visible.
  const blocked = obstacles.find(({ place }) => place.isShown() && !isCreatedBy(step, place));
  if (blocked === undefined) return { isEffective, renamings, rest };
  throw new TypeError(
    `The edit of ${JSON.stringify(blocked.place.names())} cannot be undone, because ${blocked.obstacle}. ` +
      "The document is unchanged, and the history has dropped this step. Give such edits an origin that it ignores.",
  );
}

/**
 * Makes a key or item visible again if undoing its creation has hidden other users' edits in it. Normally those users
 * keep it visible by a write to its presence flag (claims.ts). But a user's own undo may have withdrawn that write,
 * and the stored edits of release 0.11.0 have none.
 */
function keepOthersWork(reverted: readonly Task[], document: Pick<Internals, "isChangedByOthers">): void {
  // Go through the entries backwards, to handle nested items before the item that contains them.
  for (const { entry, place } of reverted.toReversed()) {
    if (entry.aspect !== "presence" || !entry.isNew) continue;
    const { aspect, key } = entry;
    const cell = cellOf({ aspect, place, key });
    const isUndone = cell.value === false && cell.fallbacks.some((name) => name.endsWith(`@${place.actor}`));
    if (!isUndone || isEmptyItem(place, key)) continue;
    if (document.isChangedByOthers([...place.names(), place.nameOf(key)])) cell.replaceOwn!(true, KEPT, cell.fallbacks);
  }
}

/**
 * Hides the keys and items around `place` that were kept visible only for the edits in them, and are empty now, unless
 * the step has found them so. Returns true if that changes the document's value.
 */
function hideEmptied(step: Step, { parent, key }: Place): boolean {
  if (parent === null) return false;
  const { kind } = parent.shape;
  const target = { aspect: "presence", place: parent, key } as const;
  const isEmpty = (kind === "table" || kind === "movable") && isKept(parent, key) && isEmptyItem(parent, key);
  const isEmptied = isEmpty && !step.wasEmpty?.get(partOf(target));
  const isChanged = isEmptied && cellOf(target).write(false, "") && parent.isShown();
  return hideEmptied(step, parent) || isChanged;
}

function revertEntry(entry: Entry, site: Site): Outcome {
  if (entry.aspect === "list") return revertList(entry, site);
  if (entry.aspect === "counter") return revertCounter(entry, site);
  return entry.aspect === "key" ? revertKey(entry, site) : revertCell(entry, site);
}

function revertList(entry: ListEntry, { place, part, inserted, rest }: Site): Outcome {
  const { type } = place.shape as ListShape;
  if (inserted === null) return { obstacle: `the type ${type.name} keeps no place for deleted elements` };
  const { deleted } = entry;
  const { visible, gone } = inserted;
  if (!visible.isEmpty) place.emit({ kind: "delete", ranges: rangesOf(visible) }, true);
  for (let i = 0; i < deleted.length; i++) reinsert(deleted[i]!, place);
  if (!gone.isEmpty) rest.set(part, { ...entry, inserted: gone, retracted: new DotContext(), deleted: [] });
  return !visible.isEmpty || deleted.length > 0;
}

/**
 * Inserts copies of deleted elements. A peer may have inserted between them, so each contiguous span is reinserted
 * directly after its own tombstones.
 */
function reinsert(piece: ListEntry["deleted"][number], place: Place): void {
  const spans = place.get<OriginList<Content>>().spansOf(rangeOf(piece), false);
  for (let i = 0; i < spans.length; i++) {
    const range = rangeOf(spans[i]!);
    const start = range.counter - piece.counter;
    const last = { actor: range.actor, counter: range.counter + range.length - 1 };
    // Look the state up again, because applying an operation can replace it by a copy.
    const list = place.get<OriginList<Content>>();
    const op = list.prepareInsertAfter(place.actor, last, piece.content.slice(start, start + range.length));
    place.emit(Object.assign(op, { isCopy: true }), true);
  }
}

/** Copies a span without its extra properties, because V8 has optimized the list code for exactly this object shape. */
function rangeOf({ actor, counter, length }: DotRange): DotRange {
  return { actor, counter, length };
}

function revertCell(entry: CellEntry, site: Site): Outcome {
  const { place, part, renamings, isFallback } = site;
  const target = { aspect: entry.aspect, place, key: entry.key };
  const cell = site.cell ?? cellOf(target);
  if (entry.earlier !== undefined) site.rest.set(part, entry.earlier);
  // Treat fallback writes (writes made by undos) with the same value as one write, because their users have restored
  // the same earlier write. A redo that writes a value wins over fallback writes anyway, so it leaves those of other
  // users in place, and these users can redo too.
  const sharesWrite = (isFallback || entry.value === undefined) && cell.fallbacks.some((name) => entry.own.has(name));
  const copies = cell.copiesOf(entry.own);
  const adopted = sharesWrite ? [...copies, ...cell.fallbacks] : copies;
  const own = adopted.length === 0 ? entry.own : new Set([...entry.own, ...adopted]);
  let others = cell.writes.filter((name) => !own.has(name));
  if (others.length === 0 && entry.holders !== undefined) return revertCell(inPlaceOfHolders(entry), site);
  // A redo shows its key or item next to what others have written meanwhile, like a concurrent creation. Any other
  // entry without a write of its own is a claim that was superseded, or an edit that a peer has made too.
  if (others.length === cell.writes.length && (isFallback || !showsItem(entry)))
    return !cell.isEqual(entry.written, entry.value);
  // If the undo only removed this user's write, the redo adds that write again as a concurrent value, and does not
  // supersede the other users' writes.
  if (entry.aspect === "register" && own.has("") && entry.value !== undefined && !sharesWrite)
    others = cell.writes.filter((name) => name !== "" && (!own.has(name) || !name.endsWith(`@${place.actor}`)));
  // A creation or claim must stay an ordinary write, to win over another user's undo of the creation.
  const isHeld = entry.wasHeld && entry.value === true && others.length > 0;
  const fallback = isFallback && !isHeld ? fallbackOf(entry.originals) : undefined;
  // A write that has repeated the earlier value is replaced too, so that the earlier write can still be undone.
  const hasRepeated =
    Boolean(fallback) && cell.isEqual(cell.value, entry.value) && !(showsItem(entry) && isKept(place, entry.key));
  const outcome =
    others.length === 0 && !hasRepeated
      ? cell.write(entry.value, fallback)
      : withdraw({ ...entry, own }, cell, fallback, copies);
  const after = cellOf(target);
  const to = others.length === 0 ? after.writes : after.writes.filter((name) => !others.includes(name));
  renamings.push({ part, from: entry.replaced, to });
  // Withdrawing a write that changed nothing can have an effect too: a concurrent write may now win, or an item whose
  // creator has undone its creation may have lost its last claim.
  return outcome || (entry.aspect !== "slot" && !cell.isEqual(after.value, cell.value));
}

/** Takes back this user's write of a cell, and its `copies`, and keeps the concurrent writes of others. */
function withdraw(entry: CellEntry, cell: Cell, fallback: Fallback, copies: readonly string[]): boolean {
  if (!cell.replaceOwn!(entry.value, fallback, copies)) return cell.write(cell.valueWithout(entry.own), fallback);
  return !cell.isEqual(entry.written, entry.value);
}

function revertCounter(entry: CounterEntry, site: Site): Outcome {
  const { step, place, part, renamings, isFallback } = site;
  const { name, add } = place.shape as CounterShape;
  if (name === gCounter.name) return { obstacle: `the type ${name} cannot be lowered` };
  const parts = liveParts(entry, place);
  const amount = parts.reduce((rest, each) => rest - each.amount, entry.amount);
  const { removed } = entry;
  if (parts.length < entry.parts.length) {
    const live = new Set(parts.map(({ own }) => own));
    site.rest.set(part, { ...entry, amount: 0, removed: [], parts: entry.parts.filter(({ own }) => !live.has(own)) });
  }
  const wasPresent = (step.get(partOf({ aspect: "key", place })) as KeyEntry | undefined)?.wasPresent;
  // Restored additions need a new dot even if they sum to 0, so that earlier undo steps can still refer to them.
  if (amount === 0 && (removed.length === 0 || !wasPresent)) return false;
  const before = isPresent(place);
  // Other users' undos may restore or cancel some of the same additions, so give each addition an id by which the
  // counter deduplicates it.
  const shared = netAdditions(isFallback ? removed : []);
  let rest = [...shared.values()].reduce((left, value) => left - value, amount);
  const restored = parts.filter(({ fallback }) => fallback !== undefined);
  const live = new Set(restored.length > 0 ? place.get<MvStore<number>>().entries.map(({ fallback }) => fallback) : []);
  for (const each of restored.filter(({ fallback }) => live.has(fallback))) {
    shared.set(CANCELS + each.fallback, -each.amount);
    rest += each.amount;
  }
  for (const [fallback, value] of shared) place.emit({ ...(add(place, value) as MvOp<number>), fallback });
  if (rest !== 0 || shared.size === 0) place.emit(add(place, rest));
  if (removed.length > 0) {
    const latest = nameOf(ownAdditions(place).at(-1)!.dot);
    renamings.push({ part, from: removed.map(({ dot }) => nameOf(dot)), to: [latest] });
  } else if (!entry.hadShare && shared.size === 0) withdrawAdditions(place);
  return amount !== 0 || !before;
}

/**
 * Removes this user's additions from a counter in a map if they sum to zero, so that they no longer keep the counter's
 * key present.
 */
function withdrawAdditions(place: Place): void {
  if (ownAdditions(place).length === 0) return;
  const { read } = place.shape as CounterShape;
  const store = place.get<MvStore<number>>();
  const entries = store.entries.filter(({ dot }) => dot.actor !== place.actor);
  if (read({ entries }) === read(store)) place.removeFromMap(ownClockOf(place));
}

function revertKey({ wasPresent, isShared, removesShared }: KeyEntry, { place, part, renamings }: Site): Outcome {
  const map = place.parent!;
  const { type } = map.shape as MapShape;
  const isThere = isPresent(place);
  if (wasPresent) {
    // A set or map that only other users' updates keep present would disappear when those users undo them.
    const updates = map.get<AnyMap>().entries.get(map.nameOf(place.key))?.updates;
    if (!isThere || (place.shape.kind !== "counter" && updates!.get(map.actor) === 0))
      map.emit(type.touch(map.seen(), map.actor, place.key));
    if (removesShared) renamings.push({ part, from: [SHARED], to: [] });
    return !isThere;
  }
  if (!isThere) return false;
  const value = plainOf(place.shape, place.get());
  const isEmpty = typeof value === "number" ? value === 0 : Object.keys(value as object).length === 0;
  if (isEmpty && !isShared) place.removeFromMap();
  else {
    // If only other users' writes remain in the key, remove this user's updates of it, so that the key disappears once
    // those users have undone their edits too.
    let hasOwnWrites = false;
    type.store.nested!.forEachLive(place.get(), (actor) => (hasOwnWrites ||= actor === place.actor));
    if (!hasOwnWrites) place.removeFromMap(ownClockOf(place));
  }
  return !isPresent(place);
}

/** Returns false if the place is an absent key of a map, and true for every other place. */
function isPresent({ parent, key }: Place): boolean {
  return parent!.shape.kind !== "map" || parent!.shape.type.get(parent!.get(), key) !== undefined;
}
