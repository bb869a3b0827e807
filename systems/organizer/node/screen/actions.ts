/**
 * The actions that key presses perform on the screen's state and the notes. An action that cannot be performed throws
 * NotebookError, whose message is shown in the footer.
 */
import type { NoteId } from "../../change.ts";
import { linksOf, NotebookError, type Target } from "../../notebook.ts";
import { type Note, ROOT } from "../../outline.ts";
import { nextTask } from "../next-task.ts";
import { viewOf } from "../query.ts";
import { Draft } from "./draft.ts";
import type { View } from "./rows.ts";
import type { Session } from "./session.ts";

export type Action = (session: Session, key: string) => void;

export function onNote(action: (session: Session, note: Note, key: string) => unknown): Action {
  return (session, key) => action(session, session.selected ?? refuse("No note is selected. Enter adds one."), key);
}

/**
 * Wraps an action that depends on the selected note's position in the tree. If the selection is a search or query
 * result, the note is first selected in the outline itself.
 */
export function inPlace(action: (session: Session, note: Note, key: string) => unknown): Action {
  return onNote((session, note, key) => {
    if (session.view === "trash") refuse("Restore the note first, with r.");
    session.reveal(note.id);
    action(session, note, key);
  });
}

/** Moves the selection to the next or previous note. In the mind map, it moves within the same column. */
export function step(session: Session, direction: 1 | -1): void {
  const { rows, index, view } = session;
  let next = index + direction;
  while (view === "map" && rows[next] !== undefined && rows[next]!.depth !== rows[index]!.depth) next += direction;
  if (rows[next] !== undefined) session.select(next, direction);
}

export function page(session: Session, direction: 1 | -1): void {
  session.select(session.index + direction * session.pageRows, direction);
}

function canFold(session: Session, note: Note): boolean {
  if (session.view === "search" || session.rows[session.index]!.query !== undefined) return false;
  return session.outline.childrenOf(note.id).length > 0 || viewOf(note) !== null;
}

export function goLeft(session: Session, note: Note): void {
  const { rows, index } = session;
  const parent = rows.findLastIndex(({ depth }, i) => i < index && depth < rows[index]!.depth);
  if (session.view !== "map" && canFold(session, note) && !session.folds.has(note.id)) session.folds.set(note.id, true);
  else if (parent >= 0) session.select(parent);
}

export function goRight(session: Session, note: Note): void {
  if (!canFold(session, note)) return;
  if (session.folds.has(note.id)) session.folds.set(note.id, false);
  else session.select(session.index + 1);
}

export function goBack(session: Session): void {
  const { view, focus } = session;
  if (view === "search" || view === "trash" || focus === ROOT) session.view = "outline";
  else {
    session.focus = session.outline.parentOf(focus)!;
    session.reveal(focus);
  }
}

export function toggleView(session: Session, view: View): void {
  session.view = session.view === view ? "outline" : view;
}

export function startSearch(session: Session): void {
  Object.assign(session, { view: "search", search: "", draft: new Draft({ kind: "search" }) });
}

export function enter(session: Session): void {
  const { selected, view } = session;
  const isResult = view === "search" || session.rows[session.index]?.query !== undefined;
  if (selected !== undefined && isResult) session.reveal(selected.id);
  else startNote(session, afterSelection(session));
}

export function afterSelection(session: Session): Target {
  if (session.view === "trash" || session.view === "search") refuse("Leave this view first, with Esc.");
  const id = session.rows[session.index]?.query ?? session.selected?.id;
  return id === undefined ? { parent: session.focus } : { parent: session.outline.parentOf(id)!, after: id };
}

/** Opens a draft for a new note at `target`. A note inserted after a task becomes a task too. */
export function startNote(session: Session, target: Target): void {
  const before = session.outline.get(target.after ?? "")?.status ?? "note";
  session.folds.set(target.parent, false);
  session.draft = new Draft({ kind: "new", target, status: before === "note" ? "note" : "open" });
}

export function startEdit(session: Session, { id, text, ops }: Note): void {
  session.draft = new Draft({ kind: "edit", id, version: ops.length }, text);
}

/** Returns a note's place: its parent, and its previous sibling (null if it is the first child). */
export function placeOf({ outline }: Session, id: NoteId): Target {
  const parent = outline.parentOf(id)!;
  const siblings = outline.childrenOf(parent);
  return { parent, after: siblings[siblings.findIndex((note) => note.id === id) - 1]?.id ?? null };
}

/** Returns the place to which a note moves when it is indented (`key` is "tab") or outdented (any other key). */
export function shifted({ outline, focus }: Session, { parent, after }: Target, key: string): Target {
  if (key !== "tab")
    return parent === focus
      ? refuse("This is the top level.")
      : { parent: outline.parentOf(parent) ?? ROOT, after: parent };
  const above = after === undefined ? outline.childrenOf(parent).at(-1)?.id : after;
  return { parent: above ?? refuse("There is no note above to indent under.") };
}

export function moveTo(session: Session, id: NoteId, target: Target): void {
  session.notebook.move(id, target);
  session.reveal(id);
}

export function reorder(session: Session, { id }: Note, key: string): void {
  const { parent } = placeOf(session, id);
  const siblings = session.outline.childrenOf(parent);
  const index = siblings.findIndex((note) => note.id === id);
  if (siblings[index + (key === "J" ? 1 : -1)] === undefined) return;
  moveTo(session, id, { parent, after: siblings[index + (key === "J" ? 1 : -2)]?.id ?? null });
}

export function markOf(session: Session): NoteId {
  return session.marked ?? refuse("Mark a note first, with m.");
}

export function moveMarked(session: Session, key: string): void {
  const target = afterSelection(session);
  moveTo(session, markOf(session), key === "P" && target.after ? { parent: target.after } : target);
  session.marked = null;
}

/** Jumps to the note that the selected note links to. If it has several links, their targets are listed instead. */
export function followLink(session: Session, { text }: Note): void {
  const targets = linksOf(text).filter((id) => session.outline.get(id) !== undefined);
  if (targets.length > 1) Object.assign(session, { view: "search", search: `id:${targets.join()}` }).select(0);
  else session.reveal(targets[0] ?? refuse("This note has no link to a known note."));
}

export function remove(session: Session, { id }: Note): void {
  const isDeleted = session.view === "trash";
  if (isDeleted && !session.outline.isChangedInTrash(id)) refuse("This note is already deleted.");
  session.notebook.remove(id);
  session.message = isDeleted ? "The note stays deleted." : "Deleted. u undoes that, and T shows the trash.";
}

export function restore(session: Session, { id }: Note): void {
  session.notebook.restore(id);
  session.reveal(id);
}

export function undo(session: Session): void {
  const id = session.notebook.undo() ?? refuse("There is nothing to undo.");
  if (!session.outline.isPresent(id)) session.message = "The note is now in the trash, which T shows.";
  else if (session.selected?.id !== id) session.reveal(id);
}

export function complete({ notebook }: Session, { id, status }: Note): void {
  notebook.setStatus(id, typeof status === "number" ? "open" : notebook.nowMs());
}

export function propose(session: Session): void {
  session.reveal(nextTask(session.outline, session.focus, Math.random()) ?? refuse("There is no open task here."));
  session.message = "Proposed as the next task. x completes it, and n proposes again.";
}

function refuse(message: string): never {
  throw new NotebookError(message);
}
