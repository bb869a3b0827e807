/** Reads .http and .rest files, in the syntax of REST Client for VS Code and of JetBrains' HTTP client. */
import * as path from "node:path";
import { parseJson } from "../../runtime/files/json-document.ts";
import { quoted, shownPath, UsageError } from "../../runtime/command/errors.ts";
import { isFile, textOf } from "../project/manifest.ts";
import { type DeclaredRequest, lenientJson } from "./declared.ts";
import type { HeaderList } from "./recorder/log.ts";
import { FORM } from "./requests.ts";

type Line = { readonly text: string; readonly number: number };
/** Returns the contents of a file that a request includes, or null if the file is missing or not allowed. */
type Include = (file: string) => string | null;

const METHODS = "GET|POST|PUT|PATCH|DELETE|HEAD|OPTIONS|CONNECT|TRACE|GRAPHQL|GRPC|WEBSOCKET";
const REQUEST_LINE = new RegExp(String.raw`^(?:(${METHODS})\s+(?=\S)|(?=https?://|\{\{|/\w|localhost\b))(.*)$`, "i");
const VARIABLE = /^@([^\s=]+)\s*=\s*(.*)$/;
const COMMENT = /^\s*(?:#|\/\/)/;
const LOCAL = /local|dev|test/i;

/** Parses the requests of one .http file. `source` names the file in messages. Throws UsageError for a syntax error. */
export function httpRequests(content: string, source: string, include: Include): DeclaredRequest[] {
  const blocks: Line[][] = [[]];
  for (const [i, text] of content.split(/\r\n|\r|\n/).entries())
    if (/^\s*###/.test(text)) blocks.push([]);
    else blocks.at(-1)!.push({ text, number: i + 1 });
  const parsed = blocks.map((lines) => blockOf(lines, source, include));
  // A variable is visible in the whole file, even before its first definition. A redefinition applies from its position
  // onwards.
  let pending: HeaderList = parsed.flatMap(({ variables }) => variables).toReversed();
  return parsed.flatMap(({ variables, request }) => {
    pending = [...pending, ...variables];
    if (request === null) return [];
    const declared = { ...request, variables: pending };
    pending = [];
    return [declared];
  });
}

/**
 * Returns a function that reads included scripts and bodies. It reads only JSON, XML, GraphQL and JavaScript files
 * below `root` or `folder`, because other files may hold secrets.
 */
export function includeFrom(folder: string, root: string): Include {
  return (name) => {
    const file = path.resolve(folder, name);
    const isInside = [root, folder].some((each) => file.startsWith(path.join(each, path.sep)));
    return isInside && /\.(?:json|xml|graphql|js)$/i.test(file) && isFile(file) ? textOf(file) : null;
  };
}

/**
 * Returns the environment variables that REST Client or JetBrains' HTTP client defines for the files in `folder`,
 * preferring a local, dev or test environment. Throws UsageError for a malformed environment file.
 */
export function httpEnvironment(folder: string, root: string): HeaderList {
  const settings = Object(lenientJson(textOf(path.join(root, ".vscode", "settings.json"))));
  const files = [...new Set([root, folder])].flatMap((each) =>
    ["http-client.env.json", "http-client.private.env.json"].map((name) => path.join(each, name)),
  );
  const documents = [
    settings["rest-client.environmentVariables"],
    ...files.filter(isFile).map((file) => lenientJson(textOf(file)) ?? parseJson(textOf(file), shownPath(file))),
  ].map(Object);
  const names = documents.flatMap(Object.keys).filter((name) => !name.startsWith("$"));
  const chosen = names.find((name) => LOCAL.test(name)) ?? names[0] ?? "";
  return ["$shared", chosen]
    .flatMap((name) => documents.flatMap((document) => Object.entries(Object(document[name]))))
    .flatMap(([name, value]) => (typeof value === "object" ? [] : [[name, String(value)] as const]));
}

function blockOf(
  all: readonly Line[],
  source: string,
  include: Include,
): { variables: HeaderList; request: Omit<DeclaredRequest, "variables"> | null } {
  const { lines, before, after } = withoutScripts(all, source, include);
  const variables: [string, string][] = [];
  let name: string | undefined;
  let at = 0;
  for (; at < lines.length; at++) {
    const text = lines[at]!.text.trim();
    const [, key, value] = VARIABLE.exec(text) ?? [];
    if (key !== undefined) variables.push([key, value!]);
    else if (COMMENT.test(text)) name = /^(?:#|\/\/)+\s*@name[\s=]+(\S+)/.exec(text)?.[1] ?? name;
    else if (text !== "" && !/^(?:import|run) \S+/.test(text)) break;
  }
  const first = lines[at];
  if (first === undefined) return { variables, request: null };
  const place = `${source}: line ${first.number}`;
  const head = { place, name, before, after };
  if (/^\s*curl /.test(first.text))
    return {
      variables,
      request: { ...head, method: "curl", url: "/", headers: [], body: "", obstacle: "in the syntax of curl" },
    };
  const [, word = "GET", start] = REQUEST_LINE.exec(first.text.trim()) ?? [];
  if (start === undefined)
    throw new UsageError(
      `${place}: expected a request such as "POST /orders", found ${quoted(first.text.trim())}. Comments begin with #.`,
    );
  let url = start;
  while (/^\s*[?&]|^\s+\/(?!\/)/.test(lines[at + 1]?.text ?? "")) url += lines[++at]!.text.trim();
  const headers: [string, string][] = [];
  // Headers end at an empty line or at the start of a JSON body, because authors often forget the empty line.
  for (at++; at < lines.length && !/^\s*(?:$|\{(?!\{)|\[)/.test(lines[at]!.text); at++) {
    const { text, number } = lines[at]!;
    const [, key, value] = /^\s*([^\s:]+)\s*:(.*)$/.exec(text) ?? [];
    if (COMMENT.test(text)) continue;
    if (key === undefined)
      throw new UsageError(
        `${source}: line ${number}: expected a header such as "Accept: text/plain". An empty line comes before the body.`,
      );
    headers.push([key, value!.trim()]);
  }
  const rest = lines.slice(at).map(({ text }) => text);
  while (rest.length > 0 && (/^\s*$/.test(rest.at(-1)!) || COMMENT.test(rest.at(-1)!) || VARIABLE.test(rest.at(-1)!))) {
    const [, key, value] = VARIABLE.exec(rest.pop()!) ?? [];
    if (key !== undefined) variables.push([key, value!.trim()]);
  }
  const method = word.toUpperCase();
  const isGraphql = method === "GRAPHQL" || headers.some((pair) => /^x-request-type,graphql$/i.test(`${pair}`));
  const request = {
    ...head,
    method: method === "GRAPHQL" ? "POST" : method,
    url: url.replace(/\s+HTTP\/[\d.]+(?: \(.*\))?\s*$/i, ""),
    headers: headers.filter(([key]) => !/^x-request-type$/i.test(key)),
    body: bodyOf(rest, headers, isGraphql, include),
    obstacle: /^(?:GRPC|WEBSOCKET)$/.test(method) ? "of other protocols than HTTP" : undefined,
  };
  return { variables, request };
}

/**
 * Separates a request's lines from its scripts: `< {% … %}` runs before it, and `> {% … %}` after it. Drops lines that
 * start with `<>` or `>>`, which name files for responses.
 */
function withoutScripts(
  all: readonly Line[],
  source: string,
  include: Include,
): { lines: Line[]; before: string; after: string } {
  const scripts = { "<": "", ">": "" };
  const lines: Line[] = [];
  for (let i = 0; i < all.length; i++) {
    const line = all[i]!;
    const [, sign, inline, file] = /^\s*([<>])\s*(?:\{%(.*)|(?<=\s)(\S+\.js)\s*$)/.exec(line.text) ?? [];
    if (sign === undefined) {
      if (!/^(?:<>|>>!?) /.test(line.text)) lines.push(line);
      continue;
    }
    let script = inline ?? `${include(file!) ?? ""}%}`;
    for (let last = script; !last.includes("%}"); script += `\n${last}`) {
      if (++i === all.length)
        throw new UsageError(`${source}: line ${line.number}: the script has no end. Close it with %}.`);
      last = all[i]!.text;
    }
    scripts[sign as "<" | ">"] += `${script.slice(0, script.indexOf("%}"))}\n`;
  }
  return { lines, before: scripts["<"], after: scripts[">"] };
}

function bodyOf(
  lines: readonly string[],
  headers: HeaderList,
  isGraphql: boolean,
  include: Include,
): DeclaredRequest["body"] {
  const pieces = lines.map((line) => {
    const file = /^<(?:@\w*)? +(\S.*?)\s*$/.exec(line)?.[1];
    return file === undefined ? line : include(file);
  });
  if (pieces.includes(null)) return null;
  const text = pieces
    .filter((piece) => !/^\s*#(?: |$)/.test(piece!))
    .join("\n")
    .trim();
  if (isGraphql) {
    const [, query = text, variables = ""] = /^(.*\})\s*\n\s*\n(\s*\{\s*".*)$/s.exec(text) ?? [];
    return { query, variables };
  }
  const isForm = headers.some(([name, value]) => /^content-type$/i.test(name) && value.startsWith(FORM));
  return isForm ? text.replace(/\s*([&=])\s*/g, "$1") : text;
}
