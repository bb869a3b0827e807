/** The files of a project that describe its requests: OpenAPI documents, and seeds. */
import * as fs from "node:fs";
import * as path from "node:path";
import { documentsIn } from "../openapi-file.ts";
import { MIB } from "../../runtime/text-file.ts";

/** Holds the OpenAPI documents of other services, which say nothing about the routes of this one. */
export const OUTSIDE_FOLDER = "outside";

const DEPTH_MAX = 6;
const FILES_MAX = 20_000;
const SEED_BYTES_MAX = MIB;
const SEEDS_MAX = 40;
const SKIPPED = /^(?:\..*|node_modules|coverage|vendor|fixtures|__\w+__)$/;
const DOCUMENT =
  /(?:^|[._-])(?:openapi|swagger|oas)(?:[._-][\w.-]*)?\.(?:json|ya?ml)$|^(?:api|spec|api-?docs?|api-spec)\.(?:json|ya?ml)$/i;

export type ProjectFiles = { readonly documents: readonly unknown[]; readonly seeds: readonly string[] };

/** Throws UsageError, with the place, for a malformed OpenAPI document. */
export function projectFilesOf(root: string): ProjectFiles {
  const files = filesIn(root).filter((file) => path.dirname(file) !== path.join(root, OUTSIDE_FOLDER));
  const isSeed = (file: string): boolean =>
    /seed/i.test(path.relative(root, file)) &&
    /\.(?:[cm]?[jt]s|sql|json)$/.test(file) &&
    fs.statSync(file).size <= SEED_BYTES_MAX;
  return {
    documents: files.filter((file) => DOCUMENT.test(path.basename(file))).flatMap(documentsIn),
    seeds: files.filter(isSeed).slice(0, SEEDS_MAX),
  };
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
