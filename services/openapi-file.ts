/** Reads OpenAPI documents from files, in JSON or YAML. */
import { parseDocument } from "yaml";
import { shownPath, UsageError } from "../runtime/command/errors.ts";
import { findJsonProblem } from "../runtime/files/json-syntax.ts";
import { MIB, readTextFile } from "../runtime/files/text-file.ts";
import type { Foreign } from "./discovery/frameworks/framework.ts";

const BYTES_MAX = 16 * MIB;
const LEVELS_MAX = 200;
const VERSION = /^\W*(?:openapi|swagger)["']?\s*:\s*["']?\d|[{,]\s*"(?:openapi|swagger)"\s*:\s*"\d/m;

/** Returns the URL of an entry in an OpenAPI document's `servers`, with its variables replaced by their defaults. */
export function urlOf(server: Foreign): string {
  return String(server?.url).replace(/\{([^{}]*)\}/g, (_, name: string) => String(server.variables?.[name]?.default));
}

/**
 * Returns the base addresses in an OpenAPI document, each as a host and a path prefix, such as "api.example.com/v1".
 */
export function basesOf(document: Foreign): string[] {
  const parts = Object.values<Foreign>(document.paths ?? {}).flatMap((item) => [item, ...Object.values(item ?? {})]);
  const servers = [document, ...parts].flatMap((each) => (Array.isArray(each?.servers) ? each.servers : []));
  const urls = [...new Set(servers.map(urlOf))];
  if (typeof document.host === "string") urls.push(`https://${document.host}${document.basePath ?? ""}`);
  return urls
    .filter((url) => /^https?:/i.test(url) && URL.canParse(url))
    .map((url) => new URL(url).hostname + new URL(url).pathname.replace(/\/$/, ""));
}

/**
 * Returns a list with the file's OpenAPI document. The list is empty if the file is something else, such as a
 * generator's settings. Throws UsageError, with the position, if the document is malformed.
 */
export function documentsIn(file: string): unknown[] {
  const text = readTextFile(file, { bytesMax: BYTES_MAX });
  if (!VERSION.test(text)) return [];
  const complain = (what: string): never => {
    throw new UsageError(`${shownPath(file)}: ${what}\nCorrect this OpenAPI document, or give it another name.`);
  };
  const document = (/\.json$/i.test(file) ? jsonIn(text, complain) : yamlIn(text, complain)) as {
    readonly paths?: unknown;
  };
  const paths = document?.paths ?? {};
  if (typeof paths !== "object" || Array.isArray(paths)) complain("paths: expected an object.");
  return [document];
}

function jsonIn(text: string, complain: (what: string) => never): unknown {
  const problem = findJsonProblem(text, LEVELS_MAX, false);
  return problem === null ? JSON.parse(text) : complain(`line ${problem.line}: ${problem.cause}`);
}

function yamlIn(text: string, complain: (what: string) => never): unknown {
  const document = parseDocument(text, { merge: true, uniqueKeys: false, logLevel: "error" });
  const [error] = document.errors;
  if (error !== undefined) complain(`line ${error.linePos?.[0].line ?? 1}: ${error.message.split(/ at line |\n/)[0]}.`);
  try {
    return JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: 10_000 })));
  } catch (cause) {
    return complain(`an alias cannot be resolved: ${(cause as Error).message.split("\n")[0]}.`);
  }
}
