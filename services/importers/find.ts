/** Finds the files of a project that hold requests, and reads them into flows. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseJson } from "../../runtime/files/json-document.ts";
import { parseFlows } from "../flows/file.ts";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { extensionOf, MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { counted } from "../../runtime/text/numbers.ts";
import { manifestOf, scriptsOf } from "../project/manifest.ts";
import type { Placeholders } from "../project/placeholders.ts";
import { declaredFlows } from "./declared.ts";
import { harFlows } from "./har.ts";
import { httpEnvironment, httpRequests, includeFrom } from "./http-file.ts";
import { type PostmanEnvironment, postmanEnvironment, postmanFlows } from "./postman.ts";
import { type ImportedFlows, withUniqueNames } from "./recorded.ts";

type Kind = "http" | "har" | "collection" | "environment" | "flows";

const LEVELS_MAX = 5;
const ENTRIES_MAX = 20_000;
const FILES_MAX = 100;
const HEAD_BYTES = 4_096;
const BYTES_MAX = 256 * MIB;
const SKIPPED_FOLDER =
  /^(?:\.(?!postman$|http$).*|node_modules|bower_components|dist|build|out|coverage|vendor|tmp|target)$/;
const TEST_FILE = /[._-](?:test|spec)\.[cm]?[jt]sx?$|(?:^|[\\/])(?:tests?|__tests__|e2e)[\\/].*\.[cm]?[jt]s$/;
const REQUEST_IN_TEST = /supertest|chai-http|\.inject\(|\bapp\.request\(|\btestClient\(|\bpactum\b|\.listen\(/;

/**
 * Returns the flows in the `named` files or, if none is named, in the HAR files, Postman collections and .http files
 * below `root`. Throws UsageError if a named file is malformed or has no usable request. A file that was merely found
 * gets a notice instead.
 */
export function findFlows(root: string, named: readonly string[] = [], placeholders?: Placeholders): ImportedFlows {
  const notices: string[] = [];
  const attempt = <T>(read: () => T): T[] => {
    try {
      return [read()];
    } catch (error) {
      if (!(error instanceof UsageError) || named.length > 0) throw error;
      notices.push(`skipped ${error.message}`);
      return [];
    }
  };
  const shown = (file: string): string => shownPath(path.relative(root, file).replaceAll(path.sep, "/"));
  const textIn = (file: string): string => readTextFile(path.relative(".", file), { bytesMax: BYTES_MAX });
  const jsonIn = (file: string): unknown => parseJson(textIn(file), shown(file));
  const given = named.map((file) => ({ file: path.resolve(file), kind: namedKindOf(file) }));
  const found = filesBelow(root)
    .flatMap((file) => ({ file, kind: foundKindOf(file) }))
    .filter(({ kind }) => kind !== null);
  if (named.length === 0 && found.length > FILES_MAX)
    notices.push(`read only ${FILES_MAX} of ${found.length} files with requests`);
  const files = named.length > 0 ? given : found.slice(0, FILES_MAX);
  const ofKind = (kind: Kind, among = files): string[] =>
    among.filter((each) => each.kind === kind).map(({ file }) => file);

  const results: (ImportedFlows & { source: string })[] = [];
  const add = (source: string, read: (name: string) => ImportedFlows): void =>
    void results.push(...attempt(() => ({ ...read(path.basename(source).split(".")[0] || "requests"), source })));
  for (const file of ofKind("flows"))
    add(shown(file), () => ({ flows: parseFlows(textIn(file), shown(file)), notices: [] }));
  for (const file of ofKind("har")) add(shown(file), (name) => harFlows(jsonIn(file), name, shown(file), placeholders));
  const candidates =
    ofKind("collection").length === 0 ? [] : ofKind("environment", ofKind("environment").length > 0 ? files : found);
  const environments = candidates.flatMap((file) => attempt(() => postmanEnvironment(jsonIn(file), shown(file))));
  for (const file of ofKind("collection"))
    add(shown(file), (name) =>
      postmanFlows(jsonIn(file), name, shown(file), variablesFor(textIn(file), environments), placeholders),
    );
  // The .http files of one folder share their variables, so that one file can log in for all.
  for (const folder of new Set(ofKind("http").map((file) => path.dirname(file)))) {
    const own = ofKind("http").filter((file) => path.dirname(file) === folder);
    const read = own.flatMap((file) =>
      attempt(() => httpRequests(textIn(file), shown(file), includeFrom(folder, root))),
    );
    const source = shown(own.length === 1 ? own[0]! : path.join(folder, `*${path.extname(own[0]!)}`));
    const environment = attempt(() => httpEnvironment(folder, root)).flat();
    const requests = read
      .flat()
      .map((each, i) => (i > 0 ? each : { ...each, variables: [...environment, ...each.variables] }));
    if (read.length > 0)
      add(source, (name) => declaredFlows(requests, name === "*" ? path.basename(folder) : name, source, placeholders));
  }

  for (const { flows, notices: own, source } of results) {
    const count = flows.reduce((sum, { steps }) => sum + steps.length, 0);
    if (count === 0 && named.length > 0)
      throw new UsageError([`${source} has no usable request.`, ...own].join("\n  "));
    notices.push(`read ${counted(count, "request")} from ${source}`, ...own.map((line) => `  ${line}`));
  }
  if (named.length > 0 && results.length === 0)
    throw new UsageError("--flows names only an environment. Name its collection too.");
  const omitted = results.flatMap((each) => each.omitted ?? []);
  return {
    flows: withUniqueNames(results.flatMap(({ flows }) => flows)),
    notices,
    ...(omitted.length > 0 && { omitted }),
  };
}

