/**
 * Finds the header or query parameter that must equal one of the program's environment variables, as an API key must.
 */
import type { Step } from "../flows/flow.ts";
import { type Outcome, textOf } from "./caller.ts";
import { isDenied } from "./search.ts";
import type { Sources } from "./sources.ts";
import { distinct } from "./words.ts";

type Place = { readonly header: string; readonly prefix: string } | { readonly parameter: string };
/**
 * Where to send an API key. `secret` is the name of the environment variable, whose value is never stored in a step.
 */
type Key = Place & { readonly secret: string };

const SECRET = /key|token|secret|pass|auth|admin/i;
const UNRELATED = /[cx]srf|idempot|refresh|signature|hmac|jwt|session|cookie|^(?:db|pg|postgres|mysql|redis|smtp)/i;
const PARAMETER = /(?:query\??\.|(?:query[[(]|searchParams\.get\()["'])([\w-]+)|\{([^{}]*)\}\s*=\s*[\w.]+\.query\b/g;
const NAMES_MAX = 6;

export class Keys {
  readonly #sources: Sources;
  readonly #byRoute: Map<string, Key> = new Map();
  readonly #denials: Set<string> = new Set();

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  /**
   * Sends the step with its route's API key, if one is known. If the request is denied, searches for a key. A key is
   * correct if it is not denied, and gets a different response than a wrong value in the same place.
   */
  async send(given: Step, send: (step: Step) => Promise<Outcome>): Promise<{ step: Step; outcome: Outcome }> {
    const known = given.sign === undefined ? this.#byRoute.get(given.route!) : undefined;
    const step = known === undefined ? given : withKey(given, known);
    const outcome = await send(step);
    const denial = `${step.route} ${Object.keys(outcome.request.headers)} ${summaryOf(outcome)}`;
    if (step.sign !== undefined || !isDenied(outcome) || this.#denials.has(denial)) return { step, outcome };
    this.#denials.add(denial);
    const { env } = this.#sources;
    const secrets = likely(Object.keys(env).filter((name) => /^[!-~]+$/.test(env[name]!)));
    for (const place of secrets.length === 0 ? [] : this.#placesOf(outcome)) {
      const wrong = await send(withKey(step, { ...place, secret: secrets[0]! }, "wrong"));
      for (const secret of wrong.isCrash ? [] : secrets) {
        const keyed = withKey(step, { ...place, secret });
        const next = await send(keyed);
        if (summaryOf(next) === summaryOf(wrong) || next.response.status === 429) continue;
        // A different response is not enough: a wrong key of the right length may just get another kind of denial.
        if (isDenied(next)) continue;
        this.#byRoute.set(step.route!, { ...place, secret });
        return { step: keyed, outcome: next };
      }
    }
    return { step, outcome };
  }

  /**
   * Returns the headers and query parameters that may carry an API key. It also searches the source code, because some
   * frameworks copy the headers, which hides the reads.
   */
  #placesOf({ headersRead = [] }: Outcome): Place[] {
    const headers = likely([...headersRead, ...this.#sources.headers(/^x-|^authorization$|(?:key|token|secret)$/)]);
    const { text } = this.#sources;
    const parameters = [...text.matchAll(PARAMETER)].flatMap(([, one, all]) => one ?? all!.match(/\w+/g) ?? []);
    return [
      ...(headers.includes("authorization") || /bearer/i.test(text)
        ? [{ header: "authorization", prefix: "Bearer " }]
        : []),
      ...headers.map((header) => ({ header, prefix: "" })),
      ...likely(parameters).map((parameter) => ({ parameter })),
    ];
  }
}

function likely(names: readonly string[]): string[] {
  return distinct(names.filter((name) => SECRET.test(name) && !UNRELATED.test(name))).slice(0, NAMES_MAX);
}

function withKey(step: Step, key: Key, value = "$secret"): Step {
  const keyed = { ...step, sign: { secret: key.secret }, redelivered: false };
  return "header" in key
    ? { ...keyed, headers: { ...step.headers, [key.header]: key.prefix + value } }
    : { ...keyed, request: `${step.request}${step.request.includes("?") ? "&" : "?"}${key.parameter}=${value}` };
}

function summaryOf({ response }: Outcome): string {
  return `${response.status} ${textOf(response).replace(/[\w-]*\d[\w-]*/g, "")}`;
}
