/**
 * The requests that the probe sends. Routes come from the service's framework. Without a known one they are guessed from
 * the paths and methods in its sources, and those that the service does not know are dropped. Bodies are always guessed.
 */
import type { PlainJson } from "../../../checkers/history.ts";
import { bodiesOf, type Fields, fieldsIn, fieldsOfSchema } from "./bodies.ts";
import type { DeclaredRoute } from "./frameworks/framework.ts";

export type Candidate = {
  readonly method: string;
  /** With a value in the place of each parameter: "/todos/1" for "/todos/:id". */
  readonly path: string;
  readonly hasParameters?: true;
  readonly headers?: { readonly [name: string]: string };
  /** Templates of the body, the likeliest first; empty for a method without one. */
  readonly bodies: readonly PlainJson[];
  /** A wrong guess would reach the handler of another route, as its parameter. So a failure says nothing. */
  readonly isDoubtful?: true;
  /** The framework has this route, whatever the response. */
  readonly isDeclared?: true;
};

/** `handler` is the source from the route to the next one. */
type Route = { readonly method: string; readonly path: string; readonly handler: string };

const QUOTED_PATH = "(?<quote>[\"'`])(?<path>/[\\w\\-./:*]*)\\k<quote>";
/** `app.get("/todos", …)`, as in most routers. */
const ROUTE = new RegExp(`\\.(?<method>get|post|put|patch|delete|all|use|route)\\s*\\(\\s*${QUOTED_PATH}`, "g");
const ANY_PATH = new RegExp(QUOTED_PATH, "g");
const SCHEMA = /\bconst\s+(\w+)\s*=\s*(?:\w+\.[oO]bject\()?\{[\s\S]{0,2000}?\}\)?;/g;
const IDEMPOTENCY_HEADER = /["'`]((?:x-)?idempotency-key)["'`]/i;
const METHODS = ["GET", "POST", "PUT", "PATCH", "DELETE"];
const WRITING = ["POST", "PUT", "PATCH"];
const GUESSES_MAX = 60;
const DECLARED_MAX = 300;
/** `:id`, also with a pattern as in `:id(\d+)` or `:id{[0-9]+}`, or with a modifier. */
const PARAMETER = /:\w+(?:\((?:[^()]|\([^()]*\))*\)|\{(?![/.])(?:[^{}]|\{[^{}]*\})*\})?[?+*]?/g;

/** In the order in which they are to be asked: what reads first, what deletes last. */
export function candidatesOf(
  sources: readonly string[],
  declared: readonly DeclaredRoute[] = [],
): readonly Candidate[] {
  const [text, routes] = [sources.join("\n"), sources.flatMap(calledRoutes)];
  const found = ofDeclared(declared, routes, text);
  const candidates = found.length === 0 ? guessed(routes, text) : found;
  // Middleware may serve it, such as that for static files.
  if (!candidates.some(({ method, path }) => method === "GET" && path === "/"))
    candidates.unshift({ method: "GET", path: "/", bodies: [] });
  return candidates.sort((x, y) => METHODS.indexOf(x.method) - METHODS.indexOf(y.method));
}

function ofDeclared(declared: readonly DeclaredRoute[], written: readonly Route[], text: string): Candidate[] {
  const byName = new Map<string, DeclaredRoute[]>();
  for (const route of declared) {
    // A wildcard for all methods is middleware, or the handler of unknown paths.
    const methods = route.method !== "ALL" ? [route.method] : route.path.includes("*") ? [] : ["GET", "POST"];
    for (const method of methods.filter((each) => METHODS.includes(each))) {
      const name = `${method} ${encodeURI(filledIn(route.path).replace(/^\/?/, "/"))}`;
      byName.set(name, [...(byName.get(name) ?? []), route]);
    }
  }
  return [...byName].slice(0, DECLARED_MAX).map(([name, same]) => {
    const { method, path, schema } = same[0]!;
    const fields = (): Fields[] => [
      fieldsOfSchema(schema),
      fieldsOfHandler(same.flatMap(({ handlers }) => handlers.map(String)).join("\n"), text),
      // The source of a validator does not name its schema, but the call that adds the route does.
      ...written
        .filter((each) => each.method === method && path.endsWith(each.path))
        .sort((x, y) => y.path.length - x.path.length)
        .map(({ handler }) => fieldsOfHandler(handler, text)),
    ];
    const parameters = filledIn(path) === path ? {} : { hasParameters: true as const };
    return { ...candidateOf(name, fields, text), ...parameters, isDeclared: true };
  });
}

function guessed(routes: readonly Route[], text: string): Candidate[] {
  const isMount = ({ method }: Route): boolean => method === "USE" || method === "ROUTE";
  const mounts = ["", ...routes.filter(isMount).map(({ path }) => path.replace(/\/$/, ""))];
  const handlers = new Map([["GET /", ""]]);
  const patterns: string[] = [];
  for (const { method, path, handler } of routes.filter((route) => !isMount(route)))
    for (const mount of mounts)
      for (const each of method === "ALL" ? ["GET", "POST"] : [method]) {
        const pattern = `${each} ${path === "/" && mount !== "" ? mount : mount + path}`;
        handlers.set(filledIn(pattern), handler);
        patterns.push(pattern);
      }
  // A service without a router compares paths and methods itself.
  const named = WRITING.filter((method) => new RegExp(`["'\`]${method}["'\`]`).test(text));
  const others = new Set(["/", ...[...text.matchAll(ANY_PATH)].map(({ groups }) => filledIn(groups!["path"]!))]);
  const known = new Set([...handlers.keys()].map((each) => each.slice(each.indexOf(" ") + 1)));
  if (routes.length === 0)
    for (const path of others)
      for (const method of ["GET", ...(named.length > 0 ? named : ["POST"])]) handlers.set(`${method} ${path}`, "");
  else for (const path of others) if (!known.has(path)) handlers.set(`GET ${path}`, "");
  const isDoubtful = (name: string): boolean =>
    (mounts.length > 1 || !patterns.includes(name)) &&
    patterns.some((pattern) => filledIn(pattern) !== name && matches(pattern, name));
  return [...handlers].slice(0, GUESSES_MAX).map(([name, handler]) => ({
    ...candidateOf(name, () => [fieldsOfHandler(handler, text)], text),
    ...(patterns.some((each) => each !== name && filledIn(each) === name) ? { hasParameters: true as const } : {}),
    ...(isDoubtful(name) ? { isDoubtful: true as const } : {}),
  }));
}

/** `fields`: what the body may consist of, the likeliest first. */
function candidateOf(name: string, fields: () => readonly Fields[], text: string): Candidate {
  const [method, path] = name.split(" ") as [string, string];
  if (!WRITING.includes(method)) return { method, path, bodies: [] };
  const bodies = bodiesOf(fields().find(({ size }) => size > 0) ?? fieldsIn(text));
  const header = method === "POST" ? IDEMPOTENCY_HEADER.exec(text)?.[1] : undefined;
  return { method, path, ...(header === undefined ? {} : { headers: { [header.toLowerCase()]: "$id" } }), bodies };
}

/** The fields that a handler reads, and those of the schemas that it names. */
function fieldsOfHandler(handler: string, text: string): Fields {
  const words = new Set(handler.match(/\w+/g));
  const schemas = [...text.matchAll(SCHEMA)].filter(([, schema]) => words.has(schema!)).map(([source]) => source);
  return fieldsIn([handler, ...schemas].join("\n"));
}

function calledRoutes(source: string): Route[] {
  return [...source.matchAll(ROUTE)].map(({ groups, index }, i, all) => ({
    method: groups!["method"]!.toUpperCase(),
    path: groups!["path"]!,
    handler: source.slice(index, all[i + 1]?.index),
  }));
}

function matches(pattern: string, name: string): boolean {
  const [wanted, given] = [pattern.split("/"), name.split("/")];
  return wanted.length === given.length && wanted.every((part, i) => part.startsWith(":") || part === given[i]);
}

function filledIn(path: string): string {
  return path
    .replace(PARAMETER, "1")
    .replace(/\*\w*|\(\.\*\)/g, "x")
    .replace(/[{}]/g, "");
}
