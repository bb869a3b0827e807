/** Flows: ordered HTTP requests whose values may refer to earlier responses (docs/services/flows.md). */
import type { PlainJson } from "../../checkers/history.ts";
import { executedBy } from "../default-client/graphql.ts";
import { isSuccess, type Reply } from "../default-client/http-request.ts";
import { isWrite } from "../definition.ts";

/**
 * One request of a flow. In the path, headers and body, `$id` is a word and `$n` a number, both unique to one execution
 * of the flow. A reference names an earlier step and a part of its response: `{{login.body.user.token}}`,
 * `{{list.body.0.id}}`, `{{create.headers.location}}` or `{{login.cookies.csrf}}`. A string that consists of one
 * reference gets the JSON type of the value.
 */
export type Step = {
  /** The name by which later steps refer to this step's response. It may contain letters, digits, `_` and `-`. */
  readonly name?: string;
  /** The method and the path, such as "PUT /articles/{{create.body.slug}}". */
  readonly request: string;
  /** The route under which reports list the step, such as "PUT /articles/:slug". Default: derived from `request`. */
  readonly route?: string;
  /** The program that receives the request. Default: the first program with a port. */
  readonly to?: string;
  /**
   * The account that sends the request. Steps with the same value share their cookies, and so do all steps without one.
   */
  readonly as?: string;
  readonly headers?: { readonly [name: string]: string };
  /**
   * The request body. A string is sent unchanged. Anything else is sent as JSON, or as a form if the content type says
   * so.
   */
  readonly body?: PlainJson;
  /**
   * Alternative values that the state search may try, keyed by the path of a field in the body, such as "member.role".
   */
  readonly choices?: { readonly [path: string]: readonly PlainJson[] };
  /** The expected status without faults. Default: any below 400. */
  readonly status?: number;
  /** The path to which a successful request redirects. `*` matches one segment. Any other response is a failure. */
  readonly redirect?: string;
  /** Named values to extract from the response, for references such as `{{page.captures.id}}`. */
  readonly captures?: { readonly [name: string]: Capture };
  /** The SQL statement of a setup step. Such a step has the `request` "SQL /", and its `body` lists the parameters. */
  readonly sql?: string;
  readonly sign?: Signature;
  /**
   * True if the sender may deliver the request twice, as with a webhook, which must then have the effect of one
   * delivery. Default: true if the request is signed.
   */
  readonly redelivered?: boolean;
};

/** Selects a value in a response: the text that follows `after`, up to the closing quote or the end of the word. */
export type Capture = {
  /** Where to search: "redirect" selects the URL to which the response redirects. Default: the response body. */
  readonly in?: "redirect";
  readonly after: string;
  /** If set, only digits match. With "number" the value is a JSON number, and with "digits" a string. */
  readonly type?: "digits" | "number";
  /** If several values match, the one closest to this text is used. */
  readonly near?: string;
  /** The index of the match to use if `near` does not decide. Default: 0. */
  readonly index?: number;
};

/** Describes the HMAC that replaces `$signature` in a request's headers. */
export type Signature = {
  /** The name of the program's environment variable that holds the key. */
  readonly secret: string;
  /**
   * The text to sign. Default: "$body". It may also contain `$time`, `$millis`, and headers such as `$(webhook-id)`.
   */
  readonly payload?: string;
  readonly algorithm?: "sha1" | "sha256" | "sha512";
  readonly encoding?: "hex" | "base64" | "base64url";
  /** The encoding of the key in the environment variable. Default: the variable's text is the key. */
  readonly key?: "base64" | "hex";
};

export type Flow = {
  readonly name: string;
  /** Where the flow came from. This is only a note for readers of the file. */
  readonly source?: string;
  readonly steps: readonly Step[];
};

/**
 * Matches a reference such as `{{login.body.token}}`. The groups are the step's name, the part of its response, and the
 * path in that part with a leading dot.
 */
export const REFERENCE: RegExp =
  /\{\{([\w-]+)\.(html(?=\.(?:input|meta|link|form|submitted)\.)|(?:captures|jar)(?=\.)|body|headers|cookies|mail|calls)((?:\.[^.{}]+)*)\}\}/g;

/** True for an SQL setup step, which prepares data for later steps and is never tested itself. */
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
  // Keep a path that is a reference into an HTML page, so that the forms of two pages count as different routes.
  if (/^\w+ \{\{[\w-]+\.html\./.test(request)) return request;
  const named = request.replace(
    REFERENCE,
    (_, _step, part: string, path: string) => `:${path.split(".").at(-1) || part}`,
  );
  return named.split("?")[0]!;
}

/**
 * Returns the names of a step in the route report: its route or, for GraphQL, one name such as "POST /graphql mutation
 * like" for each root field. A setup step has none.
 */
export function namesOf(step: Step): string[] {
  if (isSetup(step)) return [];
  const names = executedBy(pathOf(step), step.body).flatMap(({ type, name, fields }) => {
    const own = fields.filter((field) => field !== "__typename");
    return (own.length > 0 ? own : [name ?? "…"]).map((field) => `${routeOfStep(step)} ${type} ${field}`);
  });
  return names.length > 0 ? names : [routeOfStep(step)];
}

/** True if two steps have the same method, path and GraphQL operations. */
export function isSameRequest(one: Step, other: Step): boolean {
  const [own, others] = [one, other].map((step) => namesOf({ ...step, route: step.request }).join());
  return own === others;
}

/** True if the step may change data, judging by its method. A GraphQL query is a read, even in a POST. */
export function isWriteStep(step: Step): boolean {
  const operations = executedBy(pathOf(step), step.body);
  return isWrite(methodOf(step)) && (operations.length === 0 || operations.some(({ type }) => type === "mutation"));
}

/** Returns the names of the steps whose responses this step refers to. */
export function referencesOf({ request, headers, body }: Step): string[] {
  const text = JSON.stringify([request, headers ?? null, body ?? null]);
  return [...new Set([...text.matchAll(REFERENCE)].map(([, name]) => name!))];
}

/** True if the response is the one that the step expects, so that the flow can continue. */
export function isExpected({ status }: Step, response: Reply): boolean {
  if (status === undefined) return isSuccess(response);
  return response.status === status && (status >= 400 || isSuccess(response));
}

/** True if the step has an idempotency key header, by which the server can recognize a repetition. */
export function isKeyed({ headers = {} }: Step): boolean {
  return Object.keys(headers).some((name) => /idempoten/i.test(name));
}

export function isRedelivered({ sign, redelivered }: Step): boolean {
  return redelivered ?? sign !== undefined;
}

/** True if any step of the flow refers to the mail that this step causes. */
export function isMailNeeded({ steps }: Flow, { name }: Step): boolean {
  return name !== undefined && JSON.stringify(steps).includes(`{{${name}.mail`);
}

/** Percent-decodes a text. A text with a malformed escape is returned unchanged. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
