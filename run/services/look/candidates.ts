/**
 * What a service may answer, read from its own sources: the paths and methods that stand there as text, and the fields
 * that it takes out of bodies. Only a guess: each is asked for, and what the service does not know is dropped.
 */
import type { PlainJson } from "../../../checkers/history.ts";
import { bodiesOf, fieldsIn } from "./bodies.ts";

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
};

/** `handler` is the source from the route to the next one. */
type Route = { readonly method: string; readonly path: string; readonly handler: string };

const QUOTED_PATH = "(?<quote>[\"'`])(?<path>/[\\w\\-./:*]*)\\k<quote>";
/** `app.get("/todos", …)`, as in express, fastify, koa's router and most others. */
const ROUTE = new RegExp(`\\.(?<method>get|post|put|patch|delete|all|use|route)\\s*\\(\\s*${QUOTED_PATH}`, "g");
/** `@Controller("todos")` and `@Get(":id")`, as in NestJS. */
const DECORATOR = /@(?<method>Controller|Get|Post|Put|Patch|Delete)\(\s*(?:["'`]\/?(?<path>[\w\-./:*]*)["'`])?/g;
const ANY_PATH = new RegExp(QUOTED_PATH, "g");
const SCHEMA = /\bconst\s+(\w+)\s*=\s*(?:\w+\.[oO]bject\()?\{[\s\S]{0,2000}?\}\)?;/g;
const IDEMPOTENCY_HEADER = /["'`]((?:x-)?idempotency-key)["'`]/i;
const METHODS = ["GET", "POST", "PUT", "PATCH", "DELETE"];
const WRITING = ["POST", "PUT", "PATCH"];
const CANDIDATES_MAX = 60;

/** In the order in which they are to be asked: what reads first, what deletes last. */
export function candidatesOf(sources: readonly string[]): readonly Candidate[] {
  const text = sources.join("\n");
  const routes = sources.flatMap((source) => [...calledRoutes(source), ...decoratedRoutes(source)]);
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
  return [...handlers]
    .slice(0, CANDIDATES_MAX)
    .map(([name, handler]) => ({
      ...candidateOf(name, handler, text),
      ...(patterns.some((each) => each !== name && filledIn(each) === name) ? { hasParameters: true as const } : {}),
      ...(isDoubtful(name) ? { isDoubtful: true as const } : {}),
    }))
    .sort((x, y) => METHODS.indexOf(x.method) - METHODS.indexOf(y.method));
}

function candidateOf(name: string, handler: string, text: string): Candidate {
  const [method, path] = name.split(" ") as [string, string];
  if (!WRITING.includes(method)) return { method, path, bodies: [] };
  const words = new Set(handler.match(/\w+/g));
  const schemas = [...text.matchAll(SCHEMA)].filter(([, schema]) => words.has(schema!)).map(([source]) => source);
  const own = fieldsIn([handler, ...schemas].join("\n"));
  const bodies = bodiesOf(own.size > 0 ? own : fieldsIn(text));
  const header = method === "POST" ? IDEMPOTENCY_HEADER.exec(text)?.[1] : undefined;
  return { method, path, ...(header === undefined ? {} : { headers: { [header.toLowerCase()]: "$id" } }), bodies };
}

function calledRoutes(source: string): Route[] {
  return [...source.matchAll(ROUTE)].map(({ groups, index }, i, all) => ({
    method: groups!["method"]!.toUpperCase(),
    path: groups!["path"]!,
    handler: source.slice(index, all[i + 1]?.index),
  }));
}

function decoratedRoutes(source: string): Route[] {
  let prefix = "";
  return [...source.matchAll(DECORATOR)].flatMap(({ groups, index }, i, all) => {
    const { method, path = "" } = groups as { method: string; path?: string };
    if (method === "Controller") prefix = path;
    if (method === "Controller") return [];
    const whole = `/${[prefix, path].filter((part) => part !== "").join("/")}`;
    return [{ method: method.toUpperCase(), path: whole, handler: source.slice(index, all[i + 1]?.index) }];
  });
}

function matches(pattern: string, name: string): boolean {
  const [wanted, given] = [pattern.split("/"), name.split("/")];
  return wanted.length === given.length && wanted.every((part, i) => part.startsWith(":") || part === given[i]);
}

function filledIn(path: string): string {
  return path.replace(/:\w+/g, "1").replace(/\*/g, "x");
}
