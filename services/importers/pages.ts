/** Finds the earlier response that supplied a value of a browser's request: a form, a redirect, a link or a script. */
import { distinct, type Match, matchesIn, NEAR_CHARS_MAX, nearest, placesOf } from "../flows/capture.ts";
import { type Capture, decoded, pathOf, type Step } from "../flows/flow.ts";
import { type Form, submittedAmong, valuesIn } from "../flows/html.ts";
import { looksRandom } from "../project/placeholders.ts";
import { barePathOf, type Field, fieldsOf, isLogin, isWrite, PASSWORD_NAME, resourceOf } from "./fields.ts";
import { singular } from "./links.ts";

export type Page = {
  readonly name: string;
  /** As it was sent. */
  readonly plain: Step;
  readonly jar: string | undefined;
  readonly text: string;
  readonly redirect: string;
  readonly isScript: boolean;
  /** `Pages` adds those that later steps need. */
  readonly captures: { [name: string]: Capture };
};

/** `fits` gets the text before an occurrence of the value. */
type Search = {
  readonly pages: readonly Page[];
  readonly fits?: (left: string) => boolean;
  readonly needsLabel?: boolean;
};

const SMALL_NUMBER = /^\d{1,6}$/;
const TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d/;
const CONTEXT_CHARS_MAX = 48;
const OCCURRENCES_MAX = 20;

export class Pages {
  readonly #pages: readonly Page[];
  readonly #forms: Map<Page, readonly Form[]> = new Map();
  /** The first request with each value. Later responses only repeat it. */
  readonly #firstUses: Map<string, number> = new Map();
  /** What the user made up, such as titles. They label the rows that the recording has created. */
  readonly #typed: string[] = [];
  readonly #slugs: Set<string> = new Set();

