/** Finds handlers that serve routes which no framework lists. The route report shows each such handler as untested. */
import { isWrite } from "../definition.ts";
import { jsonOrText } from "../flows/session.ts";
import { type Call, type Outcome, textOf } from "./caller.ts";
import type { DeclaredRoute, Foreign } from "./frameworks/framework.ts";
import { isBehind, isWildcard, METHODS, matches, patternOf, type Route, stemOf } from "./routes.ts";
import { isDenied } from "./search.ts";
import { graphqlRoutes, INTROSPECTION } from "./graphql.ts";

/** For each untested route, the reason why it is not tested. */
export type Gaps = { [route: string]: string };

export const UNKNOWN_PATH = "/seedbed-asks-for-what-is-not-there";

export function post(call: Call, path: string, body = "{}"): Promise<Outcome> {
  return call({ method: "POST", path, headers: { "content-type": "application/json" }, body });
}

/** Returns true if a request got the same response as `nowhere`, a request for a path that does not exist. */
export function isLikeUnknownPath({ request, response }: Outcome, nowhere: Outcome): boolean {
  const text = textOf(nowhere.response).replaceAll(UNKNOWN_PATH, request.path);
  return response.status === nowhere.response.status && textOf(response) === text;
}

/**
 * Returns the wildcard and mounted handlers that may hide write routes, and the routes with a method that discovery
 * does not send. Leaves out middleware and handlers that only respond with 404.
 */
export async function hiddenHandlers(call: Call, declared: readonly DeclaredRoute[], nowhere: Outcome): Promise<Gaps> {
  const plain = declared.filter((each) => !isWildcard(each));
  const refusers = declared.filter((each) => isWildcard(each) && each.handlers.every(onlyRefuses));
  const gaps: Gaps = {};
  for (const { method, path } of plain)
    if (isWrite(method) && ![...METHODS, "ALL", "TRACE"].includes(method) && !isCatchAll(plain, path))
      gaps[`${method} ${patternOf(path)}`] = "discovery does not send this method";
  for (const route of declared.filter((each) => isWildcard(each) && isWrite(each.method))) {
    const { method, isMounted = false, takesNext = false } = route;
    const stem = stemOf(route);
    const name = `${method} ${stem}/*`;
    if (refusers.includes(route) || (takesNext && isMounted && stem === "")) continue;
    const guarded = plain.filter((each) => isBehind(name, `${each.method} ${patternOf(each.path)}`));
    if (takesNext && guarded.some((each) => isMounted || isWrite(each.method))) {
      const outcome = await post(call, encodeURI(stem) + UNKNOWN_PATH);
      // Middleware either passes a request for an unknown path on or rejects it. Any other response comes from a hidden
      // handler.
      const status = outcome.response.status ?? 500;
      const expects404 =
        stem.includes(":") || refusers.map(stemOf).some((each) => each !== "" && stem.startsWith(each));
      const isOwnResponse = status < 300 || (status === 404 && !expects404);
      if (!isOwnResponse || isLikeUnknownPath(outcome, nowhere) || isDenied(outcome)) continue;
    }
    gaps[name] = `${isMounted ? "a mounted" : "a wildcard"} handler hides its routes`;
  }
  return gaps;
}

/**
 * Returns true if `path` is declared for every common method. That is how some frameworks list a handler for all
 * methods.
 */
function isCatchAll(declared: readonly DeclaredRoute[], path: string): boolean {
  return METHODS.every((method) => declared.some((each) => each.method === method && each.path === path));
}

/**
 * Returns the first write to one of `paths` that the service handles although no declared route matches it, or
 * undefined. A write counts as handled if it succeeds or its body is rejected, and both a GET and an unknown path get
 * another status.
 */
export async function undeclaredWrite(
  call: Call,
  declared: readonly DeclaredRoute[],
  paths: readonly string[],
): Promise<string | undefined> {
  const statusOf = async (method: string, path: string): Promise<number> => {
    const body = method === "GET" ? {} : { body: "{}" };
    return (
      (await call({ method, path, headers: { "content-type": "application/json" }, ...body })).response.status ?? 500
    );
  };
  for (const method of METHODS.filter(isWrite)) {
    const own = declared.filter((each) => !each.isMounted && [method, "ALL"].includes(each.method));
    for (const path of paths) {
      // Skip a path that a declared route matches, also with one more segment, because the route's last parameter may
      // be optional.
      if (own.some((each) => [path, `${path}/x`].some((one) => matches(patternOf(each.path), one)))) continue;
      const status = await statusOf(method, path);
      if (status >= 300 && ![400, 409, 422].includes(status)) continue;
      const sibling = path.replace(/\/[^/]+\/?$/, UNKNOWN_PATH);
      if (status !== (await statusOf(method, sibling)) && status !== (await statusOf("GET", path)))
        return `${method} ${path}`;
    }
  }
  return undefined;
}

/**
 * Finds which of `paths` are GraphQL endpoints. Returns their operations as routes, and each endpoint's mutations as
 * not yet tested. If the schema is unavailable, the endpoint as a whole is listed as untested.
 */
export async function graphqlEndpoints(
  call: Call,
  paths: readonly string[],
  ownSchema?: () => Foreign,
): Promise<{ readonly endpoints: Map<string, Gaps>; readonly operations: Route[] }> {
  const operations: Route[] = [];
  const endpoints = new Map<string, Gaps>();
  for (const path of new Set([UNKNOWN_PATH, ...paths])) {
    const ask = async (body: string): Promise<Foreign> =>
      Object(jsonOrText(textOf((await post(call, path, body)).response))).data;
    if (typeof (await ask('{"query":"{ __typename }"}'))?.__typename !== "string") continue;
    const schema = (await ask(JSON.stringify({ query: INTROSPECTION })))?.__schema ?? ownSchema?.();
    const type = schema?.mutationType;
    operations.push(...graphqlRoutes(path === UNKNOWN_PATH ? paths[0]! : path, schema));
    const fields: Foreign[] | undefined = type === null ? [] : type?.fields;
    const name = `POST ${path === UNKNOWN_PATH ? "/*" : path}`;
    const gaps = Array.isArray(fields)
      ? fields.map((each) => [`${name} mutation ${each?.name}`, "no flow sends it"])
      : [[name, "a GraphQL endpoint without introspection hides its mutations"]];
    // If even a nonexistent path responds to GraphQL, the server does so at every path.
    if (path === UNKNOWN_PATH)
      return { endpoints: new Map(["", ...paths].map((each) => [each, Object.fromEntries(gaps)])), operations };
    endpoints.set(path, Object.fromEntries(gaps));
  }
  return { endpoints, operations };
}

/**
 * Returns true if a handler's source only sends a 404 or a file, and has no branch or lookup that could do anything
 * else.
 */
function onlyRefuses(handler: unknown): boolean {
  const source = String(handler);
  const code = source.replace(/(["'`])(?:\\.|(?!\1)[^\\])*\1/g, "");
  return /\b404\b|not.?found|sendFile/i.test(source) && !/\b(?:if|switch|await|then|catch)\b|[?[]|&&|\|\|/.test(code);
}
