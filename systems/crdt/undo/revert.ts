/** Reverts an undo step by making ordinary operations, so that any peer can receive the undo like any other edit. */
import { Clock } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { Internals } from "../document/internals.ts";
import { visibleSpans } from "../document/list-patches.ts";
import type { Place } from "../document/place.ts";
import type { Content, CounterShape, ListShape, MapShape } from "../document/shape.ts";
import { plainOf } from "../document/shape.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { DotRange } from "../lists/origin-run.ts";
import { gCounter } from "../types/counters.ts";
import type { MvEntry, MvOp, MvStore } from "../types/mv-store.ts";
import { CANCELS, counter } from "../types/registers.ts";
import { type Cell, cellOf, nameOf, ownClockOf } from "./cell.ts";
import { type Renaming, rangesOf } from "./renamed-dots.ts";
import type { CellEntry, CounterEntry, Entry, KeyEntry, ListEntry, Step } from "./step.ts";
import { isCreatedBy, isEmptyItem, liveParts, ownAdditions, partOf } from "./step.ts";

/**
 * The result of reverting one entry of an undo step. True means that the undo counts as having an effect: the value
 * changed, or another user has made the same edit, so that at most this user's own write was left to withdraw. An
 * `Obstacle` says why the entry's type cannot be reverted.
 */
type Outcome = boolean | Obstacle;
type Obstacle = { readonly obstacle: string };
/**
 * The context for reverting one entry of an undo step: its `place` in the document's draft, its key `part` in the step,
 * and the list that collects renamed dots.
 */
type Site = {
  readonly step: Step;
  readonly place: Place;
  readonly part: string;
  readonly renamings: Renaming[];
  /**
   * True if the reverting writes are fallback writes, which lose to concurrent ordinary writes. That holds for an undo.
   * A redo repeats an edit, so its writes are ordinary.
   */
  readonly isFallback: boolean;
};

/**
 * Emits the operations that revert an undo step. If `isEffective` in the result is false, the undo history should go on
 * to the next step. Call this inside an update, because it throws TypeError for an irreversible edit only after
 * changing the other parts. Values in deleted keys and items are reverted too, or restoring them later would bring the
 * step's edits back.
 */
export function revert(
  step: Step,
  root: Place,
  direction: "undo" | "redo",
  document: Pick<Internals, "isChangedByOthers">,
): { readonly isEffective: boolean; readonly renamings: Renaming[] } {
  const renamings: Renaming[] = [];
  const obstacles: (Obstacle & { readonly place: Place })[] = [];
  const isFallback = direction === "undo";
  let isEffective = false;
  let hasNewItems = false;
  const parts = partsInOrder(step);
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i]!;
    const entry = step.get(part)!;
    const place = entry.place.within(root);
    const isErased = partOf({ aspect: entry.aspect, place, key: (entry as CellEntry).key }) !== part;
    if (isErased) continue;
    hasNewItems ||= entry.aspect === "presence" && entry.isNew;
    const outcome = revertEntry(entry, { step, place, part, renamings, isFallback });
    if (typeof outcome !== "boolean") obstacles.push({ place, ...outcome });
    else if (outcome && place.isShown()) isEffective = true;
  }
  if (isFallback && hasNewItems) keepOthersWork(step, root, document);
  // Ignore irreversible edits inside an item that this step created, because it has no earlier value. The item is
  // normally hidden now, but a peer may have kept it visible.
  const blocked = obstacles.find(({ place }) => place.isShown() && !isCreatedBy(step, place));
  if (blocked === undefined) return { isEffective, renamings };
  throw new TypeError(
    `The edit of ${JSON.stringify(blocked.place.names())} cannot be undone, because ${blocked.obstacle}. ` +
      "The document is unchanged, and the history has dropped this step. Give such edits an origin that it ignores.",
  );
}

/**
 * Returns the keys of an undo step's entries in the order in which they are reverted. The creation of a map key is
 * reverted last, and inner keys before outer ones, because a key is removed only if its value has become empty.
 */
function partsInOrder(step: Step): string[] {
  const depthOf = ({ aspect, place }: Entry): number => (aspect === "key" ? place.names().length : Infinity);
  return [...step.keys()].sort((a, b) => Math.sign(depthOf(step.get(b)!) - depthOf(step.get(a)!)) || 0);
}

