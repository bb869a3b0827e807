/** The routes of a JSON interface: how a method and a path find their handler, and how a request is refused. */
import type { ZodType } from "zod";

/** Becomes a response with this status and the body `{ "error": message }`. */
export class HttpError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.name = "HttpError";
    this.status = status;
  }
}

export type Request = {
  /** The groups of the route's path, decoded. */
  readonly parts: readonly string[];
  readonly query: URLSearchParams;
  /** Parsed JSON; undefined if the request has no body. */
  readonly body: unknown;
};

export type Route = {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** For example "/keys/<key>". A name in angle brackets matches any text, slashes included. */
  readonly path: string;
  /** The query parameters that it accepts. */
  readonly query?: readonly string[];
  /** Returns the body of a 200 response, or throws HttpError. */
  readonly handle: (request: Request) => unknown;
};

/** Calls the handler for a request. Throws HttpError if there is none. */
export function dispatch(routes: readonly Route[], method: string, target: string, body: unknown): unknown {
  // Not `new URL`, which would resolve ".." in a key.
  const [, path = "", search = ""] = /^([^?]*)\??(.*)$/s.exec(target)!;
  const matches = routes.flatMap((route) => {
    const match = new RegExp(`^${route.path.replace(/<\w+>/g, "(.+)")}$`).exec(path);
    return match === null ? [] : [{ route, groups: match.slice(1) }];
  });
  const found = matches.find(({ route }) => route.method === (method === "HEAD" ? "GET" : method));
  if (found === undefined) {
    const offered = (matches.length > 0 ? matches.map(({ route }) => route) : routes).map(nameOf).join(", ");
    throw new HttpError(matches.length > 0 ? 405 : 404, `No such route. Use one of: ${offered}.`);
  }
  const { route, groups } = found;
  const query = new URLSearchParams(search);
  for (const name of query.keys()) {
    if (route.query?.includes(name) !== true)
      throw new HttpError(400, `${nameOf(route)} has no parameter ${JSON.stringify(name)}.`);
  }
  return route.handle({ parts: groups.map(decoded), query, body });
}

/** Returns the body if it fits the schema, and otherwise throws HttpError 400 for its first problem. */
export function parseBody<T>(schema: ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body ?? {});
  if (result.success) return result.data;
  const { path, message } = result.error.issues[0]!;
  throw new HttpError(400, `${["body", ...path.map(String)].join(".")}: ${message}`);
}

function nameOf({ method, path }: Route): string {
  return `${method} ${path}`;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new HttpError(400, "The path is not percent-encoded UTF-8.");
  }
}
