/**
 * Finds writes that appear in the source code but in no list of routes. Each is reported as untested until a flow sends
 * it.
 */
import { patternOf } from "./routes.ts";

const COMMENT = /^\s*(?:\/\/.*|\/\*[\s\S]*?\*\/)/gm;
/**
 * Matches the declaration of a write route. The receiver must be named like an app or a router, because HTTP clients
 * have the same methods.
 */
const CALL =
  /\b(?:app|server|fastify|\w*[rR]outer|\w*[rR]outes?)\s*\.(post|put|patch|delete)\s*\(\s*["'`](\/[\w\-./:]*)["'`]\s*,/g;
const DECORATOR = /@(Controller|Post|Put|Patch|Delete)\(\s*(?:["'`]([\w\-./:]*)["'`]\s*)?\)/g;
const SELECTOR = "(?:action|op|operation|command|cmd|intent|mode|type|kind|event)";
const COMPARED = new RegExp(`\\b(${SELECTOR})\\s*===?\\s*["'\`]([\\w.-]+)["'\`]`, "g");
const SWITCH = new RegExp(`switch\\s*\\([\\w.?]*\\b(${SELECTOR})\\)([\\s\\S]*?)(?=\\bswitch\\b|$)`, "g");

/** Returns the write routes that these source texts declare, without the prefixes under which they are mounted. */
export function writesIn(sources: readonly string[]): string[] {
  return sources.flatMap((source) => {
    const text = source.replace(COMMENT, "");
    let prefix = "";
    const decorated = [...text.matchAll(DECORATOR)].flatMap(([, name, path = ""]) => {
      if (name !== "Controller") return [[name!, `/${`${prefix}/${path}`.split("/").filter(Boolean).join("/")}`]];
      prefix = path;
      return [];
    });
    const called = [...text.matchAll(CALL)].map((match) => match.slice(1));
    return [...called, ...decorated].map(([method, path]) => `${method!.toUpperCase()} ${patternOf(path!)}`);
  });
}

/**
 * Returns true if `route` may be the route `declared`, mounted under some prefix and with any values for its
 * parameters.
 */
export function endsAs(route: string, declared: string): boolean {
  const [method, ...given] = partsOf(route);
  const [wanted, ...own] = partsOf(declared);
  const last = given.slice(given.length - own.length);
  return (
    method === wanted && given.length >= own.length && own.every((part, i) => part.includes(":") || part === last[i])
  );
}

function partsOf(route: string): string[] {
  const [method, path = ""] = route.split(/[ ?]/);
  return [method!, ...path.split("/").filter(Boolean)];
}

/**
 * Returns the branches among which a handler's source chooses by a value in the request, each in the form
 * "action=refund".
 */
export function actionsIn(handler: string): string[] {
  const cases = [...handler.matchAll(SWITCH)].flatMap(([, name, body]) =>
    [...body!.matchAll(/\bcase\s*["'`]([\w.-]+)["'`]/g)].map(([, value]) => [name!, value!]),
  );
  const isGiven = (name: string): boolean =>
    new RegExp(
      `\\b(?:params|body|query)\\??\\.${name}\\b|\\b${name}\\b[^{}]*\\}\\s*=\\s*[\\w.]*\\b(?:params|body|query)\\b`,
    ).test(handler);
  const all = [...[...handler.matchAll(COMPARED)].map((match) => match.slice(1)), ...cases];
  return [...new Set(all.filter(([name]) => isGiven(name!)).map((pair) => pair.join("=")))];
}
