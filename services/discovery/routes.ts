/**
 * Lists the routes of a service. They come from its framework, or else from its OpenAPI document. Without either, they
 * are guessed from the paths and methods in its source code, and wrong guesses are dropped later.
 */
import { routeOfStep, type Step } from "../flows/flow.ts";
import type { DeclaredRoute } from "./frameworks/framework.ts";
import { type Field, fieldsOfSchema } from "./hints.ts";
import type { Operation } from "./openapi.ts";
import type { Sources } from "./sources.ts";
import { kindOf } from "./words.ts";

export type Route = {
  readonly method: string;
  /** The path, with each parameter written as a colon and a name, as in "/todos/:id". */
  readonly path: string;
  /** The fields that the request body is believed to have. */
  readonly fields: readonly Field[];
  /** The required query parameters. */
  readonly query?: readonly Field[];
  readonly isForm?: boolean;
  /** True if only the source code or a wildcard suggests that the route exists. */
  readonly isGuessed?: boolean;
  /**
   * True for a guessed route that counts as existing only if a request succeeds. If the guess is wrong, another route's
   * handler may take the path as a parameter, so an error response proves nothing.
   */
  readonly isDoubtful?: boolean;
  /** True if the handler may read the body as plain text. */
  readonly mayTakeText?: boolean;
  /**
   * Set if the route represents a GraphQL operation. `method` and `path` then only describe its purpose, and are not
   * sent.
   */
  readonly graphql?: { readonly endpoint: string; readonly name: string; readonly query: string };
};

/** A route declaration found in the source code. `handler` is the text from this declaration to the next. */
type Call = { readonly method: string; readonly path: string; readonly handler: string };

