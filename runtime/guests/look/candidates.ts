/**
 * What a service may answer, read from its own sources: the paths and methods that stand there as text, and the fields
 * that it takes out of bodies. Only a guess: each is asked for, and what the service does not know is dropped.
 */

export type Candidate = {
  readonly method: string;
  /** With a value in the place of each parameter: "/todos/1" for "/todos/:id". */
  readonly path: string;
  /** The body has the word that stands for its value in each of these fields; none: the body is the word itself. */
  readonly fields: readonly string[];
};

const QUOTED_PATH = "(?<quote>[\"'`])(?<path>/[\\w\\-./:*]*)\\k<quote>";
/** `app.get("/todos", …)`, as in express, fastify, koa's router and most others. */
const ROUTE = new RegExp(`\\.(?<method>get|post|put|patch|delete|all|use)\\s*\\(\\s*${QUOTED_PATH}`, "g");
const ANY_PATH = new RegExp(QUOTED_PATH, "g");
const WRITING = ["POST", "PUT", "PATCH"];
const BODY = "(?:req|request|ctx|c|context)(?:\\.req|\\.request)?\\.body";
const FIELD = new RegExp(`${BODY}\\??\\.(\\w+)`, "g");
const FIELDS = new RegExp(`\\{([^{}]*)\\}\\s*=\\s*(?:await\\s+)?${BODY}\\b`, "g");
const CANDIDATES_MAX = 60;

/** In the order in which they are to be asked: what reads first, what deletes last. */
export function candidatesOf(sources: readonly string[]): readonly Candidate[] {
  const text = sources.join("\n");
  const fields = fieldsIn(text);
  const routes = [...text.matchAll(ROUTE)].map(({ groups }) => groups as { method: string; path: string });
  const mounts = ["", ...routes.filter(({ method }) => method === "use").map(({ path }) => path.replace(/\/$/, ""))];
  const wanted = new Set(["GET /"]);
  for (const { method, path } of routes) {
    if (method === "use") continue;
    for (const mount of mounts)
      for (const each of method === "all" ? ["GET", "POST"] : [method.toUpperCase()])
        wanted.add(`${each} ${filledIn(mount + path)}`);
  }
  // A service without a router compares paths and methods itself.
  const named = WRITING.filter((method) => new RegExp(`["'\`]${method}["'\`]`).test(text));
  const others = new Set(["/", ...[...text.matchAll(ANY_PATH)].map(({ groups }) => filledIn(groups!["path"]!))]);
  const known = new Set([...wanted].map((each) => each.slice(each.indexOf(" ") + 1)));
  if (routes.length === 0)
    for (const path of others)
      for (const method of ["GET", ...(named.length > 0 ? named : ["POST"])]) wanted.add(`${method} ${path}`);
  else for (const path of others) if (!known.has(path)) wanted.add(`GET ${path}`);
  return [...wanted]
    .slice(0, CANDIDATES_MAX)
    .map((each) => {
      const [method, path] = each.split(" ") as [string, string];
      return { method, path, fields: WRITING.includes(method) ? fields : [] };
    })
    .sort((x, y) => rank(x) - rank(y));
}

function rank({ method }: Candidate): number {
  return ["GET", "POST", "PUT", "PATCH", "DELETE"].indexOf(method);
}

function filledIn(path: string): string {
  return path.replace(/:\w+/g, "1").replace(/\*/g, "x");
}

function fieldsIn(text: string): readonly string[] {
  const fields = new Set([...text.matchAll(FIELD)].map(([, name]) => name!));
  for (const [, names] of text.matchAll(FIELDS))
    for (const name of names!.split(",")) {
      const found = /^\s*(\w+)/.exec(name);
      if (found !== null) fields.add(found[1]!);
    }
  return [...fields];
}
