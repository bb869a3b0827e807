/** Rewrites the steps of a flow for the state search: their values, and the objects and accounts that they refer to. */
import type { PlainJson } from "../../../checkers/history.ts";
import { type Leaf, leavesOf } from "../../discovery/accounts.ts";
import { REFERRING } from "../../discovery/values.ts";
import type { Step } from "../../flows/flow.ts";

/** A step that the state search sends. `origin` is the index of the flow's step from which it was derived. */
export type Move = Step & { readonly name: string; readonly route: string; readonly origin: number };

/** Maps the reference prefixes (`nameOf`) and identifiers (`wordsIn`) in a step to their replacements. */
export type Renaming = ReadonlyMap<string, string>;

/** Matches an identifier in a request: a word that ends in `$id`, or the local part of a mail address. */
const WORD = /(?<![\w\\])(?:\w+\$id\b|\w+(?=@))|(?<=["/=-])\$id\b/g;
const NAME_OR_WORD = new RegExp(`\\{\\{[\\w-]+\\.|${WORD.source}`, "g");
const DATE = /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d)?/;
export const DAY_MS = 86_400_000;

/** Returns the prefix of references to this step, such as "{{login.". */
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

/** Encodes a number in letters, to make names unique. Digits will not do, since a name may not begin with one. */
export function tagOf(count: number): string {
  return [...count.toString(26)].map((digit) => String.fromCharCode(97 + Number.parseInt(digit, 26))).join("");
}

/**
 * Returns a copy of a step that is a new request rather than a retry. It has its own name and idempotency key, and new
 * values for the identifiers in `words`.
 */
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

/**
 * Returns the body's fields with positive numbers, including numeric strings. `kind` selects either quantities, or keys
 * that refer to rows.
 */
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

/** Shifts each date in the body by `shiftMs`, and keeps its format. `rank` is 0 for the earliest date. */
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

/**
 * Returns a different value of the same format for each body field that is not a reference, a flag or an enumeration.
 */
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

/**
 * Returns the step with the lists in its body reversed, since their order often decides the order of locks. The result
 * is empty if that changes nothing.
 */
export function withListsReversed(move: Move): Move[] {
  const text = JSON.stringify(move.body, (_, value) => (Array.isArray(value) ? value.toReversed() : value));
  return text === JSON.stringify(move.body) ? [] : [{ ...move, body: JSON.parse(text) as PlainJson }];
}

/** Returns a key that is equal for steps that send the same request. */
export function formOf({ request, as = "", headers = {}, body, sql }: Step): string {
  return JSON.stringify([request, as, headers, body, sql]);
}
