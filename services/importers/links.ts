/**
 * Turns recorded exchanges into steps. A value that an earlier response contained becomes a reference to that response.
 *
 * For a small integer the names must match too: `/posts/1` and `post_id: 1` refer to the `id` from `POST /posts`, but
 * `stars: 1` does not.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { decoded, referencesOf, type Step } from "../flows/flow.ts";
import { looksRandom } from "../project/placeholders.ts";
import { type Field, fieldsOf, isWrite, JWT, mapFields, resourceOf } from "./fields.ts";
import type { HeaderList } from "./recorder/log.ts";
import { FOREIGN_TOKEN, jsonOf, type Omissions, type RawRequest, stepOf } from "./requests.ts";

export type Exchange = RawRequest & {
  /** The raw request body, if its bytes were recorded. */
  readonly bytes?: Buffer;
  readonly status: number;
  /** True if the application wrote to a server, such as its database, while it handled this request. */
  readonly hasWritten?: boolean;
  /** The response's headers, with names in lower case, and its body. */
  readonly response: { readonly headers: HeaderList; readonly text: string };
};

/** A step with a unique name, whose values refer to earlier responses. Its `as` identifies its cookie jar. */
export type LinkedStep = Step & { readonly name: string };

type Origin = {
  readonly reference: string;
  /** What the value denotes, in normalized form, such as "articleid" for the id of an article. */
  readonly meaning: string;
  readonly isIdentifier: boolean;
  readonly isWrite: boolean;
};

const OWN_KEY = /^(?:_?id|uuid|slug|key|code|number|pk)$/i;
const IDENTIFIER_KEY = /(?:id|slug|token|key|code|number|ref|reference|etag|cursor|version|secret|hash|location)s?$/i;
const ENVELOPE = /^(?:|data|results?|items?|payload|body|rows|records?|docs)$/i;
export const SESSION_COOKIE: RegExp = /sess|sid$|token|auth|jwt/i;
const LINKED_HEADER =
  /^(?:location|etag|authorization|x-(?!powered|ratelimit|request|response|content|frame).*|.*token)$/;
const VALUES_MAX = 2_000;

/**
 * Converts recorded exchanges to steps that refer to earlier responses. Rejected requests are left out without a
 * notice, because they test errors and have no effect.
 */
export function linked(exchanges: readonly Exchange[], omissions: Omissions): LinkedStep[] {
  const origins = new Origins();
  const steps: LinkedStep[] = [];
  const lost = new Set<string>();
  for (const [i, exchange] of exchanges.entries()) {
    const { method, target, status, response } = exchange;
    if (status < 200 || status >= 400 || method === "OPTIONS" || !target.startsWith("/")) continue;
    const plain = stepOf(exchange);
    if (typeof plain === "string" || referencesOf(plain).length > 0) {
      omissions.add(typeof plain === "string" ? plain : "with text that reads as a reference", `${method} ${target}`);
      continue;
    }
    const name = `s${i}`;
    // Do not expect a 304 in a replay, because only the recording client's cache caused it.
    const step = { name, ...origins.link(plain, name, response.headers), ...(status === 304 ? {} : { status }) };
    if (hasForeignToken(step) || [step.as ?? "", ...referencesOf(step)].some((other) => lost.has(other))) {
      omissions.add(FOREIGN_TOKEN, step.request);
      lost.add(name);
    } else steps.push(step);
    origins.learn(plain, step, response, lost.has(name));
  }
  return steps;
}

/**
 * Returns true if the step contains a literal token or session cookie: one that the application must have issued, but
 * that no recorded response supplied.
 */
export function hasForeignToken(step: Step): boolean {
  return fieldsOf(step).some(({ place, name, value }) => {
    const text = String(value).replace(/\{\{[^{}]*\}\}/g, "");
    if (JWT.test(text)) return true;
    if (place === "path" || /^Basic /i.test(text)) return false;
    if (name !== "cookie") return /^authorization$|token$/i.test(name) && looksRandom(text.replace(/^\w+ /, ""));
    return (
      step.as === undefined && cookiesIn(text).some(([key, each]) => SESSION_COOKIE.test(key) && looksRandom(each))
    );
  });
}

