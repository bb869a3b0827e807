/** How a note reads on the screen. */
import { linksOf } from "../../notebook.ts";
import type { Note, Outline } from "../../outline.ts";
import { dueDayOf, numberOf, tagOf, valuesOf } from "../tags.ts";
import { fitted } from "./cells.ts";

const LINK_WIDTH_MAX = 30;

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
  if (note.status !== "open") return "";
  const repeated = ["due", "prio"].find((name) => new Set(valuesOf(note, name)).size > 1);
  if (repeated !== undefined) return `several #${repeated}`;
  if (tagOf(note, "prio") !== undefined && numberOf(note, "prio") === null) return "#prio needs a number";
  if (tagOf(note, "due") === undefined) return "";
  const day = dueDayOf(note);
  return day === null ? "#due needs YYYY-MM-DD" : day < today ? "overdue" : day === today ? "due today" : "";
}