/**
 * Makes a key or item visible again if undoing its creation has hidden other users' edits in it. Normally those users
 * keep it visible by a write to its presence flag (claims.ts). But a peer with release 0.11.0 makes no such write, and
 * a user's own undo may have withdrawn it.
 */
function keepOthersWork(step: Step, root: Place, document: Pick<Internals, "isChangedByOthers">): void {
  // Go through the entries backwards, to handle nested items before the item that contains them.
  for (const [part, entry] of [...step].toReversed()) {
    if (entry.aspect !== "presence" || !entry.isNew) continue;
    const target = { aspect: entry.aspect, place: entry.place.within(root), key: entry.key };
    const { place, key } = target;
    const cell = cellOf(target);
    const isUndone = cell.value === false && cell.fallbacks.some((name) => name.endsWith(`@${root.actor}`));
    if (!isUndone || partOf(target) !== part || isEmptyItem(place, key)) continue;
    if (document.isChangedByOthers([...place.names(), place.nameOf(key)])) cell.replaceOwn!(true, { isFallback: true });
  }
}

function revertEntry(entry: Entry, site: Site): Outcome {
  if (entry.aspect === "list") return revertList(entry, site);
  if (entry.aspect === "counter") return revertCounter(entry, site);
  return entry.aspect === "key" ? revertKey(entry, site) : revertCell(entry, site);
}

function revertList({ inserted, deleted }: ListEntry, site: Site): Outcome {
  const { family, type } = site.place.shape as ListShape;
  if (family !== "origin") return { obstacle: `the type ${type.name} keeps no place for deleted elements` };
  const hasDeleted = !inserted.isEmpty && deleteRest(inserted, site.place);
  for (let i = 0; i < deleted.length; i++) reinsert(deleted[i]!, site);
  return hasDeleted || deleted.length > 0;
}

/** Deletes the inserted list elements that are still visible. Returns false if there are none. */
function deleteRest(inserted: DotContext, place: Place): boolean {
  const spans = visibleSpans(place.get(), rangesOf(inserted));
  const ranges: DotRange[] = [];
  for (let i = 0; i < spans.length; i++) ranges.push(rangeOf(spans[i]!));
  if (ranges.length > 0) place.emit({ kind: "delete", ranges }, true);
  return ranges.length > 0;
}

/**
 * Inserts copies of deleted elements. A peer may have inserted between them, so each contiguous span is reinserted
 * directly after its own tombstones.
 */
function reinsert(piece: ListEntry["deleted"][number], { place, part, renamings }: Site): void {
  const spans = place.get<OriginList<Content>>().spansOf(rangeOf(piece));
  for (let i = 0; i < spans.length; i++) {
    const range = rangeOf(spans[i]!);
    const start = range.counter - piece.counter;
    const last = { actor: range.actor, counter: range.counter + range.length - 1 };
    // Look the state up again, because applying an operation can replace it by a copy.
    const list = place.get<OriginList<Content>>();
    const op = list.prepareInsertAfter(place.actor, last, piece.content.slice(start, start + range.length));
    place.emit(Object.assign(op, { isCopy: true }), true);
    renamings.push({ part, range, counter: op.dot.counter });
  }
}

/** Copies a span without its extra properties, because V8 has optimized the list code for exactly this object shape. */
function rangeOf({ actor, counter, length }: DotRange): DotRange {
  return { actor, counter, length };
}

function revertCell(entry: CellEntry, site: Site): Outcome {
  const { place, part, renamings, isFallback } = site;
  const target = { aspect: entry.aspect, place, key: entry.key };
  const cell = cellOf(target);
  // Treat fallback writes (writes made by undos) with the same value as one write, because their users have restored
  // the same earlier write. A redo that writes a value wins over fallback writes anyway, so it leaves those of other
  // users in place, and these users can redo too.
  const sharesWrite = (isFallback || entry.value === undefined) && cell.fallbacks.some((name) => entry.own.has(name));
  const own = sharesWrite ? new Set([...entry.own, ...cell.fallbacks]) : entry.own;
  let others = cell.writes.filter((name) => !own.has(name));
  if (others.length === cell.writes.length) return isFallback && wasAlsoMadeByPeer(entry, cell, place);
  // If the undo only removed this user's write, the redo adds that write again as a concurrent value, and does not
  // supersede the other users' writes.
  if (entry.aspect === "register" && own.has("") && entry.value !== undefined && !sharesWrite)
    others = cell.writes.filter((name) => name !== "" && (!own.has(name) || !name.endsWith(`@${place.actor}`)));
  const outcome = others.length === 0 ? cell.write(entry.value, site) : withdraw({ ...entry, own }, cell, site);
  const after = cellOf(target);
  renamings.push({ part, from: entry.replaced, to: after.writes.filter((name) => !others.includes(name)) });
  // Also report an effect if the item's visibility has changed. That happens if its creator has undone its creation,
  // and this undo has withdrawn the last other write that kept it visible.
  return outcome || (entry.aspect === "presence" && after.value !== cell.value);
}

