/** Flows: ordered HTTP requests whose values may refer to earlier responses (docs/services/flows.md). */
import type { PlainJson } from "../../checkers/history.ts";
import { executedBy } from "../default-client/graphql.ts";
import { isSuccess, type Reply } from "../default-client/http-request.ts";
import { isWrite } from "../definition.ts";

/**
 * In the path, headers and body, `$id` is a word and `$n` a number unique to one execution of the flow. A reference
 * names an earlier step and a part of its response: `{{login.body.user.token}}`, `{{list.body.0.id}}`,
 * `{{create.headers.location}}` or `{{login.cookies.csrf}}`. A text that is one reference gets the value's JSON type.
 */
export type Step = {
  /** For references: letters, digits, `_` and `-`. */
  readonly name?: string;
  /** The method and the path, such as "PUT /articles/{{create.body.slug}}". */
  readonly request: string;
  /** How results name the step, such as "PUT /articles/:slug". Default: derived from `request`. */
  readonly route?: string;
  /** The program that receives it. Default: the first one with a port. */
  readonly to?: string;
  /** Steps with the same value share their cookies, and so do those without one. */
  readonly as?: string;
  readonly headers?: { readonly [name: string]: string };
  /** A string is sent as it is. Anything else is sent as JSON, or as a form if the content type says so. */
  readonly body?: PlainJson;
  /** Other values for the search for states, by the path of a field in the body, such as "member.role". */
  readonly choices?: { readonly [path: string]: readonly PlainJson[] };
  /** The status without faults. Default: any below 400. */
  readonly status?: number;
  /** The path to which a success redirects. `*` stands for one segment. Any other response is a failure. */
  readonly redirect?: string;
  /** Values of its response, for references such as `{{page.captures.id}}`. */
  readonly captures?: { readonly [name: string]: Capture };
  /** The statement of a setup step. Its `request` is "SQL /", and its `body` lists the parameters. */
  readonly sql?: string;
  readonly sign?: Signature;
  /** Its sender may deliver it twice, which must have the effect of once. Default: true if it is signed. */
  readonly redelivered?: boolean;
};

/** A value that follows the text `after`, up to the closing quote or the end of the word. */
export type Capture = {
  /** Default: the body. */
  readonly in?: "redirect";
  readonly after: string;
  /** Only digits match. A "number" is one in JSON too. */
  readonly type?: "digits" | "number";
  /** Of several values, the one closest to this text counts. */
  readonly near?: string;
  /** Which match counts if `near` does not decide. Default: 0. */
  readonly index?: number;
};

/** An HMAC, for which `$signature` stands in the headers. */
export type Signature = {
  /** The name of the program's variable that holds the key. */
  readonly secret: string;
  /** Default: "$body". It may also have `$time`, `$millis`, and headers such as `$(webhook-id)`. */
  readonly payload?: string;
  readonly algorithm?: "sha1" | "sha256" | "sha512";
  readonly encoding?: "hex" | "base64" | "base64url";
  /** How the variable encodes the key. Default: its text is the key. */
  readonly key?: "base64" | "hex";
};

export type Flow = {
  readonly name: string;
  /** Where it came from, for the reader. */
  readonly source?: string;
  readonly steps: readonly Step[];
};

/** The groups are the step, the part of its response, and the path in that part with a leading dot. */
export const REFERENCE: RegExp =
  /\{\{([\w-]+)\.(html(?=\.(?:input|meta|link|form|submitted)\.)|(?:captures|jar)(?=\.)|body|headers|cookies|mail|calls)((?:\.[^.{}]+)*)\}\}/g;

/** It prepares data for later steps, and is never tested itself. */
export function isSetup({ sql }: Step): boolean {
  return sql !== undefined;
}

export function methodOf({ request }: Step): string {
  return request.slice(0, request.indexOf(" "));
}

export function pathOf({ request }: Step): string {
  return request.slice(request.indexOf(" ") + 1);
}

export function routeOfStep({ route, request, sql }: Step): string {
  if (sql !== undefined) return `SQL ${sql.replace(/\s+/g, " ")}`;
  if (route !== undefined) return route;
  // The forms of two pages are different routes.
  if (/^\w+ \{\{[\w-]+\.html\./.test(request)) return request;
  const named = request.replace(
    REFERENCE,
    (_, _step, part: string, path: string) => `:${path.split(".").at(-1) || part}`,
  );
  return named.split("?")[0]!;
}

/** Its names in the account of routes: its route, or one such as "POST /graphql mutation like" for each root field. */
export function namesOf(step: Step): string[] {
  if (isSetup(step)) return [];
  const names = executedBy(pathOf(step), step.body).flatMap(({ type, name, fields }) => {
    const own = fields.filter((field) => field !== "__typename");
    return (own.length > 0 ? own : [name ?? "…"]).map((field) => `${routeOfStep(step)} ${type} ${field}`);
  });
  return names.length > 0 ? names : [routeOfStep(step)];
}

/** They have the same method, path and GraphQL operations. */
export function isSameRequest(one: Step, other: Step): boolean {
  const [own, others] = [one, other].map((step) => namesOf({ ...step, route: step.request }).join());
  return own === others;
}

/** A GraphQL query is a read, even in a POST. */
export function isWriteStep(step: Step): boolean {
  const operations = executedBy(pathOf(step), step.body);
  return isWrite(methodOf(step)) && (operations.length === 0 || operations.some(({ type }) => type === "mutation"));
}

/** The names of the steps that it refers to. */
export function referencesOf({ request, headers, body }: Step): string[] {
  const text = JSON.stringify([request, headers ?? null, body ?? null]);
  return [...new Set([...text.matchAll(REFERENCE)].map(([, name]) => name!))];
}

/** Whether this response lets the flow go on. */
export function isExpected({ status }: Step, response: Reply): boolean {
  if (status === undefined) return isSuccess(response);
  return response.status === status && (status >= 400 || isSuccess(response));
}

/** Whether the server can recognize a repetition by a header. */
export function isKeyed({ headers = {} }: Step): boolean {
  return Object.keys(headers).some((name) => /idempoten/i.test(name));
}

export function isRedelivered({ sign, redelivered }: Step): boolean {
  return redelivered ?? sign !== undefined;
}

/** Whether a step of the flow refers to the mail of this one. */
export function isMailNeeded({ steps }: Flow, { name }: Step): boolean {
  return name !== undefined && JSON.stringify(steps).includes(`{{${name}.mail`);
}

/** Percent-decodes a text. One with a malformed escape stays as it is. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
