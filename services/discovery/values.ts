/** The values that a field may take, the likeliest first, inferred from its name and by what is known of it. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Hint } from "./hints.ts";
import { distinct, kindOf, wordsOf } from "./words.ts";

/** Where values come from that depend on the route and on the flow so far. */
export type Supply = {
  /** Letters that keep the unique values of this request apart from those of other steps. */
  readonly tag: string;
  /** The kind that the route is about. */
  readonly resource: string;
  /** References, and the values of an account. With `isFinal`, no other value makes sense. `others` are a last resort. */
  readonly known: (path: readonly string[]) => {
    readonly values: readonly PlainJson[];
    readonly isFinal?: boolean;
    readonly others?: readonly PlainJson[];
  };
  /** The keys that seeds give to the rows of this kind. */
  readonly idsOf: (kind: string) => readonly string[];
  readonly choicesOf: (name: string, isSure: boolean) => readonly PlainJson[];
  /** Whether a field of this name probably wraps the others, as in `{ user: { … } }`. */
  readonly isWrapper: (name: string) => boolean;
};

/** Made up, and strong enough for the usual rules. */
export const PASSWORDS: readonly string[] = ["Example-pass1!", "Example1pass", "Example-pass1!@Longer#2"];
export const REFERRING: RegExp = /(?:^|[_-])ids?$|[a-z](?:Ids?|ID|Uuid)$/;
/** A reference to another object of the same kind. */
export const PEER: RegExp = /^(?:new_?)?(?:parent|manager|supervisor|depends|dependency|blocked_?by|blocker)\w*id$/i;
/** An id that the client makes up for each request. */
export const OWN_ID: RegExp =
  /^(?:client|provider)?_?(?:request|message|external|idempotency|delivery|correlation|operation)_?id$/i;
export const ANY_UUID = "00000000-0000-4000-8000-000000000001";

const LARGE = 10_000;
const TEXT_CHARS_MAX = 500;
/** The shortest word that `$id` stands for, and a long one. */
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

/** `hint` is certain, and `likely` comes from a declaration that may belong to another route. */
export function valuesOf(path: readonly string[], hint: Hint, likely: Hint, supply: Supply): PlainJson[] {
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
  // A number in a text, and the reverse, may pass where the declaration was misread.
  return distinct([...choices, ...fitting, ...(hint.type === undefined ? [texts[0]!, 1] : [])]);
}

/** Whether nothing but its presence is known of a field, so that its value is the first suspect. */
export function isVague(name: string, hint: Hint): boolean {
  const words = wordsOf(name);
  const isText = /name|title|mail|pass|description|body|content|text|message/.test(words);
  return Object.keys(hint).length === 0 && !isText && !NUMERIC.test(words) && !STOCK.test(words);
}

/** Whether an optional field can be added without naming a missing object, or locking later requests out. */
export function isHarmless(name: string, value: PlainJson | undefined): boolean {
  if (value === undefined || /^id$|pass|^(?:dry|force|skip)|^to(?:Postgres|SQL)/.test(name)) return false;
  return !REFERRING.test(name) || Array.isArray(value) || /\{\{|\$id/.test(String(value));
}

/** The body with a large amount in place of each 1 or 100 that is no key. */
export function enlarged(body: PlainJson): PlainJson {
  const replace = (name: string, value: PlainJson): PlainJson =>
    (value === 1 || value === 100) && !REFERRING.test(name) ? LARGE : value;
  return JSON.parse(JSON.stringify(body), replace) as PlainJson;
}

export function isReference(value: PlainJson): boolean {
  return typeof value === "string" && value.startsWith("{{");
}

function byName(name: string, { format, min, max }: Hint, { tag, resource, choicesOf, idsOf }: Supply): PlainJson[] {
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

/** A unique word, then one of letters alone, then a sentence. */
function textsOf(name: string, { min = 0, max = TEXT_CHARS_MAX }: Hint, tag: string): string[] {
  // The tag of an account is its name.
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