/** Takes back this user's write of a cell that also holds concurrent writes of others. */
function withdraw(entry: CellEntry, cell: Cell, site: Site): boolean {
  if (!cell.replaceOwn!(entry.value, site)) return cell.write(cell.valueWithout(entry.own), site);
  return !cell.isEqual(entry.written, entry.value);
}

/**
 * True if another user seems to have made the step's edit too, and perhaps undone it, in a cell that keeps no trace of
 * concurrent edits: a last-writer-wins register, or a removed member or map key. Nothing is left to revert then, but
 * skipping the step would undo an earlier edit by surprise.
 */
function wasAlsoMadeByPeer({ aspect, own, value, written }: CellEntry, cell: Cell, place: Place): boolean {
  const keepsNoTrace = aspect === "register" ? own.has("") || !cell.replaceOwn : aspect === "member" && own.has("");
  const isPeers = cell.writes.every((name) => name !== "" && !name.endsWith(`@${place.actor}`));
  if (!keepsNoTrace || !isPeers || cell.isEqual(value, written)) return false;
  return cell.isEqual(cell.value, value) || cell.isEqual(cell.value, written);
}

function revertCounter(entry: CounterEntry, { step, place, part, renamings, isFallback }: Site): Outcome {
  const { name, add } = place.shape as CounterShape;
  if (name === gCounter.name) return { obstacle: `the type ${name} cannot be lowered` };
  const parts = liveParts(entry, place);
  const amount = parts.reduce((rest, each) => rest - each.amount, entry.amount);
  const { removed } = entry;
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

/** Returns the amount of each addition by its identity, without the additions that other entries cancel. */
function netAdditions(entries: readonly MvEntry<number>[]): Map<string, number> {
  const groups = new Map<string, MvEntry<number>[]>();
  for (const entry of entries) {
    let identity = entry.fallback ?? nameOf(entry.dot);
    while (identity.startsWith(CANCELS)) identity = identity.slice(CANCELS.length);
    groups.set(identity, [...(groups.get(identity) ?? []), entry]);
  }
  const net = new Map<string, number>();
  for (const [identity, group] of groups) {
    const amount = counter.valueOf({ entries: group, deferred: new Clock() });
    if (amount !== 0) net.set(identity, amount);
  }
  return net;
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

function revertKey({ wasPresent }: KeyEntry, { place }: Site): Outcome {
  if (isPresent(place) === wasPresent) return false;
  const map = place.parent!;
  const { type } = map.shape as MapShape;
  if (wasPresent) {
    map.emit(type.touch(map.seen(), map.actor, place.key));
    return true;
  }
  const value = plainOf(place.shape, place.get());
  const isEmpty = typeof value === "number" ? value === 0 : Object.keys(value as object).length === 0;
  if (isEmpty) place.removeFromMap();
  else {
    // The key's value is not empty. If only other users' writes remain in it, remove this user's updates of the key, so
    // that the key disappears once those users have undone their edits too.
    let hasOwnWrites = false;
    type.store.nested!.forEachLive(place.get(), (actor) => (hasOwnWrites ||= actor === place.actor));
    if (!hasOwnWrites) place.removeFromMap(ownClockOf(place));
  }
  return isEmpty;
}

/** Returns false if the place is an absent key of a map, and true for every other place. */
function isPresent({ parent, key }: Place): boolean {
  return parent!.shape.kind !== "map" || parent!.shape.type.get(parent!.get(), key) !== undefined;
}
