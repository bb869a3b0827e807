/** Tags are part of a note's text: `#name` or `#name=value`. They are derived from it, and never stored. */
import type { Note } from "../outline.ts";
import { dateOf, dayOf, readDate, readDay } from "./days.ts";

export const TAG: RegExp = /(?<=^|\s)#(\p{L}[\p{L}\p{M}\p{N}_/-]*)(?:=(\S*[^\s.,;!?)]))?/gu;

const NONE: readonly string[] = [];

/** The values of a tag in lower case; "" where it has none. `name` is in lower case. Merged edits can repeat a tag. */
export function valuesOf({ text }: Note, name: string): readonly string[] {
  if (!text.includes("#")) return NONE;
  const lowered = text.toLowerCase();
  if (!lowered.includes(`#${name}`)) return NONE;
  const values: string[] = [];
  for (let found = TAG.exec(lowered); found !== null; found = TAG.exec(lowered))
    if (found[1] === name) values.push(found[2] ?? "");
  return values;
}

/** Of a repeated tag, the last value counts. */
export function tagOf(note: Note, name: string): string | undefined {
  return valuesOf(note, name).at(-1);
}

/** Null unless the tag's value is a decimal number. */
export function numberOf(note: Note, name: string): number | null {
  const value = tagOf(note, name);
  return value !== undefined && /^[-+]?(\d{1,15}(\.\d+)?|\.\d+)$/.test(value) ? Number(value) : null;
}

/** The earliest, so that a second date cannot hide a deadline. */
export function dueDayOf(note: Note): number | null {
  const days = valuesOf(note, "due").flatMap((value) => readDate(value) ?? []);
  return days.length === 0 ? null : Math.min(...days);
}

/** Replaces a relative day in `#due` or `#date` by its date, which still holds tomorrow. */
export function withDates(text: string, today: number): string {
  return text.replace(TAG, (all, name: string, value: string = "") => {
    if (!/^(due|date)$/i.test(name)) return all;
    const day = readDay(value.toLowerCase(), today, name.toLowerCase() === "due" ? 1 : -1);
    return day === null ? all : `#${name}=${dateOf(day)}`;
  });
}

/** The day of `#date=`, or else of the completion, or else of the creation. Null for a completion at an unknown time. */
export function dayOfNote(note: Note): number | null {
  const ms = typeof note.status === "number" ? note.status : note.createdMs;
  return readDate(tagOf(note, "date")) ?? (ms === 0 ? null : dayOf(ms));
}

/** The text with this tag at its end, or without it if `value` is null. */
export function withTag(text: string, name: "prio" | "due", value: string | null): string {
  const rest = text.replace(new RegExp(`(^|\\s)#${name}=\\S*`, "gi"), "");
  return value === null ? rest : `${rest}${rest === "" ? "" : " "}#${name}=${value}`;
}
