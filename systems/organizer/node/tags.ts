/** Parses tags, which are written in a note's text as `#name` or `#name=value` and are not stored separately. */
import type { Note } from "../outline.ts";
import { dateOf, dayOf, readDate, readDay } from "./days.ts";

export const TAG: RegExp = /(?<=^|\s)#(\p{L}[\p{L}\p{M}\p{N}_/-]*)(?:=(\S*[^\s.,;!?)]))?/gu;

const NONE: readonly string[] = [];

/**
 * Returns the lower-case value of each occurrence of a tag in a note, or "" for an occurrence without a value. Merged
 * edits can repeat a tag. `name` must be in lower case.
 */
export function valuesOf({ text }: Note, name: string): readonly string[] {
  if (!text.includes("#")) return NONE;
  const lowered = text.toLowerCase();
  if (!lowered.includes(`#${name}`)) return NONE;
  const values: string[] = [];
  for (let found = TAG.exec(lowered); found !== null; found = TAG.exec(lowered))
    if (found[1] === name) values.push(found[2] ?? "");
  return values;
}

/** Returns the value of a tag's last occurrence in a note, or undefined if the note lacks the tag. */
export function tagOf(note: Note, name: string): string | undefined {
  return valuesOf(note, name).at(-1);
}

/** Returns a tag's value as a number, or null if the tag is missing or not a decimal number. */
export function numberOf(note: Note, name: string): number | null {
  const value = tagOf(note, name);
  return value !== undefined && /^[-+]?(\d{1,15}(\.\d+)?|\.\d+)$/.test(value) ? Number(value) : null;
}

/**
 * Returns a note's due day, or null. Of several `#due` tags the earliest counts, so that a second tag cannot hide a
 * deadline.
 */
export function dueDayOf(note: Note): number | null {
  const days = valuesOf(note, "due").flatMap((value) => readDate(value) ?? []);
  return days.length === 0 ? null : Math.min(...days);
}

/** Replaces relative days in `#due` and `#date` tags, such as "tomorrow", with absolute dates. */
export function withDates(text: string, today: number): string {
  return text.replace(TAG, (all, name: string, value: string = "") => {
    if (!/^(due|date)$/i.test(name)) return all;
    const day = readDay(value.toLowerCase(), today, name.toLowerCase() === "due" ? 1 : -1);
    return day === null ? all : `#${name}=${dateOf(day)}`;
  });
}

/**
 * Returns the day that a note belongs to: its `#date` tag, else its completion day if it is done, else its creation
 * day. Returns null if that time is unknown.
 */
export function dayOfNote(note: Note): number | null {
  const ms = typeof note.status === "number" ? note.status : note.createdMs;
  return readDate(tagOf(note, "date")) ?? (ms === 0 ? null : dayOf(ms));
}

/** Removes a tag from a text and, unless `value` is null, appends it with the new value. */
export function withTag(text: string, name: "prio" | "due", value: string | null): string {
  const rest = text.replace(new RegExp(`(^|\\s)#${name}=\\S*`, "gi"), "");
  return value === null ? rest : `${rest}${rest === "" ? "" : " "}#${name}=${value}`;
}
