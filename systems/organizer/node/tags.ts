/** Tags are part of a note's text: `#name` or `#name=value`. They are derived from it, and never stored. */
import type { Note } from "../outline.ts";
import { dayOf, readDate } from "./days.ts";

export const TAG: RegExp = /(?<=^|\s)#(\p{L}[\p{L}\p{M}\p{N}_/-]*)(?:=(\S*[^\s.,;!?)]))?/gu;

/** The value of a tag in lower case; "" if it has none. `name` is in lower case. Of a repeated tag, the last counts. */
export function tagOf({ text }: Note, name: string): string | undefined {
  if (!text.includes("#")) return undefined;
  const lowered = text.toLowerCase();
  if (!lowered.includes(`#${name}`)) return undefined;
  let value: string | undefined;
  for (let found = TAG.exec(lowered); found !== null; found = TAG.exec(lowered))
    if (found[1] === name) value = found[2] ?? "";
  return value;
}

/** Null unless the tag's value is a decimal number. */
export function numberOf(note: Note, name: string): number | null {
  const value = tagOf(note, name);
  return value !== undefined && /^[-+]?(\d{1,15}(\.\d+)?|\.\d+)$/.test(value) ? Number(value) : null;
}

export function dueDayOf(note: Note): number | null {
  return readDate(tagOf(note, "due"));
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