/** Tracks which recorded response each value came from, so that later requests can refer to that response. */
export class Origins {
  readonly #byValue: Map<string, Origin[]> = new Map();
  /** The values that the client itself chose. A response that merely echoes such a value is not its origin. */
  readonly #sent: Set<string> = new Set();
  /** For each cookie, keyed by "name=value", the step whose response set it and that step's cookie jar. */
  readonly #cookies: Map<string, { readonly step: string; readonly jar: string }> = new Map();

  link(plain: Step, name: string, responseHeaders: HeaderList): Step {
    const { cookie = "", ...others } = plain.headers ?? {};
    const resource = resourceOf(plain);
    const { headers: rest, ...step } = mapFields({ ...plain, headers: others }, (field) =>
      this.#linked(field, resource),
    );
    const cookies = cookiesIn(cookie).map(([key, value]) => ({
      key,
      value,
      set: this.#cookies.get(`${key}=${value}`),
    }));
    const isSetting = responseHeaders.some(([key]) => key === "set-cookie");
    const as = cookies.find(({ set }) => set !== undefined)?.set?.jar ?? (isSetting ? name : undefined);
    const explicit = cookies.flatMap(({ key, value, set }) => {
      if (set !== undefined) return set.jar === as || /[.{}]/.test(key) ? [] : `${key}={{${set.step}.cookies.${key}}}`;
      const text = this.#linked({ place: "header", name: key, owner: "", value: decoded(value) }, resource);
      // Drop cookies whose names begin with "_", which analytics scripts set, unless they look like session or CSRF
      // cookies.
      return text !== decoded(value)
        ? `${key}=${text}`
        : /^_(?!_?(?:host|secure|sess|csrf))/i.test(key)
          ? []
          : `${key}=${value}`;
    });
    const headers = { ...rest, ...(explicit.length === 0 ? {} : { cookie: explicit.join("; ") }) };
    return { ...step, ...(as === undefined ? {} : { as }), ...(Object.keys(headers).length === 0 ? {} : { headers }) };
  }

