/** Calls to outside HTTP services, as scenarios see them (docs/servers/outside.md). */
import type { PlainJson } from "../../checkers/history.ts";

export type OutsideRequest = {
  readonly method: string;
  /** The host name without a port, such as "api.stripe.com". */
  readonly host: string;
  /** The path without the query string. */
  readonly path: string;
  readonly query: { readonly [name: string]: string };
  /** The request headers, with names in lower case. */
  readonly headers: { readonly [name: string]: string };
  /** The request body: parsed JSON, the fields of a form, or else the text. Null if there is no body. */
  readonly body: PlainJson;
};

export type OutsideResponse = {
  /** The HTTP status. Default: 200. */
  readonly status?: number;
  readonly headers?: { readonly [name: string]: string };
  /** The response body. A string is sent as text, and any other value as JSON. */
  readonly body?: PlainJson;
  /**
   * Whether the call changed something, as a payment does. By default this is inferred from its method, path and
   * status.
   */
  readonly hasEffect?: boolean;
};

/**
 * A request that an outside service has executed, with its response. A retry with the same idempotency key does not
 * count as another call.
 */
export type OutsideCall = OutsideRequest & {
  readonly response: { readonly status: number; readonly body: PlainJson };
  readonly hasEffect: boolean;
};

/**
 * The context that a handler receives with each request. A handler must keep no state of its own, because all runs
 * share it.
 */
export type OutsideContext = {
  /** The earlier calls to outside services in this run. */
  readonly calls: readonly OutsideCall[];
  /** A number that is unique to this call, from which to build the ids in its response. */
  readonly number: number;
};

/**
 * Options for a host that emulates outside HTTP services. Its sources of responses are tried in the order listed here.
 */
export type OutsideOptions = {
  /** For `server: "http"`: returns the response to a call, or undefined to leave it to the other sources. */
  readonly handler?: (request: OutsideRequest, context: OutsideContext) => OutsideResponse | undefined;
  /** For `server: "http"`: a file of responses that `seedbed record` has written, relative to the scenario. */
  readonly recorded?: string;
  /** For `server: "http"`: the OpenAPI documents of outside services, relative to the scenario. */
  readonly openapi?: readonly string[];
  /** For `server: "http"`: responds to any other call with 200, the fields of its request and a new `id`. */
  readonly guesses?: boolean;
  /** For `server: "http"`: a call may take effect despite a 5xx, and idempotency keys follow all of Stripe's rules. */
  readonly strict?: boolean;
};

/**
 * Returns true for a public host name. IP addresses and names that only a private network resolves do not count, and
 * need an entry in the option `at`.
 */
export function isOutsideName(name: string): boolean {
  return /^(?:[\w-]+\.)+[a-z]{2,}$/.test(name) && !/\.(?:local|localhost|internal)$/.test(name);
}

/**
 * Returns true if a path segment looks like an id: a number, an email address, or a word of at least 8 characters with
 * digits or a form like "cus_aBcd". Dates and versions such as v1 do not count.
 */
export function isId(segment: string): boolean {
  if (/^\d{4}-\d\d-\d\d$/.test(segment)) return false;
  return /^\d+$|^w\d+w$|@|%40/.test(segment) || (segment.length >= 8 && /\d|^[a-z]+_[a-z]*[A-Z]/.test(segment));
}

/** Returns a call's route: its method, host and path, with "*" in place of each id. */
export function callRoute({ method, host, path }: Pick<OutsideRequest, "method" | "host" | "path">): string {
  const segments = path.split("/").map((segment) => (isId(segment) ? "*" : segment));
  return `${method} ${host}${segments.join("/")}`;
}

export const CALL_PATTERN: RegExp = /^(?:[A-Z]+|\*) [\w.*-]+\/[!-~]*$/;

/** Returns true if a request matches a pattern such as "POST api.stripe.com/v1/*", where "*" matches any text. */
export function matchesCall(pattern: string, { method, host, path }: OutsideRequest): boolean {
  const parts = pattern.split("*").map((part) => part.replace(/[^\w]/g, "\\$&"));
  return new RegExp(`^${parts.join(".*")}$`).test(`${method} ${host}${path}`);
}

/** Matches the URLs of POST requests that change nothing important: logins, searches, AI model calls and telemetry. */
const READ_ONLY_POST =
  /\/(?:(?:access_?)?tokens?|oauth2?|introspect|\w*verify|_?search|query|completions|embeddings|moderations|envelope|traces|metrics|logs)\/?$|^api\.(?:openai|anthropic)\.com\/v1\/(?:responses|messages)$/i;

export function hasEffectByDefault({ method, host, path }: OutsideRequest, status: number): boolean {
  return status < 400 && !["GET", "HEAD", "OPTIONS"].includes(method) && !READ_ONLY_POST.test(`${host}${path}`);
}

/** Returns the value if it is an object, and an empty object otherwise. */
export function membersOf(value: PlainJson | undefined): { readonly [name: string]: PlainJson } {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return isObject ? (value as { readonly [name: string]: PlainJson }) : {};
}

export function bodyOf(text: string, contentType: string = ""): PlainJson {
  if (text === "") return null;
  if (/x-www-form-urlencoded/i.test(contentType)) return fieldsOf(text);
  try {
    return /json/i.test(contentType) ? (JSON.parse(text) as PlainJson) : text;
  } catch {
    return text;
  }
}

/** Parses a URL-encoded form or query string. The values of a repeated name are joined with commas. */
export function fieldsOf(text: string): { [name: string]: string } {
  const fields = new URLSearchParams(text);
  return Object.fromEntries([...fields.keys()].map((name) => [name, fields.getAll(name).join(",")]));
}
