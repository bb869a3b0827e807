/** Finds the earlier response that supplied a value of a browser's request: a form, a redirect, a link or a script. */
import { distinct, type Match, matchesIn, NEAR_CHARS_MAX, nearest, placesOf } from "../flows/capture.ts";
import { type Capture, decoded, pathOf, type Step } from "../flows/flow.ts";
import { type Form, submittedAmong, valuesIn } from "../flows/html.ts";
import { looksRandom } from "../project/placeholders.ts";
import { barePathOf, type Field, fieldsOf, isLogin, isWrite, PASSWORD_NAME, resourceOf } from "./fields.ts";
import { singular } from "./links.ts";

export type Page = {
  readonly name: string;
  /** The request as it was sent, without references. */
  readonly plain: Step;
  readonly jar: string | undefined;
  readonly text: string;
  readonly redirect: string;
  readonly isScript: boolean;
  /** The values to extract from this response. `Pages` adds a capture whenever a later step needs one. */
  readonly captures: { [name: string]: Capture };
};

/**
 * Where to look for the origin of a value. `fits` receives the text before an occurrence of the value, and decides
 * whether that occurrence counts.
 */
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
  /**
   * For each value, the index of the first request that sent it. Later responses may only echo the value, so they are
   * not searched.
   */
  readonly #firstUses: Map<string, number> = new Map();
  /** Texts that the user typed, such as titles. They serve as labels to find the rows that the recording created. */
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

  /** Returns true if a path segment identifies a row (an id, a token or a slug), and so may differ in a replay. */
  isVariable(segment: string): boolean {
    const slug = slugOf(decoded(segment));
    const isSlug = slug !== "" && (this.#slugs.has(slug) || this.#slugs.has(slug.replace(/-[^-]*$/, "")));
    return /^\d+(?:-|$)|-\d+$/.test(segment) || isToken(segment) || isSlug;
  }

  /**
   * Returns a reference to the form input on an earlier page that supplied this field of request `i`, or undefined if
   * there is none.
   */
  inForm(i: number, { place, name, value }: Field): string | undefined {
    const { plain, jar } = this.#pages[i]!;
    if (place !== "body" || typeof value !== "string" || !mayDiffer(value) || /[{}"\\]|^\.|\.\.|\.$/.test(name))
      return undefined;
    // Blank out values that may differ in a replay, because only constant values can identify the form then.
    const fields = fieldsOf(plain).filter((each) => each.place === "body");
    const body = fields.map((each) => ({ [each.name]: mayDiffer(String(each.value)) ? "{{}}" : each.value }));
    const has = (page: Page): boolean => {
      if (page.isScript || (page.jar ?? jar) !== jar) return false;
      if (!this.#forms.has(page)) this.#forms.set(page, valuesIn(page.text, pathOf(page.plain)).forms);
      return submittedAmong(this.#forms.get(page)!, pathOf(plain), body)[name] === value;
    };
    // Take a token from the first page that has it, since it lasts for the session. Take other values, such as a
    // version, from the latest page.
    const page = looksRandom(value) ? this.#pages.slice(0, i).find(has) : this.#pages.slice(0, i).findLast(has);
    return page && `{{${page.name}.html.submitted.${name}}}`;
  }

  /**
   * Finds a field of request `i` in an earlier response, adds a capture to that page, and returns a reference to it.
   * Undefined if not found. With `needsLabel`, the capture must locate its row by a nearby text.
   */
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

  /** Returns the searches for the response that supplied a field of request `i`, the most reliable first. */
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
      // Look for a header's value in scripts too, because a build may generate operation ids that appear only there.
      if (isToken(value) || /^\{".{40}/.test(value))
        return [{ pages }, { pages: place === "header" ? before.filter(({ isScript }) => isScript) : [] }];
      if (place === "path")
        return this.isVariable(value) ? [{ pages, fits: (left) => /(?:\/|(?:slug|id)\W+)$/i.test(left) }] : [];
      return /(?:token|nonce|slug|id)\]?$/i.test(name) && value.length > 3 ? [{ pages, fits: isNamed }] : [];
    }
    if (place === "header" || value === "0") return [];
    // A small number may match by chance, so require more evidence: the same noun, the same form control, or the name
    // "id" on both sides.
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

  /**
   * Returns a capture that extracts the value from `text`, using its least ambiguous occurrence. Undefined if there is
   * none.
   */
  #captureIn(text: string, given: string | number, { fits = () => true }: Search): Capture | undefined {
    const value = String(given);
    if (!text.includes(/[a-z\d]+/i.exec(value)?.[0] ?? "")) return undefined;
    // Any character other than a letter or digit may be escaped in the page, as in HTML, JSON or a URL.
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

  /** Returns the text just before position `at`, going back only as far as it will be the same in a replay. */
  #contextOf(text: string, at: number): string {
    const left = text.slice(Math.max(0, at - NEAR_CHARS_MAX), at);
    const fixed = this.#typed
      .reduce((rest, typed) => rest.replaceAll(typed, "\n"), left)
      .replace(/[\w+/=-]{20,}(?<![^=]=)(?=\\*["'])|[\w-]*[a-z\d]/gi, (word) =>
        mayDiffer(word) || this.isVariable(word) ? "\n" : word,
      )
      .slice(-CONTEXT_CHARS_MAX);
    // Stop before the values of other attributes and fields, because they are data and may be private.
    return /(?:name=["'][^"'\n]*["'] \w+=["']|\/?[\w.-]*\\*\/|(?:&quot;|[^\w\n])?[\w.:$-]*(?:&quot;|[^\w\n,]){0,8})$/.exec(
      fixed,
    )![0];
  }

  /**
   * Returns a nearby text that identifies the value's row. Prefers a text that the user typed. With `takesAny`, falls
   * back on any text that occurs once in the page.
   */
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

/** Returns true if the text looks machine-generated, so that two equal texts are almost certainly the same value. */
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

/**
 * Returns the last meaningful word of a text, in the singular: "issue" for `/issues/`, `data-issue-id="` and
 * `time[issueId]`.
 */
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