  constructor(pages: readonly Page[]) {
    this.#pages = pages;
    for (const [i, { plain, redirect }] of pages.entries()) {
      const isNew = (text: string): boolean =>
        !pages.slice(0, i).some((page) => !page.isScript && page.text.includes(text));
      const isCreation = isWrite(plain) && !isLogin(plain);
      for (const field of fieldsOf(plain)) {
        const key = keyOf(field, plain);
        const text = String(field.value);
        if (this.#firstUses.has(key)) continue;
        this.#firstUses.set(key, i);
        const isLabel =
          field.place === "body" && /^(?=.*\p{L})[^{}$]{3,200}$/u.test(text) && !PASSWORD_NAME.test(field.name);
        if (!isCreation || !isLabel || !isNew(text)) continue;
        this.#typed.push(text);
        if (isNew(`/${slugOf(text)}`)) this.#slugs.add(slugOf(text));
      }
      const [, parent, child] = /^([^?]+)\/([^/?]+)\/?$/.exec(redirect) ?? [];
      if (isCreation && parent === barePathOf(plain).replace(/\/$/, "") && isNew(redirect))
        this.#slugs.add(slugOf(child!));
    }
  }

  /** Whether a segment of a path names a row, and may differ in a replay. */
  isVariable(segment: string): boolean {
    const slug = slugOf(decoded(segment));
    const isSlug = slug !== "" && (this.#slugs.has(slug) || this.#slugs.has(slug.replace(/-[^-]*$/, "")));
    return /^\d+(?:-|$)|-\d+$/.test(segment) || isToken(segment) || isSlug;
  }

  /** A reference to the hidden input of the form that request `i` submits. */
  inForm(i: number, { place, name, value }: Field): string | undefined {
    const { plain, jar } = this.#pages[i]!;
    if (place !== "body" || typeof value !== "string" || !mayDiffer(value) || /[{}"\\]|^\.|\.\.|\.$/.test(name))
      return undefined;
    // Only what stays literal selects the form in a replay.
    const fields = fieldsOf(plain).filter((each) => each.place === "body");
    const body = fields.map((each) => ({ [each.name]: mayDiffer(String(each.value)) ? "{{}}" : each.value }));
    const has = (page: Page): boolean => {
      if (page.isScript || (page.jar ?? jar) !== jar) return false;
      if (!this.#forms.has(page)) this.#forms.set(page, valuesIn(page.text, pathOf(page.plain)).forms);
      return submittedAmong(this.#forms.get(page)!, pathOf(plain), body)[name] === value;
    };
    // A token lasts as long as its session, but a version must be the latest.
    const page = looksRandom(value) ? this.#pages.slice(0, i).find(has) : this.#pages.slice(0, i).findLast(has);
    return page && `{{${page.name}.html.submitted.${name}}}`;
  }

  /** A reference to a capture, which it adds to its page. `needsLabel`: only one that finds its row by a text. */
  inText(i: number, field: Field, needsLabel: boolean = false): string | undefined {
    for (const search of this.#searchesFor(i, field))
      for (const page of search.pages) {
        const inRedirect = this.#captureIn(page.redirect, field.value, search);
        const capture: Capture | undefined = inRedirect
          ? { in: "redirect", ...inRedirect }
          : this.#captureIn(page.text, field.value, search);
        if (capture === undefined || (search.needsLabel && capture.near === undefined)) continue;
        if (needsLabel && capture.near === undefined) return undefined;
        const stem = (field.place === "path" ? "" : field.name.match(/[a-z]+/gi)?.join("_")) || "id";
        let name = stem;
        const isTaken = (): boolean => JSON.stringify(page.captures[name] ?? capture) !== JSON.stringify(capture);
        for (let n = 2; isTaken(); n++) name = `${stem}${n}`;
        page.captures[name] = capture;
        return `{{${page.name}.captures.${name}}}`;
      }
    return undefined;
  }

  /** Where the value may have come from, the most certain first. */
  #searchesFor(i: number, field: Field): Search[] {
    const { plain, jar } = this.#pages[i]!;
    const { place, name } = field;
    const value = String(field.value);
    const before = this.#pages.slice(0, Math.min(i, this.#firstUses.get(keyOf(field, plain)) ?? i));
    const pages = before.filter(({ isScript }) => !isScript);
    const latest = this.#pages
      .slice(0, i)
      .filter((page) => !page.isScript && (page.jar ?? jar) === jar)
      .reverse();
    const noun = nounOfField(field, plain);
    const isNamed = (left: string): boolean => noun !== "" && nounOf(left.slice(-CONTEXT_CHARS_MAX)) === noun;
    if (PASSWORD_NAME.test(name) && !/token/i.test(name)) return [];
    if (TIME.test(value) || (place === "body" && /(?:version|revision)\]?$/i.test(name) && SMALL_NUMBER.test(value)))
      return [{ pages: latest, fits: isNamed }];
    if (!SMALL_NUMBER.test(value)) {
      // A build may generate the ids of its operations, which only its scripts then have.
      if (isToken(value) || /^\{".{40}/.test(value))
        return [{ pages }, { pages: place === "header" ? before.filter(({ isScript }) => isScript) : [] }];
      if (place === "path")
        return this.isVariable(value) ? [{ pages, fits: (left) => /(?:\/|(?:slug|id)\W+)$/i.test(left) }] : [];
      return /(?:token|nonce|slug|id)\]?$/i.test(name) && value.length > 3 ? [{ pages, fits: isNamed }] : [];
    }
    if (place === "header" || value === "0") return [];
    // A small number needs more evidence than being equal: the same noun, the same control, or the name "id" on both sides.
    const isUnnamed = place === "path" || nounOf(name) === "";
    const isId = isUnnamed || /(?:[\W_]id|[a-z]Id|ID|pk)s?\W*$/.test(name);
    const isInUrl = (left: string): boolean => left.endsWith("/") || (place === "query" && left.endsWith("="));
    const isControl = (left: string): boolean =>
      /value=["']?$/.test(left) && /^name=["']?([^"'\s>]*)/.exec(left.slice(left.lastIndexOf("name=")))?.[1] === name;
    const isAnyId = (left: string): boolean =>
      /\b(?:id|pk)\\*["']?[:=]\s*\\*["']?$/i.test(left.slice(-CONTEXT_CHARS_MAX));
    const unnamed = isUnnamed ? pages.toReversed() : [];
    return [
      {
        pages,
        fits: (left) =>
          (isId || isInUrl(left)) && isNamed(left) && !/[>\w]\s*$/.test(left.slice(-3).replace(/_$/, "-")),
      },
      { pages: latest, fits: isControl, needsLabel: !isUnnamed },
      { pages: unnamed, fits: isAnyId, needsLabel: true },
      { pages: unnamed, fits: isAnyId },
    ];
  }

  /** Of the occurrences of the value, takes the one that is least ambiguous. */
  #captureIn(text: string, given: string | number, { fits = () => true }: Search): Capture | undefined {
    const value = String(given);
    if (!text.includes(/[a-z\d]+/i.exec(value)?.[0] ?? "")) return undefined;
    // Any symbol may be escaped.
    const start = value
      .slice(0, CONTEXT_CHARS_MAX)
      .replace(/[^a-z\d]/giu, '(?:[^a-zA-Z\\d]|&#?\\w+;|\\\\+(?:u....|["/\\\\nrt])|(?:%..){1,4})');
    const pattern = new RegExp(
      `(?<![a-zA-Z\\d])${start}${value.length > CONTEXT_CHARS_MAX ? "" : "(?![a-zA-Z\\d])"}`,
      "g",
    );
    const places = [...text.matchAll(pattern)].map(({ index }) => index).filter((at) => fits(text.slice(0, at)));
    const type = typeof given === "number" ? "number" : SMALL_NUMBER.test(value) ? "digits" : undefined;
    const candidates = places.slice(0, OCCURRENCES_MAX).flatMap((at) => {
      const base: Capture = { after: this.#contextOf(text, at), ...(type && { type }) };
      const matches = matchesIn(text, base);
      const own = matches.find((match) => match.at === at && match.value === value);
      if (own === undefined) return [];
      const values = distinct(matches);
      const index = matches.findIndex((match) => match.value === value);
      const near = this.#labelOf(text, matches, own, values.length > 1 && !type);
      return {
        capture: { ...base, ...(near && { near }), ...(index > 0 && { index }) },
        doubt: near ? -1 / values.length : values.length,
      };
    });
    return candidates.sort((x, y) => x.doubt - y.doubt)[0]?.capture;
  }

  /** The text before a value, as far back as it is the same in a replay. */
  #contextOf(text: string, at: number): string {
    const left = text.slice(Math.max(0, at - NEAR_CHARS_MAX), at);
    const fixed = this.#typed
      .reduce((rest, typed) => rest.replaceAll(typed, "\n"), left)
      .replace(/[\w+/=-]{20,}(?<![^=]=)(?=\\*["'])|[\w-]*[a-z\d]/gi, (word) =>
        mayDiffer(word) || this.isVariable(word) ? "\n" : word,
      )
      .slice(-CONTEXT_CHARS_MAX);
    // The values of other attributes and fields are data, which may be private.
    return /(?:name=["'][^"'\n]*["'] \w+=["']|\/?[\w.-]*\\*\/|(?:&quot;|[^\w\n])?[\w.:$-]*(?:&quot;|[^\w\n,]){0,8})$/.exec(
      fixed,
    )![0];
  }

  /** A text in the value's row: a typed one, or else, with `takesAny`, one that the page has once. */
  #labelOf(text: string, matches: readonly Match[], { at, end, value }: Match, takesAny: boolean): string | undefined {
    const from = Math.max(0, at - NEAR_CHARS_MAX);
    const around = text.slice(from, end + NEAR_CHARS_MAX);
    const texts = takesAny
      ? (around.match(/(?<=>\s*|[:,] ?\\?")\p{L}[\p{L}\d @.]{2,60}(?=\s*<|\\?"(?!:))/gu) ?? [])
      : [];
    const gapOf = (label: string): number =>
      Math.min(...placesOf(around, label).map((place) => Math.abs(from + place - at)));
    return [
      this.#typed.filter((typed) => around.includes(typed)),
      texts.filter((label) => !isToken(label) && placesOf(text, label).length === 1),
    ]
      .flatMap((labels) => labels.sort((x, y) => gapOf(x) - gapOf(y)))
      .find((label) => nearest(text, matches, label) === value);
  }
}

/** Whether a program has generated the text, so that two equal ones are one value. */
export function isToken(text: string): boolean {
  if (/\s|^\d{4}-\d\d-\d\d$|^\d\d:[\d:]+$|^[a-z]+\d$|^-?\d+\.\d+$/i.test(text) || SMALL_NUMBER.test(text)) return false;
  return looksRandom(text) || (text.length >= 6 && /\d|[a-z][A-Z]{2,}[a-z]|^[a-f]{8,}$/.test(text));
}

function mayDiffer(text: string): boolean {
  return /\d/.test(text) || isToken(text);
}

function slugOf(text: string): string {
  return (
    text
      .normalize("NFKD")
      .replace(/\p{M}|'/gu, "")
      .toLowerCase()
      .match(/[\p{L}\d]+/gu) ?? []
  ).join("-");
}

/** "issue" for `/issues/`, `data-issue-id="` and `time[issueId]`. */
function nounOf(text: string): string {
  const words = text.match(/[A-Z]?[a-z]+|[A-Z]+/g) ?? [];
  return singular(words.findLast((word) => !/^(?:ids?|pk|value|content|quot)$/i.test(word)) ?? "");
}

function nounOfField({ name }: Field, step: Step): string {
  return /^(?:|parent)$/.test(nounOf(name)) ? nounOf(resourceOf(step)) : nounOf(name);
}

function keyOf(field: Field, step: Step): string {
  return SMALL_NUMBER.test(String(field.value)) ? `${nounOfField(field, step)} ${field.value}` : String(field.value);
}
