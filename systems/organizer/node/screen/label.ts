/** How a note reads on the screen. */
import { linksOf } from "../../notebook.ts";
import type { Note, Outline } from "../../outline.ts";
import { readDate } from "../days.ts";
import { tagOf } from "../tags.ts";
import { fitted } from "./cells.ts";

const LINK_WIDTH_MAX = 30;

export function boxOf(status: Note["status"]): string {
  return status === "note" ? "" : status === "open" ? "[ ] " : "[x] ";
}

/** The text, in which each link shows the beginning of its target. */
export function textWithLinks(outline: Outline, { text }: Note): string {
  const labelOf = (id: string): string => {
    const target = outline.get(id);
    if (target === undefined) return `[[${id}]]`;
    return `[→ ${fitted(target.text, LINK_WIDTH_MAX)}${outline.isPresent(id) ? "" : " (deleted)"}]`;
  };
  return [...new Set(linksOf(text))].reduce((all, id) => all.split(`[[${id}]]`).join(labelOf(id)), text);
}

/** What needs the user's attention; empty if nothing does. */
export function warningOf(outline: Outline, note: Note, today: number): string {
  if (outline.isChangedInTrash(note.id)) return "changed after its deletion";
  const due = note.status === "open" ? tagOf(note, "due") : undefined;
  if (due === undefined) return "";
  const day = readDate(due);
  return day === null ? "#due needs YYYY-MM-DD" : day < today ? "overdue" : day === today ? "due today" : "";
}
