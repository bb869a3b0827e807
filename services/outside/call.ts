/** Calls to outside HTTP services, as scenarios see them (docs/servers/outside.md). */
import type { PlainJson } from "../../checkers/history.ts";

export type OutsideRequest = {
  readonly method: string;
  /** Without a port, such as "api.stripe.com". */
  readonly host: string;
  /** Without the query. */
  readonly path: string;
  readonly query: { readonly [name: string]: string };
  /** Names are in lower case. */
  readonly headers: { readonly [name: string]: string };
  /** The value of JSON, the fields of a form, or else the text. Null if there is none. */
  readonly body: PlainJson;
};

export type OutsideResponse = {
  /** Default: 200. */
  readonly status?: number;
  readonly headers?: { readonly [name: string]: string };
  /** A string is sent as text, anything else as JSON. */
  readonly body?: PlainJson;
  /** Whether the call changed something, as a payment does. Default: by its method, path and status. */
  readonly hasEffect?: boolean;
};

/** A request that the service has carried out. A repetition with the same idempotency key is not another call. */
export type OutsideCall = OutsideRequest & {
  readonly response: { readonly status: number; readonly body: PlainJson };
  readonly hasEffect: boolean;
};

/** What a handler may use besides the request. It must keep no state of its own, because runs share it. */
export type OutsideContext = {
  /** The earlier calls of this run. */
  readonly calls: readonly OutsideCall[];
  /** Unique to this call, for the ids in its response. */
  readonly number: number;
};

/** The sources of responses, in the order in which they are asked. */
export type OutsideOptions = {
  /** For `server: "http"`: returns the response to a call, or undefined to leave it to the other sources. */
  readonly handler?: (request: OutsideRequest, context: OutsideContext) => OutsideResponse | undefined;
  /** For `server: "http"`: a file of responses that `seedbed record` has written, relative to the scenario. */
  readonly recorded?: string;
  /** For `server: "http"`: the OpenAPI documents of outside services, relative to the scenario. */
  readonly openapi?: readonly string[];
  /** For `server: "http"`: answers any other call with 200, the fields of its request and a new `id`. */
  readonly guesses?: boolean;
  /** For `server: "http"`: a call may take effect despite a 5xx, and idempotency keys follow all of Stripe's rules. */
  readonly strict?: boolean;
};

/** A public name. Addresses, and names that only a private network resolves, need an entry in `at`. */
export function isOutsideName(name: string): boolean {
  return /^(?:[\w-]+\.)+[a-z]{2,}$/.test(name) && !/\.(?:local|localhost|internal)$/.test(name);
}

/** A number, or a word with digits that is too long for a version such as v1, and is no date. */
export function isId(segment: string): boolean {
  if (/^\d{4}-\d\d-\d\d$/.test(segment)) return false;
  return /^\d+$|^w\d+w$|@|%40/.test(segment) || (segment.length >= 8 && /\d|^[a-z]+_[a-z]*[A-Z]/.test(segment));
}

/** The method, the host and the path, with a star in the place of each id. */
export function callRoute({ method, host, path }: Pick<OutsideRequest, "method" | "host" | "path">): string {
  const segments = path.split("/").map((segment) => (isId(segment) ? "*" : segment));
  return `${method} ${host}${segments.join("/")}`;
}

export const CALL_PATTERN: RegExp = /^(?:[A-Z]+|\*) [\w.*-]+\/[!-~]*$/;

/** In a pattern such as "POST api.stripe.com/v1/*", a star stands for any text. */
export function matchesCall(pattern: string, { method, host, path }: OutsideRequest): boolean {
  const parts = pattern.split("*").map((part) => part.replace(/[^\w]/g, "\\$&"));
  return new RegExp(`^${parts.join(".*")}$`).test(`${method} ${host}${path}`);
}

/** POSTs that only ask: logins, searches, models and telemetry. */
const ASKING =
  /\/(?:(?:access_?)?tokens?|oauth2?|introspect|\w*verify|_?search|query|completions|embeddings|moderations|envelope|traces|metrics|logs)\/?$|^api\.(?:openai|anthropic)\.com\/v1\/(?:responses|messages)$/i;

export function hasEffectByDefault({ method, host, path }: OutsideRequest, status: number): boolean {
  return status < 400 && !["GET", "HEAD", "OPTIONS"].includes(method) && !ASKING.test(`${host}${path}`);
}

/** The members of an object; none for any other value. */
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

/** Of a form or a query. The values of a repeated name are joined by commas. */
export function fieldsOf(text: string): { [name: string]: string } {
  const fields = new URLSearchParams(text);
  return Object.fromEntries([...fields.keys()].map((name) => [name, fields.getAll(name).join(",")]));
}
