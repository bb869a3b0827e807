/** Turns an HTTP request into a step, and keeps count of the requests that cannot become one. */
import type { PlainJson } from "../../checkers/history.ts";
import { routeOfStep, type Step } from "../flows/flow.ts";
import { findJsonProblem } from "../../runtime/files/json-syntax.ts";
import { counted } from "../../runtime/text/numbers.ts";
import type { HeaderList } from "./recorder/log.ts";
import { isPlainSegment } from "../project/harmless.ts";

export type RawRequest = {
  readonly method: string;
  /** The path and the query. */
  readonly target: string;
  readonly headers: HeaderList;
  /** The text, or the fields of a form. Null is a body that was not kept. */
  readonly body: string | HeaderList | null;
};

/** These complete "2 requests …". */
export const FOREIGN_TOKEN = "with a token that no response gave, such as one that a test signs itself";
export const FORM = "application/x-www-form-urlencoded";
export const MULTIPART = "multipart/form-data";
const UNUSABLE_BODY = "with a file, or a binary or very large body";

const BODY_LENGTH_MAX = 100_000;
const LEVELS_MAX = 50;
const ROUTES_SHOWN_MAX = 4;
/** They describe the client, the connection or its cache. */
const INCIDENTAL_HEADER =
  /^(?:sec-.*|proxy-.*|x-forwarded-.*|host|connection|keep-alive|content-length|content-encoding|transfer-encoding|expect|te|user-agent|accept-(?:encoding|language)|referer|cache-control|pragma|priority|dnt|if-none-match|if-modified-since|upgrade-insecure-requests|postman-token|traceparent|tracestate|baggage|sentry-trace)$/;

/** The step, or the reason why there is none. The fields of any form become an object. */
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

/** Undefined unless the text is a JSON object or list of a usual depth. */
export function jsonOf(text: string): PlainJson | undefined {
  return /^\s*[[{]/.test(text) && findJsonProblem(text, LEVELS_MAX) === null ? JSON.parse(text) : undefined;
}

/** Undefined for no body, and null for one that a flow cannot hold. */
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

/** The requests that were left out, by their reasons. */
export class Omissions {
  readonly #routes: Map<string, string[]> = new Map();

  /** Only the plain words of the path are kept, since the rest may be secret. */
  add(reason: string, request: string): void {
    const route = routeOfStep({ request }).replace(/(?<=\/)(?!(?::?[a-zA-Z_-]{1,24}|v\d+)(?:\/|$))[^/]+/g, ":id");
    if (!this.#routes.has(reason)) this.#routes.set(reason, []);
    this.#routes.get(reason)!.push(route);
  }

  /** Those of the application, without the tokens in their paths. */
  get writes(): string[] {
    const routes = [...this.#routes].flatMap(([reason, all]) => (reason === OTHER_ORIGINS ? [] : all));
    return routes
      .filter((route) => /^(?:POST|PUT|PATCH|DELETE) \//.test(route))
      .map((route) => route.replace(/(?<=\/)[^/]+/g, (segment) => (isPlainSegment(segment) ? segment : ":id")));
  }

  /** One for each reason. Writes are named first. */
  get lines(): string[] {
    return [...this.#routes].map(([reason, all]) => {
      const routes = [...new Set(all)].sort((x, y) => Number(x.startsWith("GET ")) - Number(y.startsWith("GET ")));
      const more = routes.length > ROUTES_SHOWN_MAX ? ` and ${routes.length - ROUTES_SHOWN_MAX} more` : "";
      return `cannot use ${counted(all.length, "request")} ${reason}: ${routes.slice(0, ROUTES_SHOWN_MAX).join(", ")}${more}`;
    });
  }
}
