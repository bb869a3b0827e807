/** The files of a project that describe its requests: OpenAPI documents, seeds, and code. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { documentsIn } from "../openapi-file.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { MIB } from "../../runtime/files/text-file.ts";
import { textOf } from "./manifest.ts";

/** Holds the OpenAPI documents of other services, which say nothing about the routes of this one. */
export const OUTSIDE_FOLDER = "outside";

const DEPTH_MAX = 6;
const FILES_MAX = 20_000;
const SEED_BYTES_MAX = MIB;
const SEEDS_MAX = 40;
const CODE_BYTES_MAX = 16 * MIB;
const CODE = /\.(?:[cm]?[jt]sx?|sql|prisma|graphql|gql)$|(?:^|[\\/])package\.json$|seed.*\.json$/i;
export const ANY_CODE: RegExp = new RegExp(`${CODE.source}|\\.(?:py|e?rb|php|go|java|kt|cs|rs|exs?)$`, "i");
/** These may hold copies of the variables. */
const GENERATED = /\.(?:scenario|flows|outside|postman_\w+)\.\w+$|(?:^|[\\/])(?:dist|build|out)[\\/]/;
const PROGRAM = /\.[cm]?[jt]s$/;
const NO_PROGRAM = /[._-](?:test|spec)\.\w+$|(?:^|[\\/])(?:tests?|e2e|mocks?|examples?|docs?)[\\/]/;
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
    documents: files.filter(isDocument).flatMap(documentsIn),
    seeds: files.filter(isSeed).slice(0, SEEDS_MAX),
  };
}

/** Returns a test of whether the code that the project commits contains a text, as whole words. */
export function codeSearchOf(root: string, languages: RegExp = CODE): (text: string) => boolean {
  let code: string | undefined;
  const known = new Map<string, boolean>();
  const contains = (text: string): boolean => {
    code ??= codeOf(root, (name) => languages.test(name) || isDocument(name));
    for (let at = code.indexOf(text); at >= 0 && text !== ""; at = code.indexOf(text, at + 1))
      if (!/\w/.test(code.charAt(at - 1) + code.charAt(at + text.length))) return true;
    return false;
  };
  return (text) => known.get(text) ?? known.set(text, contains(text)).get(text)!;
}

/** The texts of the project's programs, without their tests; or of these files. */
export function sourcesOf(root: string, files?: readonly string[]): string[] {
  return (
    files?.map((file) => textOf(file)) ??
    codeOf(root, (name) => PROGRAM.test(name) && !NO_PROGRAM.test(name)).split("\0")
  );
}

/** Each file ends with a zero. */
export function codeOf(
  root: string,
  isWanted: (name: string) => boolean = (name) => CODE.test(name) || isDocument(name),
): string {
  const names = filesIn(root)
    .map((file) => path.relative(root, file))
    .filter((name) => isWanted(name) && !GENERATED.test(name));
  const { stdout } = spawnSync("git", ["check-ignore", "-z", "--stdin"], { cwd: root, input: names.join("\0") });
  const ignored = new Set(String(stdout).split("\0"));
  let code = "";
  // A project may lie in an ignored folder of another repository.
  for (const name of ignored.has("package.json") ? names : names.filter((each) => !ignored.has(each)))
    try {
      const text = code.length < CODE_BYTES_MAX ? textOf(path.join(root, name)) : "";
      // A collection may have the name of an OpenAPI document.
      if (!/"_postman_|schema\.(?:get)?postman\.com/.test(text)) code += `${text}\0`;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error; // a huge or unreadable file vouches for nothing
    }
  return code;
}

function isDocument(file: string): boolean {
  return DOCUMENT.test(path.basename(file));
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
