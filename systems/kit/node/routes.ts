/**
 * Routing for a JSON HTTP interface: finds the handler for a method and a path, and defines the errors that refuse a
 * request.
 */
import type { ZodType } from "zod";

/** An error that a handler throws to send a response with this status and the body `{ "error": message }`. */
export class HttpError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.name = "HttpError";
    this.status = status;
  }
}

export type Request = {
  /** The URL-decoded values of the placeholders in the route's path, in order. */
  readonly parts: readonly string[];
  readonly query: URLSearchParams;
  /** The request's body as parsed JSON, or undefined if it has no body. */
  readonly body: unknown;
};

export type Route = {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** The path pattern, such as "/keys/<key>". A name in angle brackets matches any nonempty text, including slashes. */
  readonly path: string;
  /** The names of the query parameters that the route accepts. Any other parameter causes status 400. */
  readonly query?: readonly string[];
  /** Returns the body of a 200 response, or throws HttpError. */
  readonly handle: (request: Request) => unknown;
};

/**
 * Calls the handler of the route that matches a request, and returns its result. Throws HttpError if no route matches.
 */
export function dispatch(routes: readonly Route[], method: string, target: string, body: unknown): unknown {
  // Split the URL by hand, because `new URL` would resolve ".." inside a key.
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

/**
 * Validates a request's body against the schema, and returns it. Throws HttpError with status 400 and the first problem
 * if it is invalid.
 */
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
