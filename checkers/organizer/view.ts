/**
 * Checks that the notes which a device shows result from exactly the changes that it claims to have. Among concurrent
 * moves or status changes of a note, any may win. A value that a causally later change has overwritten must not win.
 */
import type { Violation } from "../monitor.ts";
import type { Counts, Intent, ShownNote, View } from "./record.ts";

export function includes(counts: Counts, { actor, sequence }: Pick<Intent, "actor" | "sequence">): boolean {
  return sequence <= (counts.get(actor) ?? 0);
}

export function checkView({ have, notes }: View, all: readonly Intent[]): Violation | null {
  const intents = all.filter((intent) => includes(have, intent));
  const byNote = new Map<string, Intent[]>();
  for (const intent of intents) byNote.set(intent.note, [...(byNote.get(intent.note) ?? []), intent]);
  const reached = new Set(["root", "trash"]);
  for (const { id, parent } of notes) {
    if (reached.has(id) || !reached.has(parent) || !byNote.has(id))
      return { property: "tree-shape", message: `note ${id} is shown twice, without its parent, or was never added.` };
    reached.add(id);
  }
  const lost = [...byNote.keys()].find((id) => !reached.has(id));
  if (lost !== undefined)
    return { property: "tree-shape", message: `note ${lost} is neither in the tree nor in the trash.` };
  for (const note of notes) {
    const own = byNote.get(note.id)!;
    const problem = checkText(note, own) ?? checkWinners(note, own, intents);
    if (problem !== null) return { property: "edits-take-effect", message: `note ${note.id} ${problem}.` };
    const flaw = note.parent === "trash" ? checkFlag(note, own, intents, subtreeOf(note.id, notes)) : null;
    if (flaw !== null) return { property: "recoverable", message: `the deleted note ${note.id} ${flaw}.` };
  }
  return null;
}

function checkText({ text }: ShownNote, own: readonly Intent[]): string | null {
  const isRemoved = (word: string, add: Intent): boolean =>
    own.some(({ removed, base, seen }) => removed?.includes(word) && includes(base ?? seen, add));
  const words = own.flatMap((add) => (add.added ?? []).filter((word) => !isRemoved(word, add)));
  const expected = words.sort().join(" ");
  const found = (text.match(/\S+/g) ?? []).sort().join(" ");
  return expected === found ? null : `has the words "${found}", not "${expected}"`;
}

function checkWinners(note: ShownNote, own: readonly Intent[], intents: readonly Intent[]): string | null {
  const isMove = ({ parent, isCreation }: Intent): boolean => parent !== undefined && parent !== "trash" && !isCreation;
  // A move is cancelled if it would create a cycle, which requires a concurrent move of another note.
  const mayBeCancelled = (move: Intent): boolean =>
    isMove(move) &&
    move.parent !== "root" &&
    intents.some((other) => isMove(other) && other.note !== move.note && areConcurrent(move, other));
  for (const field of ["parent", "status"] as const) {
    const writes = own.filter((intent) => intent[field] !== undefined);
    const isReplaced = (write: Intent): boolean =>
      writes.some((later) => includes(later.seen, write) && (field === "status" || !mayBeCancelled(later)));
    if (!writes.some((write) => write[field] === note[field] && !isReplaced(write)))
      return `has the ${field} ${note[field]}, which was never chosen or has been replaced`;
  }
  return null;
}

function checkFlag(
  note: ShownNote,
  own: readonly Intent[],
  intents: readonly Intent[],
  subtree: Set<string>,
): string | null {
  const deletions = own.filter(
    (one) => one.parent === "trash" && !own.some((later) => later.parent === "trash" && includes(later.seen, one)),
  );
  const unseenBy = (deletion: Intent): Intent[] =>
    intents.filter((other) => !includes(deletion.seen, other) && !isSameChange(other, deletion));
  const isEdit = ({ note: id, added, removed, status }: Intent): boolean =>
    subtree.has(id) && (added ?? removed ?? status) !== undefined;
  if (!note.isFlagged && deletions.every((deletion) => unseenBy(deletion).some(isEdit)))
    return "has an edit that its deleter did not see, but is not marked";
  const isRelevant = (other: Intent): boolean => other.parent !== undefined || isEdit(other);
  return note.isFlagged && !deletions.some((deletion) => unseenBy(deletion).some(isRelevant))
    ? "is marked as changed, but its deleter saw every edit"
    : null;
}

function subtreeOf(id: string, notes: readonly ShownNote[]): Set<string> {
  const subtree = new Set([id]);
  for (const note of notes) if (subtree.has(note.parent)) subtree.add(note.id);
  return subtree;
}

function isSameChange(a: Intent, b: Intent): boolean {
  return a.actor === b.actor && a.sequence === b.sequence;
}

function areConcurrent(a: Intent, b: Intent): boolean {
  return !includes(a.seen, b) && !includes(b.seen, a);
}
