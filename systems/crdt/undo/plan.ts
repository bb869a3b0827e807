/**
 * Decides which entries of an undo step can be reverted now. An edit that another user has deleted, overwritten or
 * hidden must wait, because that user may still restore it. These functions change nothing.
 */
import { DotContext } from "../causal/dot-context.ts";
import type { Place } from "../document/place.ts";
import type { Content, ListShape } from "../document/shape.ts";
import type { OriginList } from "../lists/origin-list.ts";
import { rangesOf } from "../lists/origin-run.ts";
import { type Cell, cellOf, isDelete, nameOf } from "./cell.ts";
import { type CellEntry, type Entry, type ListEntry, liveParts, partOf, type Step } from "./step.ts";

export type Direction = "undo" | "redo";
/**
 * "ready": the entry can be reverted. "hidden": another user has deleted its key or item. "gone": another user has
 * deleted or overwritten what it wrote. "support": it only keeps a key or item present for the step's other entries.
 */
type Status = "ready" | "hidden" | "gone" | "support";
/** The elements that a step has inserted, or their copies. `gone` has those that are deleted and have no copy yet. */
export type Inserted = { readonly visible: DotContext; readonly gone: DotContext };
/** An entry of a step, with its key in the step and its place in the document's draft. */
export type Task = {
  readonly part: string;
  readonly entry: Entry;
  readonly place: Place;
  /** The entry's cell before anything of the step is reverted. Null if the entry is not for a cell. */
  readonly cell: Cell | null;
  /** What has become of the entry's inserted elements. Null if it is not for a list that keeps tombstones. */
  readonly inserted: Inserted | null;
  /** True unless the place is in a deleted key or item, before anything of the step is reverted. */
  readonly isShown: boolean;
  status: Status;
};

const NO_DOTS = new DotContext();

/**
 * Returns the entries of a step in the order in which they are reverted, without those that were erased. The creation of
 * a map key is reverted last, and inner keys before outer ones, because a key is removed only if its value is empty.
 */
export function planOf(step: Step, root: Place, direction: Direction): Task[] {
  const tasks: Task[] = [];
  for (const [part, entry] of step) {
    const place = entry.place.within(root);
    const isErased = partOf({ aspect: entry.aspect, place, key: (entry as CellEntry).key }) !== part;
    if (isErased) continue;
    const cell = "own" in entry ? cellOf({ aspect: entry.aspect, place, key: entry.key }) : null;
    const hasTombstones = entry.aspect === "list" && (place.shape as ListShape).family === "origin";
    const inserted = hasTombstones ? insertedNow(entry, place) : null;
    const task: Task = { part, entry, place, cell, inserted, isShown: place.isShown(), status: "ready" };
    task.status = statusOf(step, task, direction);
    tasks.push(task);
  }
  const depthOf = ({ entry, place }: Task): number => (entry.aspect === "key" ? place.names().length : Infinity);
  return tasks.length === 1 ? tasks : tasks.sort((a, b) => Math.sign(depthOf(b) - depthOf(a)) || 0);
}

export function isBlocked({ status }: Task): boolean {
  return status === "hidden" || status === "gone";
}

/** True if nothing in the step can be reverted until another user restores its edits. */
export function mustWait(plan: readonly Task[]): boolean {
  return plan.some(isBlocked) && !plan.some(({ status }) => status === "ready");
}

function statusOf(step: Step, task: Task, direction: Direction): Status {
  const { entry, place } = task;
  if (isGone(task, direction)) return "gone";
  if (entry.aspect === "presence" && entry.value === true && entry.written === true) return "support";
  const isOfItem = entry.aspect === "presence" || entry.aspect === "slot";
  const mayBeHidden = isOfItem || !task.isShown;
  if (mayBeHidden && isHiddenByPeer(step, isOfItem ? place.at(entry.key) : place, direction)) return "hidden";
  return entry.aspect === "key" && !entry.wasPresent ? "support" : "ready";
}

