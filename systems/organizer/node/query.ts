/** The query language of the search, of `list`, and of notes that begin with `query:` or `plot:`. All terms must match. */
import { quoted } from "../../../runtime/command/errors.ts";
import { NotebookError } from "../notebook.ts";
import type { Note } from "../outline.ts";
import { DAY_NOTATION, readDay } from "./days.ts";
import { dayOfNote, dueDayOf, valuesOf } from "./tags.ts";

export type Query = {
  readonly matches: (note: Note) => boolean;
  readonly since: number | null;
  readonly until: number | null;
};

type Test = (note: Note) => boolean;

const STATES = new Map<string, Test>([
  ["open", ({ status }) => status === "open"],
  ["done", ({ status }) => typeof status === "number"],
  ["task", ({ status }) => status !== "note"],
]);

/** If a note begins with "query:" or "plot:", returns that kind and the terms after it. Otherwise returns null. */
export function viewOf({ text }: Note): { readonly kind: string; readonly terms: string } | null {
  const kind = text.startsWith("query:") ? "query" : text.startsWith("plot:") ? "plot" : null;
  return kind === null ? null : { kind, terms: text.slice(kind.length + 1).trim() };
}

/** Parses a search query. Throws NotebookError for an invalid term. */
export function readQuery(text: string, today: number): Query {
  const days: { [name: string]: number } = {};
  const testOf = (term: string): Test => {
    if (/^-./.test(term)) return negated(term.slice(1), today);
    const [, tag, wanted] = /^#([^=]+)(?:=(.*))?$/.exec(term) ?? [];
    if (tag !== undefined)
      return (note) => valuesOf(note, tag).some((value) => wanted === undefined || value === wanted);
    const [, name, value = ""] = /^(is|id|due|since|until):(.*)$/.exec(term) ?? [];
    if (name === undefined) return (note) => note.text.toLowerCase().includes(term);
    if (name === "id") return ({ id }) => value.includes(id);
    if (name === "is") return STATES.get(value) ?? refuse(term, "open, done or task");
    const day = readDay(value, today, name === "due" ? 1 : -1) ?? refuse(term, DAY_NOTATION);
    days[name] = day;
    if (name === "since") return (note) => (dayOfNote(note) ?? -Infinity) >= day;
    return (note) => ((name === "due" ? dueDayOf(note) : dayOfNote(note)) ?? Infinity) <= day;
  };
  const tests = (text.toLowerCase().match(/\S+/g) ?? []).map(testOf);
  return {
    matches: (note) => tests.every((test) => test(note)),
    since: days["since"] ?? null,
    until: days["until"] ?? null,
  };
}

function negated(term: string, today: number): Test {
  const { matches } = readQuery(term.replace(/^-+/, ""), today);
  return (note) => !matches(note);
}

function refuse(term: string, expected: string): never {
  throw new NotebookError(`${quoted(term)}: expected ${expected} after the colon.`);
}
