/** Tags are part of a note's text: `#name` or `#name=value`. They are derived from it, and never stored. */
import type { Note } from "../outline.ts";
import { dayOf, readDate } from "./days.ts";

export const TAG: RegExp = /(?<=^|\s)#(\p{L}[\p{L}\p{M}\p{N}_/-]*)(?:=(\S*[^\s.,;!?)]))?/gu;

type Parsed = { readonly text: string; readonly lowered: string; readonly tags: ReadonlyMap<string, string> };

const NO_TAGS: ReadonlyMap<string, string> = new Map();
const parsed = new WeakMap<Note, Parsed>();

/** The text in lower case, and its tags in lower case with their values. Of a repeated tag, the last counts. */
export function parse(note: Note): Parsed {
  const { text } = note;
  let known = parsed.get(note);
  if (known?.text !== text) {
    const lowered = text.toLowerCase();
    const pairs = text.includes("#") ? [...lowered.matchAll(TAG)] : [];
    const tags = pairs.length === 0 ? NO_TAGS : new Map(pairs.map(([, name, value = ""]) => [name!, value]));
    parsed.set(note, (known = { text, lowered, tags }));
  }
  return known;
}

/** Null unless the tag's value is a decimal number. */
export function numberOf(note: Note, name: string): number | null {
  const value = parse(note).tags.get(name);
  return value !== undefined && /^[-+]?(\d{1,15}(\.\d+)?|\.\d+)$/.test(value) ? Number(value) : null;
}

export function dueDayOf(note: Note): number | null {
  return readDate(parse(note).tags.get("due"));
}

/** The day of `#date=`, or else of the completion, or else of the creation. Null for a completion at an unknown time. */
export function dayOfNote(note: Note): number | null {
  const ms = typeof note.status === "number" ? note.status : note.createdMs;
  return readDate(parse(note).tags.get("date")) ?? (ms === 0 ? null : dayOf(ms));
}

/** The text with this tag at its end, or without it if `value` is null. */
export function withTag(text: string, name: "prio" | "due", value: string | null): string {
  const rest = text.replace(new RegExp(`(^|\\s)#${name}=\\S*`, "gi"), "");
  return value === null ? rest : `${rest}${rest === "" ? "" : " "}#${name}=${value}`;
}