  /**
   * Records the values in a step's response as possible origins. `isLost` means that the step is left out of the flow,
   * so other origins of the same values are preferred.
   */
  learn(plain: Step, step: LinkedStep, { headers, text }: Exchange["response"], isLost: boolean): void {
    const wordsOf = (each: Step): string[] =>
      fieldsOf(each).map(({ value }) => String(value).replace(/^\w+ (?=\S+$)/, ""));
    const own = new Set([...wordsOf(plain), ...fieldsOf(plain).map(({ value }) => String(value))]);
    for (const { value } of fieldsOf(step)) this.#sent.add(String(value));
    let count = 0;
    const add = (path: string, key: string, owner: string, value: string): void => {
      const isIdentifier = IDENTIFIER_KEY.test(key);
      // Skip values that the response only echoes from a request. Numbers are kept, because a new row's id may equal
      // another id in its request.
      if (!/^\d+$/.test(value) && (own.has(value) || (this.#sent.has(value) && !isIdentifier))) return;
      if (value === "" || count++ >= VALUES_MAX || !(isIdentifier || isDistinctive(value))) return;
      const meaning = meaningOf(key, ENVELOPE.test(owner) ? resourceOf(step) : owner);
      const known = this.#byValue.get(value) ?? [];
      const same = known.find((origin) => origin.meaning === meaning);
      // The latest creation replaces an earlier origin of the same value, because tests that empty their database get
      // the same ids again.
      const isCreation = step.request.startsWith("POST ") && !isLost && !(own.has(value) && !OWN_KEY.test(key));
      if (
        same !== undefined &&
        (!isCreation || same.reference.startsWith(`{{${step.name}.`) || this.#isUsed(step, same))
      )
        return;
      const origin = {
        reference: `{{${step.name}.${path}}}`,
        meaning,
        isIdentifier,
        isWrite: isWrite(step) && !isLost,
      };
      this.#byValue.set(value, [...known.filter((other) => other !== same), origin]);
    };
    const visit = (value: PlainJson, path: string, key: string, owner: string): void => {
      if (typeof value === "string" || Number.isInteger(value)) add(path, key || "id", owner, String(value));
      if (typeof value !== "object" || value === null) return;
      for (const [name, item] of Object.entries(value))
        if (Array.isArray(value)) visit(item, `${path}.${name}`, key, owner);
        else if (/^[^.{}"\\/?&=%+\p{Cc}]+$/u.test(name)) visit(item, `${path}.${name}`, name, key);
    };
    visit(jsonOf(text) ?? (/^\S{1,2000}$/.test(text) ? text.replace(/^"(.*)"$/, "$1") : null), "body", "", "");
    for (const [name, value] of headers) {
      if (LINKED_HEADER.test(name) && !name.includes(".")) add(`headers.${name}`, name, "", value);
      const [key, content] = name === "set-cookie" ? (cookiesIn(value)[0] ?? []) : [];
      if (key === undefined) continue;
      this.#cookies.set(`${key}=${content}`, { step: step.name, jar: step.as! }); // a step that receives cookies always has a jar
      if (!/[.{}]/.test(key)) add(`cookies.${key}`, key, "", decoded(content!));
    }
  }

  /** Returns true if the step already refers to this origin, in which case its response only echoes the value. */
  #isUsed(step: Step, { reference }: Origin): boolean {
    return JSON.stringify(step).includes(reference);
  }

  #linked({ place, name, owner, value }: Field, resource: string): string | number {
    const wanted = place === "path" ? meaningOf("id", name) : meaningOf(name, ENVELOPE.test(owner) ? resource : owner);
    const referenceOf = (text: string): string | undefined => {
      const all = this.#byValue.get(text) ?? [];
      const named = all.findLast(({ meaning, isIdentifier }) => isIdentifier && wanted.endsWith(meaning));
      if (named !== undefined || /^-?\d{1,6}$/.test(text)) return named?.reference;
      const fitting = all.filter(({ isIdentifier }) => isDistinctive(text) || (isIdentifier && /[\d_-]/.test(text)));
      return (fitting.findLast((origin) => origin.isWrite) ?? fitting[0])?.reference;
    };
    const [, scheme, rest] = place === "header" ? (/^(\w+ )(\S+)$/.exec(String(value)) ?? []) : [];
    const credential = rest === undefined ? undefined : referenceOf(rest);
    return referenceOf(String(value)) ?? (credential === undefined ? value : scheme + credential);
  }
}

/**
 * Returns true if a value is unlikely to occur twice by chance, so that equal values can be linked regardless of their
 * field names.
 */
function isDistinctive(text: string): boolean {
  return !/^\d{4}-\d\d-\d\d/.test(text) && (/^(?:\w+ )?\S{20,}$/.test(text) || /^(?=.*\d)\S{8,}$/.test(text));
}

export function singular(word: string): string {
  return word
    .toLowerCase()
    .replace(/[^a-z]/g, "")
    .replace(/ies$/, "y")
    .replace(/(?<=ss|x|ch|sh)es$|(?<!s)s$/, "");
}

function meaningOf(key: string, owner: string): string {
  if (!OWN_KEY.test(key)) return singular(key) || key;
  return `${singular(owner).replace(/^(?:register|signup|login|signin|me|auth)$/, "user")}id`;
}

export function cookiesIn(header: string): HeaderList {
  return [...header.matchAll(/(?:^|;)\s*([^=;\s]+)=([^;]*)/g)].map(([, name, value]) => [name!, value!]);
}