function isGone({ entry, place, cell, inserted }: Task, direction: Direction): boolean {
  if (entry.aspect === "key") return false;
  if (entry.aspect === "list")
    return entry.deleted.length === 0 && inserted !== null && inserted.visible.isEmpty && !inserted.gone.isEmpty;
  if (entry.aspect === "counter") {
    const { parts, amount, removed } = entry;
    return parts.length > 0 && amount === 0 && removed.length === 0 && liveParts(entry, place).length === 0;
  }
  if (hasOwnWrite(entry, cell!)) return false;
  // Adding a member that was already there leaves nothing to wait for.
  if (entry.aspect === "member" && entry.value === entry.written) return false;
  return direction === "redo" ? !showsItem(entry) : !wasAlsoMadeByPeer(entry, cell!, place);
}

/** True if the place is in a deleted key or item, and the step neither deleted that one nor would show it again. */
function isHiddenByPeer(step: Step, place: Place, direction: Direction): boolean {
  if (place.isShown()) return false;
  const { parent, key } = place;
  if (isHiddenByPeer(step, parent!, direction)) return true;
  if (!place.isHidden()) return false;
  const target = { aspect: "presence", place: parent!, key } as const;
  const entry = step.get(partOf(target)) as CellEntry | undefined;
  if (entry === undefined) return true;
  const cell = cellOf(target);
  if (direction === "undo" || !showsItem(entry)) return entry.written === true || !hasOwnWrite(entry, cell);
  return cell.entries.some((write) => isDelete(write) && !entry.own.has(nameOf(write.dot)));
}

/** True if reverting the entry makes a key or an item present. */
export function showsItem({ aspect, value }: CellEntry): boolean {
  return aspect === "presence" && value === true;
}

function hasOwnWrite({ own }: CellEntry, cell: Cell): boolean {
  return cell.writes.some((name) => own.has(name)) || cell.copiesOf(own).length > 0;
}

/**
 * True if another user seems to have made the step's edit too, and perhaps undone it, in a cell that keeps no trace of
 * concurrent edits: a last-writer-wins register, or a removed member or map key. Nothing is left to revert then, but
 * skipping the step would undo an earlier edit by surprise.
 */
function wasAlsoMadeByPeer({ aspect, own, value, written }: CellEntry, cell: Cell, place: Place): boolean {
  const keepsNoTrace = aspect === "register" ? own.has("") || !cell.replaceOwn : aspect === "member" && own.has("");
  const isPeers = cell.writes.every((name) => name !== "" && !name.endsWith(`@${place.actor}`));
  // In a map's register, an ordinary write is a new edit and not the undo of a removal.
  const isNewEdit = cell.entries.some(({ fallback }) => fallback === undefined);
  if (!keepsNoTrace || !isPeers || isNewEdit || cell.isEqual(value, written)) return false;
  return cell.isEqual(cell.value, value) || cell.isEqual(cell.value, written);
}

/**
 * Finds the list elements that a step has inserted, and follows them to the copies that any user's undo has made of
 * them. The results are read-only.
 */
function insertedNow({ inserted, retracted }: ListEntry, place: Place): Inserted {
  const { copies, deleted } = place.get<OriginList<Content>>();
  if (!deleted.intersects(inserted)) return { visible: inserted, gone: NO_DOTS };
  const all = inserted.without(retracted);
  const copied = new DotContext();
  const ranges = copies === null ? [] : rangesOf(all);
  for (const range of ranges)
    for (const { actor, counter, length, source } of copies!.of(range, range.length)) {
      const shift = counter - source.counter;
      const low = Math.max(range.counter, source.counter);
      const high = Math.min(range.counter + range.length, source.counter + length) - 1;
      copied.addRange(range.actor, low, high);
      if (all.hasRange(actor, low + shift, high + shift)) continue;
      all.addRange(actor, low + shift, high + shift);
      ranges.push({ actor, counter: low + shift, length: high - low + 1 });
    }
  const uncopied = all.without(copied);
  return { visible: all.without(deleted), gone: deleted.intersects(uncopied) ? uncopied.sharedWith(deleted) : NO_DOTS };
}