/**
 * Returns the test command to suggest for `seedbed record`, or null if the project's tests do not seem to send HTTP
 * requests.
 */
export function commandToRecord(root: string): string | null {
  const tests = filesBelow(root).filter((file) => TEST_FILE.test(path.relative(root, file)));
  const sending = tests.slice(0, 10 * FILES_MAX).filter((file) => REQUEST_IN_TEST.test(headOf(file, 16 * HEAD_BYTES)));
  const scripts = scriptsOf(root);
  const kinds = ["e2e", "integration"].filter((kind) =>
    sending.some((file) => path.relative(root, file).includes(kind)),
  );
  const script = [...kinds.flatMap((kind) => [`test:${kind}`, kind]), "test"].find((name) => scripts.has(name));
  if (sending.length === 0 || script === undefined || /no test specified/i.test(scripts.get(script)!)) return null;
  const manager = /^(?:pnpm|yarn)(?=@)/.exec(String(manifestOf(root)["packageManager"]))?.[0] ?? "npm";
  return script === "test" ? `${manager} test` : `${manager} run ${script}`;
}

/**
 * Merges the Postman environments that define variables used in the collection. An environment for localhost overrides
 * the others.
 */
function variablesFor(
  collection: string,
  environments: readonly PostmanEnvironment[],
): PostmanEnvironment["variables"] {
  const scoreOf = ({ name, variables }: PostmanEnvironment): number => {
    const used = variables.filter(([key]) => collection.includes(`{{${key}}}`)).length;
    const isLocal = /local|dev/i.test(name) || variables.some(([, value]) => /localhost|127\.0\.0\.1/.test(value));
    return used === 0 ? 0 : used + (/local/i.test(name) ? 2000 : isLocal ? 1000 : 0);
  };
  const useful = environments.filter((each) => scoreOf(each) > 0).sort((x, y) => scoreOf(x) - scoreOf(y));
  return useful.flatMap(({ variables }) => variables);
}

/** Lists the files below `root`, breadth first and sorted by name. Does not follow symbolic links. */
function filesBelow(root: string): string[] {
  const files: string[] = [];
  let folders = [root];
  let count = 0;
  for (let level = 0; level <= LEVELS_MAX; level++)
    folders = folders.flatMap((folder) => {
      const entries = count < ENTRIES_MAX ? entriesOf(folder).slice(0, ENTRIES_MAX - count) : [];
      count += entries.length;
      for (const entry of entries) if (entry.isFile()) files.push(path.join(folder, entry.name));
      return entries
        .filter((entry) => entry.isDirectory() && !SKIPPED_FOLDER.test(entry.name))
        .map(({ name }) => path.join(folder, name));
    });
  return files;
}

function entriesOf(folder: string): fs.Dirent[] {
  try {
    return fs.readdirSync(folder, { withFileTypes: true }).sort((x, y) => (x.name < y.name ? -1 : 1));
  } catch {
    // Skip an unreadable folder, such as a database volume that belongs to another user.
    return [];
  }
}

function foundKindOf(file: string): Kind | null {
  const extension = extensionOf(file);
  if (extension === ".http" || extension === ".rest") return "http";
  if (extension !== ".json") return extension === ".har" ? "har" : null;
  if (/postman_(?:environment|globals)/i.test(path.basename(file))) return "environment";
  if (/postman_collection/i.test(path.basename(file))) return "collection";
  const head = headOf(file, HEAD_BYTES);
  if (/"_postman_variable_scope"/.test(head)) return "environment";
  return /"_postman_id"|"schema"\s*:\s*"https:\/\/schema\.(?:get)?postman\.com/.test(head) ? "collection" : null;
}

/** Returns the kind of a file named with `--flows`. Throws UsageError if it is not a supported kind. */
function namedKindOf(file: string): Kind | null {
  if (/^\.(?:http|rest|har)$/.test(extensionOf(file))) return foundKindOf(file);
  const advice = "--flows takes a HAR file, a Postman collection or environment, a .http file or a .flows.json file.";
  const text = readTextFile(file, { bytesMax: BYTES_MAX });
  const value = Object(parseJson(text, shownPath(file), extensionOf(file) === ".json" ? "" : advice));
  const keys = {
    har: ["log"],
    flows: ["flows"],
    collection: ["item", "collection", "requests"],
    environment: ["values", "environment"],
  };
  const kind = Object.entries(keys).find(([, names]) => names.some((name) => name in value))?.[0] ?? foundKindOf(file);
  if (kind === null) throw new UsageError(`${shownPath(file)} has no requests that Seedbed can read. ${advice}`);
  return kind as Kind;
}

/**
 * Returns the first `bytes` bytes of a file as text, or "" if the file cannot be read. Reporting that is left to the
 * file's parser.
 */
function headOf(file: string, bytes: number): string {
  let descriptor: number | undefined;
  try {
    descriptor = fs.openSync(file, "r");
    const buffer = Buffer.alloc(bytes);
    // Removing the zero bytes makes ASCII text in a UTF-16 file searchable too.
    return buffer.toString("latin1", 0, fs.readSync(descriptor, buffer)).replaceAll("\0", "");
  } catch {
    return "";
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}
