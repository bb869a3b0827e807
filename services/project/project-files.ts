/** Finds the files of a project that reveal valid requests: OpenAPI documents, seed files and source code. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { documentsIn } from "../openapi-file.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { MIB } from "../../runtime/files/text-file.ts";
import { textOf } from "./manifest.ts";

/**
 * The project folder with the OpenAPI documents of outside services. They do not describe the application's own routes.
 */
export const OUTSIDE_FOLDER = "outside";

const DEPTH_MAX = 6;
const FILES_MAX = 20_000;
const SEED_BYTES_MAX = MIB;
const SEEDS_MAX = 40;
const CODE_BYTES_MAX = 16 * MIB;
const CODE = /\.(?:[cm]?[jt]sx?|sql|prisma|graphql|gql)$|(?:^|[\\/])package\.json$|seed.*\.json$/i;
export const ANY_CODE: RegExp = new RegExp(`${CODE.source}|\\.(?:py|e?rb|php|go|java|kt|cs|rs|exs?)$`, "i");
/**
 * Matches generated and exported files. They may hold copies of secrets, so they do not count as the project's code.
 */
const GENERATED = /\.(?:scenario|flows|outside|postman_\w+)\.\w+$|(?:^|[\\/])(?:dist|build|out)[\\/]/;
const PROGRAM = /\.[cm]?[jt]s$/;
const NO_PROGRAM = /[._-](?:test|spec)\.\w+$|(?:^|[\\/])(?:tests?|e2e|mocks?|examples?|docs?)[\\/]/;
const SKIPPED = /^(?:\..*|node_modules|coverage|vendor|fixtures|__\w+__)$/;
const DOCUMENT =
  /(?:^|[._-])(?:openapi|swagger|oas)(?:[._-][\w.-]*)?\.(?:json|ya?ml)$|^(?:api|spec|api-?docs?|api-spec)\.(?:json|ya?ml)$/i;

export type ProjectFiles = { readonly documents: readonly unknown[]; readonly seeds: readonly string[] };

/**
 * Returns the project's OpenAPI documents and seed files. Throws UsageError, with the location, for a malformed
 * document.
 */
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

/**
 * Returns a function that tests whether the project's code contains a text as whole words. Files that git ignores are
 * not searched.
 */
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

/**
 * Returns the contents of `files` or, by default, of all the project's JavaScript and TypeScript files except tests.
 */
export function sourcesOf(root: string, files?: readonly string[]): string[] {
  return (
    files?.map((file) => textOf(file)) ??
    codeOf(root, (name) => PROGRAM.test(name) && !NO_PROGRAM.test(name)).split("\0")
  );
}

/**
 * Returns the contents of the project's wanted files as one string, each followed by a NUL character. Skips generated
 * files and files that git ignores.
 */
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
  // If even package.json is ignored, the project lies in an ignored folder of another repository. Then use all its
  // files.
  for (const name of ignored.has("package.json") ? names : names.filter((each) => !ignored.has(each)))
    try {
      const text = code.length < CODE_BYTES_MAX ? textOf(path.join(root, name)) : "";
      // Skip Postman collections, which may hold secrets and may be named like an OpenAPI document.
      if (!/"_postman_|schema\.(?:get)?postman\.com/.test(text)) code += `${text}\0`;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error; // a huge or unreadable file is just skipped
    }
  return code;
}

function isDocument(file: string): boolean {
  return DOCUMENT.test(path.basename(file));
}

/** Lists the project's files, the shallowest first. Does not follow symbolic links. */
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
    return []; // the folder may belong to another user, as a container's volume does
  }
}
