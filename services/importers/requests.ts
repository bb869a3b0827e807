/** Turns an HTTP request into a step, and keeps count of the requests that cannot become one. */
import type { PlainJson } from "../../checkers/history.ts";
import { routeOfStep, type Step } from "../flows/flow.ts";
import { findJsonProblem } from "../../runtime/files/json-syntax.ts";
import { counted } from "../../runtime/text/numbers.ts";
import type { HeaderList } from "./recorder/log.ts";
import { isPlainSegment } from "../project/harmless.ts";

export type RawRequest = {
  readonly method: string;
  /** The path and the query string. */
  readonly target: string;
  readonly headers: HeaderList;
  /** The body as text, or the fields of a form. Null if the body was not recorded. */
  readonly body: string | HeaderList | null;
};

/** A reason for leaving requests out. It completes a notice that begins like "cannot use 2 requests". */
export const FOREIGN_TOKEN = "with a token that no response gave, such as one that a test signs itself";
export const FORM = "application/x-www-form-urlencoded";
export const MULTIPART = "multipart/form-data";
const UNUSABLE_BODY = "with a file, or a binary or very large body";

const BODY_LENGTH_MAX = 100_000;
const LEVELS_MAX = 50;
const ROUTES_SHOWN_MAX = 4;
/** Matches headers that only describe the client, the connection or caching. They are left out of steps. */
const INCIDENTAL_HEADER =
  /^(?:sec-.*|proxy-.*|x-forwarded-.*|host|connection|keep-alive|content-length|content-encoding|transfer-encoding|expect|te|user-agent|accept-(?:encoding|language)|referer|cache-control|pragma|priority|dnt|if-none-match|if-modified-since|upgrade-insecure-requests|postman-token|traceparent|tracestate|baggage|sentry-trace)$/;

/**
 * Converts a request to a step, or returns a string with the reason why that is impossible. The fields of a form become
 * an object.
 */
export function stepOf({ method, target, headers: list, body: given }: RawRequest): Step | string {
  const headers = new Map<string, string>();
  for (const [key, text] of list) {
    const name = key.trim().toLowerCase();
    const value = text.replace(/[\r\n\0]/g, " ").trim();
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || INCIDENTAL_HEADER.test(name) || value === "") continue;
    if (name === "accept" && value.startsWith("*/*")) continue;
    headers.set(name, name === "cookie" && headers.has(name) ? `${headers.get(name)}; ${value}` : value);
  }
  const type = headers.get("content-type") ?? "";
  const body = given === null ? null : bodyOf(given, type);
  if (body === null) return UNUSABLE_BODY;
  const isText = typeof body === "string";
  if (body === undefined || (!isText && /^application\/json\b/i.test(type))) headers.delete("content-type");
  else if (!isText && /^multipart\//i.test(type)) headers.set("content-type", MULTIPART);
  return {
    request: `${method.toUpperCase()} ${target.replace(/\p{Cc}/gu, encodeURIComponent)}`,
    ...(headers.size === 0 ? {} : { headers: Object.fromEntries(headers) }),
    ...(body === undefined ? {} : { body }),
  };
}

/** Parses a JSON object or array. Returns undefined for any other text, or if it is nested deeper than `LEVELS_MAX`. */
export function jsonOf(text: string): PlainJson | undefined {
  return /^\s*[[{]/.test(text) && findJsonProblem(text, LEVELS_MAX) === null ? JSON.parse(text) : undefined;
}

/**
 * Converts a request body to the body of a step. Returns undefined if it is empty, and null if it is binary, too large
 * or has a file.
 */
function bodyOf(body: string | HeaderList, type: string): PlainJson | undefined {
  if (body.length === 0) return undefined;
  if (typeof body !== "string") return objectOf(body);
  if (body.length > BODY_LENGTH_MAX || /[\0\uFFFD]/.test(body)) return null;
  if (/^multipart\//i.test(type)) return partsOf(body);
  if (type.toLowerCase().startsWith(FORM)) return objectOf([...new URLSearchParams(body)]);
  return type === "" || /json/i.test(type) ? (jsonOf(body) ?? body) : body;
}

function partsOf(body: string): PlainJson {
  const [, ...parts] = `\n${body.trim()}`.split(`\n${/^\s*(--\S+)/.exec(body)?.[1]}`);
  const fields = parts.flatMap((part): HeaderList => {
    const [, name, value] = /\bname="([^"]*)".*?\n\r?\n(.*?)\r?$/s.exec(part) ?? [];
    return name === undefined ? [] : [[name, value!]];
  });
  return fields.length === 0 || /;\s*filename\*?=/.test(body) ? null : objectOf(fields);
}

function objectOf(fields: HeaderList): PlainJson {
  const values = new Map<string, string[]>();
  for (const [name, value] of fields) values.set(name, [...(values.get(name) ?? []), value]);
  return Object.fromEntries([...values].map(([name, all]) => [name, all.length === 1 ? all[0]! : all]));
}

export const OTHER_ORIGINS = "to other origins";

/** Collects the requests that were left out of a flow, grouped by reason. */
export class Omissions {
  readonly #routes: Map<string, string[]> = new Map();

  /**
   * Records a request that was left out. Path segments other than plain words become ":id", because they may be secret.
   */
  add(reason: string, request: string): void {
    const route = routeOfStep({ request }).replace(/(?<=\/)(?!(?::?[a-zA-Z_-]{1,24}|v\d+)(?:\/|$))[^/]+/g, ":id");
    if (!this.#routes.has(reason)) this.#routes.set(reason, []);
    this.#routes.get(reason)!.push(route);
  }

  /** The routes of the omitted write requests to the application, with tokens in their paths replaced by ":id". */
  get writes(): string[] {
    const routes = [...this.#routes].flatMap(([reason, all]) => (reason === OTHER_ORIGINS ? [] : all));
    return routes
      .filter((route) => /^(?:POST|PUT|PATCH|DELETE) \//.test(route))
      .map((route) => route.replace(/(?<=\/)[^/]+/g, (segment) => (isPlainSegment(segment) ? segment : ":id")));
  }

  /** One notice for each reason. Each names a few routes, writes first. */
  get lines(): string[] {
    return [...this.#routes].map(([reason, all]) => {
      const routes = [...new Set(all)].sort((x, y) => Number(x.startsWith("GET ")) - Number(y.startsWith("GET ")));
      const more = routes.length > ROUTES_SHOWN_MAX ? ` and ${routes.length - ROUTES_SHOWN_MAX} more` : "";
      return `cannot use ${counted(all.length, "request")} ${reason}: ${routes.slice(0, ROUTES_SHOWN_MAX).join(", ")}${more}`;
    });
  }
}
