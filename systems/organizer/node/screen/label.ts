/** The text and the warning that the screen shows for a note. */
import { linksOf } from "../../notebook.ts";
import type { Note, Outline } from "../../outline.ts";
import { dueDayOf, numberOf, tagOf, valuesOf } from "../tags.ts";
import { fitted } from "./cells.ts";

const LINK_WIDTH_MAX = 30;

/** Returns a note's text with each `[[id]]` link replaced by the start of the linked note's text. */
export function textWithLinks(outline: Outline, { text }: Note): string {
  const labelOf = (id: string): string => {
    const target = outline.get(id);
    if (target === undefined) return `[[${id}]]`;
    return `[→ ${fitted(target.text, LINK_WIDTH_MAX)}${outline.isPresent(id) ? "" : " (deleted)"}]`;
  };
  return [...new Set(linksOf(text))].reduce((all, id) => all.split(`[[${id}]]`).join(labelOf(id)), text);
}

/** Returns the warning to show next to a note, such as "overdue", or "" if there is none. */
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
