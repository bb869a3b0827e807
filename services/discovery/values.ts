/** Generates candidate values for a request field, the likeliest first, from its name and its known constraints. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Hint } from "./hints.ts";
import { distinct, kindOf, wordsOf } from "./words.ts";

/** Provides the field values that depend on the route and on earlier steps of the flow. */
export type ValueSource = {
  /** Letters added to this request's unique values, so that they differ from the values of other steps. */
  readonly tag: string;
  /** The kind of resource that the route is about, such as "order". */
  readonly resource: string;
  /**
   * Returns the values that earlier steps provide for a field: references, or an account's details. With `isFinal`, no
   * other value is tried. `others` are a last resort.
   */
  readonly known: (path: readonly string[]) => {
    readonly values: readonly PlainJson[];
    readonly isFinal?: boolean;
    readonly others?: readonly PlainJson[];
  };
  /** Returns the ids of the seeded rows for this kind of resource. */
  readonly idsOf: (kind: string) => readonly string[];
  readonly choicesOf: (name: string, isSure: boolean) => readonly PlainJson[];
  /** Returns true if a field with this name probably wraps the other fields, as in `{ user: { … } }`. */
  readonly isWrapper: (name: string) => boolean;
};

/** Made-up passwords for test accounts, which satisfy the usual strength rules. */
export const PASSWORDS: readonly string[] = ["Example-pass1!", "Example1pass", "Example-pass1!@Longer#2"];
export const REFERRING: RegExp = /(?:^|[_-])ids?$|[a-z](?:Ids?|ID|Uuid)$/;
/** Matches the names of fields that refer to another object of the same kind, such as parentId. */
export const PEER: RegExp = /^(?:new_?)?(?:parent|manager|supervisor|depends|dependency|blocked_?by|blocker)\w*id$/i;
/** Matches the names of ids that the client generates for each request, such as requestId. */
export const OWN_ID: RegExp =
  /^(?:client|provider)?_?(?:request|message|external|idempotency|delivery|correlation|operation)_?id$/i;
export const ANY_UUID = "00000000-0000-4000-8000-000000000001";

const LARGE = 10_000;
const TEXT_CHARS_MAX = 500;
/** Assumed range of the length of the unique word that replaces `$id`, in characters. */
const WORD_CHARS = { min: 3, max: 8 };
const LATER = ["2031-01-01T10:00:00.000Z", "2031-01-01"];
const LATEST = ["2031-01-02T10:00:00.000Z", "2031-01-02"];
const STOCK = /\b(?:stock|balance|capacity|seats|inventory|available|limit|credits?|max|total|quota|budget)\b/;
const NUMERIC =
  /\b(?:amount|price|cost|qty|quantity|count|cents|version|rating|score|points|position|duration|weight|delta|lat|lng|latitude|longitude|size|stars)\b/;
const FLAG =
  /^(?:is|has|can|allow|accept|agree)\b|\b(?:done|completed?|published|active|enabled|public|verified|terms|remember|banned|blocked|disabled|deleted|archived|locked|private)$/;
const HARMFUL_FLAG = /ban|block|disab|delet|archiv|lock|private|suspend/;
const CHOSEN = /\b(?:status|state|type|kind|role|priority|gender|visibility|level|method|category|plan|mode)$/;
const BY_NAME: readonly (readonly [RegExp, readonly PlainJson[]])[] = [
  [/\b(?:birth\w*|dob)\b/, ["1990-01-01", "1990-01-01T00:00:00.000Z"]],
  [/\b(?:ends?|until|check ?out|to) (?:date|time|at)$|^(?:end|until|check ?out)$/, LATEST],
  [/\b(?:date|at|time|deadline|due|start|check ?in|timestamp)$/, [...LATER, "10:00"]],
  [/\b(?:phone|mobile|tel)\b/, ["+1202555010$key", "202555010$key"]],
  [/\bcurrency\b/, ["USD", "usd"]],
  [/\bcountry\b/, ["US", "France"]],
  [/\b(?:lang|language|locale)$/, ["en", "en-US"]],
  [/\b(?:zip|postal|postcode)\b/, ["10001"]],
  [/\bcolou?r$/, ["#336699"]],
  [/\btime ?zone$/, ["UTC"]],
  [/^age$|\b(?:duration|minutes)$/, [30]],
  [/\byear$/, [2020]],
];

/**
 * Returns the candidate values for a field, the likeliest first. `hint` is certain, while `likely` comes from a
 * declaration that may belong to another route.
 */
export function valuesOf(path: readonly string[], hint: Hint, likely: Hint, supply: ValueSource): PlainJson[] {
  const name = path.findLast((part) => part !== "0") ?? "item";
  const known = supply.known(path);
  if (known.isFinal === true) return [...known.values];
  const both = { ...(hint.type === undefined || hint.type === likely.type ? likely : {}), ...hint };
  const type = path.at(-1) === "0" && both.type === "array" ? hint.type : both.type;
  const isList =
    path.at(-1) !== "0" && /(?:[^su]s|List)$/.test(name) && !STOCK.test(wordsOf(name)) && !NUMERIC.test(wordsOf(name));
  const isWrapper = path.at(-1) === "0" ? /item|line|product|entr|order/i.test(name) : supply.isWrapper(name);
  const nested: PlainJson[] = [
    ...(isWrapper ? [{}] : []),
    ...(isList && !/notes|details|comments/i.test(name) ? [[]] : []),
  ];
  const example = both.example === undefined || typeof both.example === "object" ? [] : [both.example];
  const choices = (both.choices ?? []).toSorted(
    (x, y) => Number(/admin/i.test(String(y))) - Number(/admin/i.test(String(x))),
  );
  const numbers = [Math.min(both.max ?? 100, Math.max(both.min ?? 1, STOCK.test(wordsOf(name)) ? 100 : 1)), "$n"];
  const named = byName(name, both, supply);
  const texts = textsOf(name, both, supply.tag);
  const all = [
    ...choices,
    ...nested,
    ...known.values,
    ...named,
    ...texts.slice(0, 1),
    ...example,
    ...texts,
    ...numbers,
    true,
    {},
    [],
  ];
  const fitting = distinct(all).filter((value) => isReference(value) || fits(value, type, both));
  // Unless the type is certain, end with a string and a number, in case the declaration was misread.
  return distinct([...choices, ...fitting, ...(hint.type === undefined ? [texts[0]!, 1] : [])]);
}

