/** Finds the programs of a project, as `npm start` would run them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseJson } from "../../campaign/document.ts";
import { quoted, UsageError } from "../../runtime/errors.ts";
import { MIB, readTextFile } from "../../runtime/text-file.ts";

export type Project = {
  /** The directory of the nearest package.json, or else of the first program. */
  readonly root: string;
  /** Absolute paths. */
  readonly entries: readonly string[];
  /** Where the scenario goes, without its extension. */
  readonly stem: string;
};

type Manifest = { readonly name?: unknown; readonly main?: unknown; readonly scripts?: unknown };

const SOURCE = /\.[cm]?[jt]sx?$/;
const EXTENSIONS = ["", ".ts", ".js", ".mjs", ".cjs", ".mts"];
const USUAL = ["server", "index", "main", "app"].flatMap((name) => [name, `src/${name}`]);
const SCHEMAS = ["", "db/", "sql/"].flatMap((folder) => [`${folder}schema.sql`, `${folder}init.sql`]);
const RUNNER = /^(?:node|nodemon|tsx|ts-node(?:-dev|-esm)?|bun)$/;
/** Flags of those runners whose value is a separate word. */
const WITH_VALUE = /^(?:-r|--require|--import|--loader|--env-file|--exec|--watch-path|-w|-e|--ext|-P|--project)$/;

/** With no `files`, takes them from the package.json of `folder`. Throws UsageError. */
export function projectOf(files: readonly string[], folder: string): Project {
  if (files.length > 0) {
    const entries = files.map((file) => existingFile(file, "Pass the entry file that you would run with node."));
    const first = entries[0]!;
    return { root: rootOf(path.dirname(first)) ?? path.dirname(first), entries, stem: first.replace(SOURCE, "") };
  }
  const root = rootOf(folder) ?? folder;
  const file = path.join(root, "package.json");
  const { name, main, scripts } = manifestOf(root);
  const commands = new Map(Object.entries(scripts ?? {}));
  const ofScript = (script: string): string[] => entriesOfCommand(String(commands.get(script) ?? ""));
  const wanted = [...ofScript("start"), ...ofScript("dev"), ...(typeof main === "string" ? [main] : []), ...USUAL];
  const first = wanted.map((each) => sourceOf(root, each)).find((each) => each !== null);
  if (first === undefined)
    throw new UsageError(
      `Found no entry point in ${file}: it has no start script or main file that exists. Name it: seedbed try FILE`,
    );
  const others = [...commands.keys()].filter((script) => /^(?:start:)?(?:worker|consumer|relay)s?\b/.test(script));
  const workers = others.flatMap(ofScript).flatMap((each) => sourceOf(root, each) ?? []);
  const stem = wordsOf(typeof name === "string" ? name.replace(/^@.*\//, "") : path.basename(root));
  return { root, entries: [...new Set([first, ...workers])], stem: path.join(root, stem) };
}

/** What probably creates the tables: the files of the scripts named like "db:migrate" and "db:seed", or else a schema. */
export function setupOf(root: string): string[] {
  const commands = Object.entries(manifestOf(root).scripts ?? {});
  const filesOf = (wanted: RegExp): string[] =>
    commands
      .filter(([script]) => wanted.test(script))
      .flatMap(([, command]) => entriesOfCommand(String(command)))
      .flatMap((each) => sourceOf(root, each) ?? []);
  const schemas = SCHEMAS.map((name) => path.join(root, name)).filter(isFile);
  const [tables] = [...filesOf(/^(?:db:)?migrate(?::up|:latest)?$/), ...schemas];
  return tables === undefined ? [] : [tables, ...filesOf(/^(?:db:)?seed$/).slice(0, 1)];
}

function manifestOf(root: string): Manifest {
  const file = path.join(root, "package.json");
  const text = fs.existsSync(file) ? readTextFile(file, { bytesMax: MIB }) : "{}";
  return parseJson(text, file, "Repair it, or name the entry file.") ?? {};
}

export function existingFile(text: string, advice: string): string {
  const file = path.resolve(text);
  if (isFile(file)) return file;
  throw new UsageError(`There is no file ${quoted(text)}. ${advice}`);
}

/** Lower-case words joined by "-", as names of scenarios and hosts must be. */
export function wordsOf(text: string): string {
  return (text.toLowerCase().match(/[a-z0-9]+/g) ?? ["service"]).join("-");
}

/** The file that the last runner in a shell command starts: "src/app.ts" of "tsc && tsx watch src/app.ts". */
export function entriesOfCommand(command: string): string[] {
  const words = command.split(/\s+/).map((word) => word.replace(/^["']|["']$/g, ""));
  const runner = words.findLastIndex((word) => RUNNER.test(word));
  const rest = runner < 0 ? [] : words.slice(runner + 1);
  const file = rest.find((word, i) => !/^(?:-|watch$|run$)/.test(word) && !WITH_VALUE.test(rest[i - 1] ?? ""));
  return file === undefined || file === "" ? [] : [file];
}

/** Prefers the source of a compiled file, so that explanations show the user's own lines. */
function sourceOf(root: string, file: string): string | null {
  const source = path.posix
    .normalize(file)
    .replace(/^(?:dist|build|out|lib)\/(?:src\/)?(.*?)(?:\.[cm]?js)?$/, "src/$1");
  const found = [source, file].flatMap((each) => EXTENSIONS.map((extension) => path.resolve(root, each + extension)));
  return found.find(isFile) ?? null;
}

function rootOf(folder: string): string | null {
  if (isFile(path.join(folder, "package.json"))) return folder;
  return path.dirname(folder) === folder ? null : rootOf(path.dirname(folder));
}

function isFile(file: string): boolean {
  return fs.existsSync(file) && fs.statSync(file).isFile();
}