const QUOTED_PATH = "(?<quote>[\"'`])(?<path>/[\\w\\-./:*]*)\\k<quote>";
/** Matches a route declaration such as `app.get("/todos", …)`, the form that most routers use. */
const CALL = new RegExp(`\\.(?<method>get|post|put|patch|delete|all|use|route)\\s*\\(\\s*${QUOTED_PATH}`, "g");
const ANY_PATH = new RegExp(QUOTED_PATH, "g");
export const METHODS: readonly string[] = ["GET", "POST", "PUT", "PATCH", "DELETE"];
const WITH_BODY = ["POST", "PUT", "PATCH"];
const GUESSES_MAX = 60;
const WILDCARD = /\/?\{?\/?(?:\*|\(\.[*+]\)|:\w+(?:[*+]|[({]\.?[*+][)}])).*/;
/** Matches a path literal after `==`, `===` or `case`, as in a handler that dispatches on the request's path. */
const COMPARED = new RegExp(`(?:===?|\\bcase)\\s*${QUOTED_PATH}`, "g");
/**
 * Matches a path parameter such as `:id`, including a pattern as in `:id(\d+)` or `:id{[0-9]+}`, and a modifier such as
 * `?`.
 */
const PARAMETER = /(:\w+)(?:\((?:[^()]|\([^()]*\))*\)|\{(?![/.])(?:[^{}]|\{[^{}]*\})*\})?[?+*]?/g;
/** Matches path segments that name no resource, such as "api", "v1" or a parameter. */
const FILLER = /^(?::.*|api|v\d+|admin|create|add|new|update|edit|delete|remove|list|all|get|my|mine)?$/i;

export function routesOf(
  sources: Sources,
  declared: readonly DeclaredRoute[] = [],
  operations: readonly Operation[] = [],
): readonly Route[] {
  const calls = sources.files.flatMap(callsIn);
  const live = ofDeclared(
    declared.filter(({ isMounted }) => isMounted !== true),
    calls,
    sources,
  ).map((route) => described(route, operations));
  const documented = operations.filter(({ method }) => METHODS.includes(method));
  const known =
    live.length > 0 ? live : documented.map(({ prefix, ...each }) => ({ ...each, path: prefix + each.path }));
  const routes: Route[] = known.length > 0 ? known : guessed(calls, sources);
  routes.push(...compared(routes, declared, sources));
  // Always try GET /, because middleware, such as a static file server, may serve it.
  if (!routes.some((route) => nameOf(route) === "GET /"))
    routes.unshift({ method: "GET", path: "/", fields: [], isGuessed: true });
  return routes.sort((x, y) => METHODS.indexOf(x.method) - METHODS.indexOf(y.method));
}

export function nameOf({ method, path }: Pick<Route, "method" | "path">): string {
  return `${method} ${path}`;
}

export function parametersOf(path: string): string[] {
  return [...path.matchAll(/:(\w+)/g)].map(([, name]) => name!);
}

/** Returns the kind of resource that a path is about, such as "comment" for /articles/:slug/comments/:id. */
export function resourceOf(path: string): string {
  return kindOf(path.split("/").findLast((segment) => !FILLER.test(segment)) ?? "");
}

/**
 * Returns true if `name`, a request or another pattern, matches the route `pattern`. Both have the form "GET
 * /todos/:id", or both are bare paths.
 */
export function matches(pattern: string, name: string): boolean {
  const [wanted, given] = [pattern, name].map((each) => each.replace(/\/?(?:\?.*)?$/, "").split("/")) as [
    string[],
    string[],
  ];
  return wanted.length === given.length && wanted.every((part, i) => part.includes(":") || part === given[i]);
}

/**
 * Returns the route that a step belongs to: its declared route if `routes` has it, or else the matching route with the
 * fewest parameters. Without a match, returns the route name derived from the step itself.
 */
export function routeAmong(routes: readonly string[], step: Step): string {
  if (step.route !== undefined && routes.includes(step.route)) return step.route;
  const fitting = routes.filter((route) => matches(route, step.request));
  return fitting.sort((x, y) => x.split(":").length - y.split(":").length)[0] ?? routeOfStep(step);
}

export function isWildcard({ path }: DeclaredRoute): boolean {
  return WILDCARD.test(path);
}

/** Returns the part of a route's path before its wildcard. */
export function stemOf({ path }: DeclaredRoute): string {
  return patternOf(path.replace(WILDCARD, ""));
}

/**
 * Returns true if `route` is served by `handler`, which is either a wildcard such as "ALL /api/*" or a GraphQL
 * endpoint.
 */
export function isBehind(handler: string, route: string): boolean {
  const [wanted, stem = "", ...operation] = handler.split(" ");
  if (!stem.endsWith("/*")) return route.startsWith(`${handler} `);
  if (operation.length > 0) return route.endsWith(` ${operation.join(" ")}`);
  const [method, path = ""] = route.split(" ");
  const pattern = `${wanted === "ALL" ? method : wanted} ${stem.slice(0, -2)}`;
  return matches(pattern, `${method} ${path.split("/").slice(0, pattern.split("/").length).join("/")}`);
}

/**
 * Guesses POST routes that the framework does not list, from path literals that the source code compares with
 * something. Handlers that dispatch requests themselves have such routes.
 */
function compared(known: readonly Route[], declared: readonly DeclaredRoute[], sources: Sources): Route[] {
  const mounts = declared.filter(({ isMounted }) => isMounted).map(stemOf);
  const paths = [...sources.text.matchAll(COMPARED)].map(({ groups }) => patternOf(groups!["path"]!));
  return [...new Set(["", ...mounts].flatMap((mount) => paths.map((path) => mount + path)))]
    .filter(
      (path) => declared.length > 0 && !known.some((route) => route.method !== "GET" && matches(route.path, path)),
    )
    .slice(0, GUESSES_MAX)
    .map((path) => ({ method: "POST", path, fields: [], isGuessed: true, isDoubtful: true }));
}

function ofDeclared(declared: readonly DeclaredRoute[], calls: readonly Call[], sources: Sources): Route[] {
  const byName = new Map<string, DeclaredRoute[]>();
  for (const route of declared) {
    // A wildcard for all methods yields no route here. `hiddenHandlers` reports it as untested.
    const methods = route.method !== "ALL" ? [route.method] : route.path.includes("*") ? [] : methodsOf(route, calls);
    for (const method of methods.filter((each) => METHODS.includes(each))) {
      const name = `${method} ${encodeURI(patternOf(route.path).replace(/^\/?/, "/"))}`;
      byName.set(name, [...(byName.get(name) ?? []), route]);
    }
  }
  return [...byName].map(([name, same]) => {
    const [method, path] = name.split(" ") as [string, string];
    const isGuessed = same.every((each) => each.method === "ALL" || each.path.includes("*"));
    if (!WITH_BODY.includes(method)) return { method, path, fields: [], isGuessed };
    const own = same.flatMap(({ handlers }) => handlers.slice(-1).map(String)).join("\n");
    // Also find the route's declaration in the source code. It names the validation schema, which the text of the
    // middleware function does not.
    const fitting = calls.filter((each) => each.method === method && same[0]!.path.endsWith(each.path));
    const [best, second] = fitting.sort((x, y) => y.path.length - x.path.length);
    const call = best === undefined || best.path === second?.path ? "" : best.handler;
    const all = [fieldsOfSchema(same[0]!.schema), sources.fieldsOf(own), sources.fieldsOf(call)];
    const mayTakeText = /\.(?:text\(|on\(["']data|pipe\(|body\b)|for await/.test(own + call);
    return { method, path, fields: all.find((each) => each.length > 0) ?? [], isGuessed, mayTakeText };
  });
}

/**
 * Returns the methods to try for a handler that is registered for all methods: GET, POST, and any that its source
 * mentions.
 */
function methodsOf({ path, handlers }: DeclaredRoute, calls: readonly Call[]): string[] {
  const own = calls.filter((each) => each.method === "ALL" && path.endsWith(each.path));
  const source = [...handlers, ...own.map(({ handler }) => handler)].join();
  return METHODS.filter(
    (each) => each === "GET" || each === "POST" || new RegExp(`\\b${each}\\b(?! \\w)`).test(source),
  );
}

/**
 * Returns the path literals in the source code that are not part of a route declaration. A literal may start with a
 * method, as in "PUT /a".
 */
export function loosePaths({ text }: Sources): string[] {
  const found = text.replace(CALL, "").matchAll(/["'`](?:[A-Z]+ )?(\/[\w\-./:]+)["'`]/g);
  return [...new Set([...found].map(([, path]) => path!))].slice(0, GUESSES_MAX);
}

/**
 * Adds to a route the body fields and query parameters of its OpenAPI operation. Paths are matched by their ending,
 * because the document may omit a prefix.
 */
function described(route: Route, operations: readonly Operation[]): Route {
  const shapeOf = (path: string): string => path.replace(/:\w+/g, ":").replace(/\/$/, "");
  const [operation] = operations
    .filter(({ method, path }) => method === route.method && shapeOf(route.path).endsWith(shapeOf(path)))
    .filter(({ path }) => parametersOf(path).length === parametersOf(route.path).length)
    .filter(({ path }) => resourceOf(path) === resourceOf(route.path))
    .sort((x, y) => y.path.length - x.path.length);
  if (operation === undefined) return route;
  const { fields, query, isForm } = operation;
  return { ...route, query, isForm, ...(fields.length > 0 ? { fields } : {}) };
}

function guessed(calls: readonly Call[], sources: Sources): Route[] {
  const { text } = sources;
  const isMount = ({ method }: Call): boolean => method === "USE" || method === "ROUTE";
  const mounts = ["", ...calls.filter(isMount).map(({ path }) => path.replace(/\/$/, ""))];
  const handlers = new Map([["GET /", ""]]);
  const patterns: string[] = [];
  for (const { method, path, handler } of calls.filter((call) => !isMount(call)))
    for (const mount of mounts)
      for (const each of method === "ALL" ? ["GET", "POST"] : [method]) {
        patterns.push(patternOf(`${each} ${path === "/" && mount !== "" ? mount : mount + path}`));
        handlers.set(patterns.at(-1)!, handler);
      }
  // A service without a router compares paths and methods itself, so combine the method and path literals in its
  // source.
  const named = WITH_BODY.filter((method) => new RegExp(`["'\`]${method}["'\`]`).test(text));
  const others = new Set(["/", ...[...text.matchAll(ANY_PATH)].map(({ groups }) => patternOf(groups!["path"]!))]);
  const known = new Set([...handlers.keys()].map((each) => each.slice(each.indexOf(" ") + 1)));
  if (calls.length === 0)
    for (const path of others)
      for (const method of ["GET", ...(named.length > 0 ? named : ["POST"])]) handlers.set(`${method} ${path}`, "");
  else for (const path of others) if (!known.has(path)) handlers.set(`GET ${path}`, "");
  return [...handlers].slice(0, GUESSES_MAX).map(([name, handler]) => {
    const [method, path] = name.split(" ") as [string, string];
    const isDoubtful =
      (mounts.length > 1 || !patterns.includes(name)) && patterns.some((each) => each !== name && matches(each, name));
    const fields = WITH_BODY.includes(method) ? sources.fieldsOf(handler) : [];
    return { method, path, fields, isGuessed: true, isDoubtful, mayTakeText: true };
  });
}

function callsIn(source: string): Call[] {
  return [...source.matchAll(CALL)].map(({ groups, index }, i, all) => ({
    method: groups!["method"]!.toUpperCase(),
    path: groups!["path"]!,
    handler: source.slice(index, all[i + 1]?.index),
  }));
}

export function patternOf(path: string): string {
  return path
    .replace(PARAMETER, "$1")
    .replace(/\*\w*|\(\.\*\)/g, "x")
    .replace(/[{}]/g, "");
}