/**
 * Returns true if neither constraints nor the name suggest a value for a field. Such a field is the first suspect when
 * a request fails.
 */
export function isVague(name: string, hint: Hint): boolean {
  const words = wordsOf(name);
  const isText = /name|title|mail|pass|description|body|content|text|message/.test(words);
  return Object.keys(hint).length === 0 && !isText && !NUMERIC.test(words) && !STOCK.test(words);
}

/**
 * Returns true if an optional field is safe to add: it refers to no missing object, and cannot lock later requests out.
 */
export function isHarmless(name: string, value: PlainJson | undefined): boolean {
  if (value === undefined || /^id$|pass|^(?:dry|force|skip)|^to(?:Postgres|SQL)/.test(name)) return false;
  return !REFERRING.test(name) || Array.isArray(value) || /\{\{|\$id/.test(String(value));
}

/** Returns the body with a large amount in place of each 1 or 100, except in id fields. */
export function enlarged(body: PlainJson): PlainJson {
  const replace = (name: string, value: PlainJson): PlainJson =>
    (value === 1 || value === 100) && !REFERRING.test(name) ? LARGE : value;
  return JSON.parse(JSON.stringify(body), replace) as PlainJson;
}

export function isReference(value: PlainJson): boolean {
  return typeof value === "string" && value.startsWith("{{");
}

function byName(
  name: string,
  { format, min, max }: Hint,
  { tag, resource, choicesOf, idsOf }: ValueSource,
): PlainJson[] {
  const words = wordsOf(name);
  const link = [`https://example.com/${tag}$id`];
  if (format === "uuid" || REFERRING.test(name) || /^(?:from|to)$/.test(name)) {
    const isSecond = /^(?:to|target|dest\w*|recipient|receiver)\b/.test(words);
    const seeded = idsOf(kindOf(words.replace(/^(?:from|to|source|target) ?| ?(?:uu)?ids?$/g, "") || "account"));
    const keys = [...seeded.slice(Number(isSecond)), ...seeded].slice(0, 1);
    if (OWN_ID.test(name) && format !== "uuid") keys.push(`${words.split(" ")[0]}${tag}$id`);
    return [...keys, ...(format === "uuid" ? [] : isSecond ? [2, "2"] : [1, "1"]), ANY_UUID];
  }
  if (format === "email" || /\be ?mail(?: address)?$/.test(words)) return [`${tag || "mail"}$id@example.com`];
  if (/pass(?:word|wd|phrase)|^(?:pass|pwd)$/.test(words)) return [...PASSWORDS];
  if (
    /^ur[li]/.test(format ?? "") ||
    /\b(?:ur[li]|link|website|image|avatar|photo|picture|target|homepage)$/.test(words)
  )
    return link;
  if (/^(?:domain|host ?name|fqdn)$/.test(/^(?:address|name)$/.test(words) ? resource : words))
    return [`d${tag}$id.example.com`];
  if (format === "phone") return ["+1202555010$key"];
  const listed = BY_NAME.find(([pattern]) => pattern.test(words))?.[1];
  if (format === "date") return [...(listed ?? LATER)].filter((each) => String(each).length === 10);
  if (listed !== undefined || format === "date-time") return [...(listed ?? LATER)];
  if (FLAG.test(words)) return [!HARMFUL_FLAG.test(words)];
  if (STOCK.test(words)) return [Math.min(max ?? 100, Math.max(min ?? 0, 100))];
  if (NUMERIC.test(words)) return [Math.max(min ?? 1, 1), String(Math.max(min ?? 1, 1))];
  return choicesOf(name, !CHOSEN.test(words)).slice(0, 4);
}

/** Returns candidate strings for a field: a unique word, a word of letters only, and a sentence. */
function textsOf(name: string, { min = 0, max = TEXT_CHARS_MAX }: Hint, tag: string): string[] {
  // A tag of more than two letters is based on an account's name, and serves as the stem by itself.
  const stem = tag.length > 2 ? tag : `${wordsOf(name).split(" ").at(-1)!.slice(0, 7)}${tag}`;
  const length = Math.min(min, TEXT_CHARS_MAX);
  const unique = `${stem.slice(Math.max(0, stem.length + WORD_CHARS.max - max)).padEnd(length - WORD_CHARS.min, "x")}$id`;
  const letters = `Example${tag}`.padEnd(length, "x").slice(0, max);
  return [...(max >= WORD_CHARS.max ? [unique] : []), letters, `A text of some more words about ${stem}$id`];
}

function fits(value: PlainJson, type: Hint["type"], { min = 0, max = Number.POSITIVE_INFINITY }: Hint): boolean {
  const actual = Array.isArray(value) ? "array" : value === "$n" ? "number" : typeof value;
  if (type !== undefined && type !== actual) return false;
  if (typeof value !== "string" || type !== "string") return true;
  return value.length >= Math.min(min, TEXT_CHARS_MAX) && value.length <= max;
}
