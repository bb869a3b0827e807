/** Rewrites the steps of a flow: their values, and the objects and accounts that they name. */
import type { PlainJson } from "../../../checkers/history.ts";
import { type Leaf, leavesOf } from "../../discovery/accounts.ts";
import { REFERRING } from "../../discovery/values.ts";
import type { Step } from "../../flows/flow.ts";

/** A step that the search sends. `origin` is the index of the step that it was made from. */
export type Move = Step & { readonly name: string; readonly route: string; readonly origin: number };

/** Replacements for the results of `nameOf` and `wordsIn`. */
export type Renaming = ReadonlyMap<string, string>;

/** A value that identifies something: a word with `$id`, or the name in a mail address. */
const WORD = /(?<![\w\\])(?:\w+\$id\b|\w+(?=@))|(?<=["/=-])\$id\b/g;
const NAME_OR_WORD = new RegExp(`\\{\\{[\\w-]+\\.|${WORD.source}`, "g");
const DATE = /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d)?/;
export const DAY_MS = 86_400_000;

/** How a reference to the step begins. */
export function nameOf({ name }: Move): string {
  return `{{${name}.`;
}

export function wordsIn({ request, body }: Step): string[] {
  return JSON.stringify([request, body]).match(WORD) ?? [];
}

export function renamed(move: Move, renaming: Renaming): Move {
  const { request, headers, body } = move;
  const text = JSON.stringify({ request, headers, body }).replace(NAME_OR_WORD, (each) => renaming.get(each) ?? each);
  return { ...move, ...(JSON.parse(text) as Step) };
}

/** Letters, since a name may not begin with a digit. */
export function tagOf(count: number): string {
  return [...count.toString(26)].map((digit) => String.fromCharCode(97 + Number.parseInt(digit, 26))).join("");
}

/** A new request and no retry: it has its own name and idempotency key, and new values for these words. */
export function renewed(move: Move, tag: string, words: readonly string[] = []): Move {
  const headers = Object.entries(move.headers ?? {}).map(([name, value]) => [
    name,
    /idempoten/i.test(name) ? `${value}${tag}` : value,
  ]);
  const copy = { ...move, name: `${move.name}--${tag}`, headers: Object.fromEntries(headers) };
  return renamed(copy, new Map(words.map((word) => [word, tag + word])));
}

export function fieldsOf({ body }: Step): Leaf[] {
  return typeof body === "object" ? leavesOf(body) : [];
}

export function withFields(move: Move, fields: readonly Leaf[]): Move {
  const put = (at: PlainJson, { path: [key, ...path], value }: Leaf): PlainJson => {
    if (key === undefined) return value;
    const entries = Object.entries(at!).map(([name, each]) => [name, name === key ? put(each, { path, value }) : each]);
    return Array.isArray(at) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
  };
  return fields.length === 0 ? move : { ...move, body: fields.reduce(put, move.body!) };
}

/** The positive numbers of a body, also in texts. Keys are no quantities. */
export function numbersOf(move: Move, kind: "quantities" | "keys" = "quantities"): Leaf[] {
  return fieldsOf(move)
    .map((leaf) => (leaf.value === "$n" ? { ...leaf, value: 1 } : leaf))
    .filter(({ value }) => /^[1-9]\d{0,8}(?:\.\d+)?$/.test(String(value)))
    .filter(({ path }) => REFERRING.test(path.findLast((part) => part !== "0") ?? "") === (kind === "keys"));
}

export function withNumbers(move: Move, fields: readonly Leaf[], change: (value: number) => number): Move {
  const changed = (value: PlainJson): PlainJson =>
    typeof value === "string" ? String(change(Number(value))) : change(Number(value));
  return withFields(
    move,
    fields.map(({ path, value }) => ({ path, value: changed(value) })),
  );
}

/** Moves each date, and keeps its format. `rank` is 0 for the earliest. */
export function withDates(move: Move, shiftMs: (rank: number, hasTime: boolean) => number): Move {
  const dates = fieldsOf(move).filter(({ value }) => DATE.test(String(value)));
  const shifted = (text: string, rank: number): string => {
    const hasTime = text.includes("T");
    const ms = Date.parse(hasTime ? `${text}Z` : text) + shiftMs(rank, hasTime);
    return Number.isNaN(ms) ? text : new Date(ms).toISOString().slice(0, text.length);
  };
  const fields = dates.map(({ path, value }) => {
    const rank = dates.filter((other) => other.value! < value!).length;
    return { path, value: String(value).replace(DATE, (text) => shifted(text, rank)) };
  });
  return withFields(move, fields);
}

/** Another value of the same format for each field that is no reference, flag or choice. */
export function otherValuesOf(move: Move): Leaf[] {
  const later = fieldsOf(withDates(move, () => DAY_MS));
  return fieldsOf(move).flatMap(({ path, value }, i): Leaf[] => {
    if (move.choices?.[path.join(".")] !== undefined) return [];
    if (typeof value === "number" || value === "$n") return [{ path, value: value === "$n" ? 2 : value + 1 }];
    if (typeof value !== "string" || value.includes("{{")) return [];
    const other = [
      later[i]!.value,
      value.replace(/\$id\b|@/, "x$&"),
      value.replace(/\d(?=\D*$)/, (digit) => String((Number(digit) % 9) + 1)),
      value.replace(/(?<!\$\w*)[a-z]$/i, (last) =>
        /z/i.test(last) ? last + last : String.fromCharCode(last.charCodeAt(0) + 1),
      ),
    ].find((each) => each !== value);
    return other === undefined ? [] : [{ path, value: other }];
  });
}

/** The order of a list is often that of the locks. Empty if no list has two different items. */
export function withListsReversed(move: Move): Move[] {
  const text = JSON.stringify(move.body, (_, value) => (Array.isArray(value) ? value.toReversed() : value));
  return text === JSON.stringify(move.body) ? [] : [{ ...move, body: JSON.parse(text) as PlainJson }];
}

/** Equal for steps that send the same request. */
export function formOf({ request, as = "", headers = {}, body, sql }: Step): string {
  return JSON.stringify([request, as, headers, body, sql]);
}
