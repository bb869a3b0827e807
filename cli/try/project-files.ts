/** The files of a project that tell the probe about its requests: OpenAPI documents, and seeds. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseDocument } from "yaml";
import { shownPath, UsageError } from "../../runtime/errors.ts";
import { findJsonProblem } from "../../runtime/json-syntax.ts";
import { MIB, readTextFile } from "../../runtime/text-file.ts";

const DEPTH_MAX = 6;
const FILES_MAX = 20_000;
const BYTES_MAX = 16 * MIB;
const SEED_BYTES_MAX = MIB;
const SEEDS_MAX = 40;
const LEVELS_MAX = 200;
const SKIPPED = /^(?:\..*|node_modules|coverage|vendor|fixtures|__\w+__)$/;
const DOCUMENT =
  /(?:^|[._-])(?:openapi|swagger|oas)(?:[._-][\w.-]*)?\.(?:json|ya?ml)$|^(?:api|spec|api-?docs?|api-spec)\.(?:json|ya?ml)$/i;
const VERSION = /^\W*(?:openapi|swagger)["']?\s*:\s*["']?\d|[{,]\s*"(?:openapi|swagger)"\s*:\s*"\d/m;

export type ProjectFiles = { readonly documents: readonly unknown[]; readonly seeds: readonly string[] };

/** Throws UsageError, with the place, for a malformed OpenAPI document. */
export function projectFilesOf(root: string): ProjectFiles {
  const files = filesIn(root);
  const isSeed = (file: string): boolean =>
    /seed/i.test(path.relative(root, file)) &&
    /\.(?:[cm]?[jt]s|sql|json)$/.test(file) &&
    fs.statSync(file).size <= SEED_BYTES_MAX;
  return {
    documents: files.filter((file) => DOCUMENT.test(path.basename(file))).flatMap(documentsIn),
    seeds: files.filter(isSeed).slice(0, SEEDS_MAX),
  };
}

/** None if the file is something else, such as the settings of a generator. */
function documentsIn(file: string): unknown[] {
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

/** Those nearest to the root first. Links are not followed. */
function filesIn(root: string): string[] {
  const files: string[] = [];
  let folders = [root];
  for (let depth = 0; depth < DEPTH_MAX && files.length + folders.length < FILES_MAX; depth++) {
    const entries = folders.flatMap(entriesOf).filter(({ entry }) => !SKIPPED.test(entry.name));
    for (const { entry, file } of entries) if (entry.isFile()) files.push(file);
    folders = entries.filter(({ entry }) => entry.isDirectory()).map(({ file }) => file);
  }
  return files;
}

function entriesOf(folder: string): { entry: fs.Dirent; file: string }[] {
  try {
    const entries = fs.readdirSync(folder, { withFileTypes: true }).sort((x, y) => (x.name < y.name ? -1 : 1));
    return entries.map((entry) => ({ entry, file: path.join(folder, entry.name) }));
  } catch {
    return []; // it belongs to another user, as the volume of a container does
  }
}
