/** Finds and reads `.env` files, as dotenv and dotenv-expand do. */
import * as fs from "node:fs";
import * as path from "node:path";
import dotenv from "dotenv";
// Keep dotenv-expand at its pinned version: later versions execute the commands in `$(…)`.
import { expand } from "dotenv-expand";
import { parse } from "yaml";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { foldersIn, isFile, textOf } from "./manifest.ts";
import { looksRandom } from "./placeholders.ts";

export type Variables = { readonly [name: string]: string };

const EXAMPLE =
  /^\.?(?:env(?:\.local|\.dev(?:elopment)?)?[._-](?:example|sample|template|dist|defaults)(?:[._-][\w-]+)?|(?:example|sample)[.-]env)$/i;
const OF_DEVELOPMENT = /^(?:\.env(?:\.stage)?\.(?:dev|development|local)(?:\.local)?|\.?(?:dev|development)\.env)$/;
const ENV_FILE = /^\.env(?:\.|$)|\.env$/;
const DEPTH_MAX = 4;
const UNRELATED = /^(?:dist|build|out|coverage|vendor|tests?|e2e|fixtures|examples?|docs?|__\w+__)$/;
const COMPOSE_FILES = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
/** A private-use character that hides a literal dollar sign from dotenv-expand. */
const DOLLAR = "\uf8ff";
const INHERITED = Object.fromEntries(Object.getOwnPropertyNames(Object.prototype).map((name) => [name, ""]));

/** Returns the variables in a `.env` file, without expanding references. Throws UsageError if it cannot be read. */
export function readEnvFile(file: string): Variables {
  const text = readTextFile(file, { bytesMax: MIB });
  // dotenv mistakes the last line of an unquoted PEM key, which ends in "=", for a variable. Filter such names out.
  const keys = (text.match(/-----BEGIN [^\n]*\n[^-]*-----END/g) ?? []).flatMap((key) => key.split(/=*\s+/));
  const isPartOfKey = (name: string, value: string): boolean =>
    /^=?$/.test(value) && (keys.includes(name) || (!name.includes("_") && looksRandom(name)));
  return Object.fromEntries(Object.entries(dotenv.parse(text)).filter(([name, value]) => !isPartOfKey(name, value)));
}

/**
 * Expands references to the variables in `known`. An unknown `$word` is kept, because a program without dotenv-expand
 * would see it unchanged.
 */
export function expanded(value: string, known: Variables): string {
  if (!value.includes("$")) return value;
  // Hide the dollar signs in the known values, which are already expanded. dotenv-expand would expand them again,
  // possibly forever.
  const final = Object.entries(known).map(([name, text]) => [name, text.replaceAll("$", DOLLAR)]);
  const text = value.replace(/(?<!\\)\$(\w+)/g, (all, name) => (Object.hasOwn(known, name) ? all : DOLLAR + name));
  const { parsed } = expand({ parsed: { "": text }, processEnv: { ...INHERITED, ...Object.fromEntries(final) } });
  return parsed![""]!.replaceAll(DOLLAR, "$");
}

/**
 * Returns the folder's example `.env` file, or null. Prefers an example for Postgres, then the shortest name, and falls
 * back on a file for development.
 */
export function exampleIn(folder: string): string | null {
  const rank = (name: string): number =>
    /relational|postgres/i.test(name) ? 0 : EXAMPLE.test(name) ? name.length : 1_000;
  const names = fs.readdirSync(folder).filter((name) => EXAMPLE.test(name) || OF_DEVELOPMENT.test(name));
  const files = names.sort((x, y) => rank(x) - rank(y) || (x < y ? -1 : 1)).map((name) => path.join(folder, name));
  return files.find(isFile) ?? null;
}

/** Returns the `.env` files in a package and its subfolders, the shallowest first. */
export function envFilesBelow(root: string): string[] {
  const files: string[] = [];
  for (let depth = 0, folders = [root]; depth <= DEPTH_MAX; depth++) {
    folders = folders.filter(isReadable);
    files.push(
      ...folders.flatMap((each) =>
        fs
          .readdirSync(each)
          .sort()
          .filter((name) => ENV_FILE.test(name) || EXAMPLE.test(name))
          .map((name) => path.join(each, name)),
      ),
    );
    folders = folders
      .flatMap((each) => foldersIn(each).flatMap((name) => (UNRELATED.test(name) ? [] : path.join(each, name))))
      .filter((each) => !isFile(path.join(each, "package.json")));
  }
  return files.filter(isFile);
}

/** Returns the first example or development `.env` file in a package or its subfolders, or null. */
export function exampleBelow(root: string): string | null {
  const isExample = (file: string): boolean => [EXAMPLE, OF_DEVELOPMENT].some((each) => each.test(path.basename(file)));
  return envFilesBelow(root).find(isExample) ?? null;
}

function isReadable(folder: string): boolean {
  try {
    fs.accessSync(folder, fs.constants.R_OK | fs.constants.X_OK);
    return true;
  } catch {
    return false; // the folder may belong to another user, as a container's volume does
  }
}

/**
 * Returns the `environment` of the first Docker Compose service that is built from the project and has one. Null if
 * there is none.
 */
export function composeVariablesIn(folder: string): { readonly file: string; readonly variables: Variables } | null {
  const { file = "", services = [] } = composeIn(folder) ?? {};
  const given = services.find(([, each]) => each.build !== undefined && each.environment)?.[1].environment;
  if (given === undefined) return null;
  const lines = Array.isArray(given)
    ? given.map(String)
    : Object.entries(given!).flatMap(([name, value]) => (value === null ? [] : [`${name}=${value}`]));
  const pairs = lines.filter((line) => line.includes("=")).map((line) => line.split(/=(.*)/s, 2));
  return { file, variables: Object.fromEntries(pairs) };
}

type ComposeService = Partial<Record<"build" | "image" | "command" | "environment" | "scale", unknown>> & {
  readonly deploy?: { readonly replicas?: unknown };
};

/**
 * Returns the services in the folder's Docker Compose file. Returns null if the file is missing or invalid, because the
 * programs do not depend on it.
 */
export function composeIn(folder: string): { file: string; services: [name: string, ComposeService][] } | null {
  const file = COMPOSE_FILES.map((name) => path.join(folder, name)).find(isFile);
  if (file === undefined) return null;
  try {
    const { services } = parse(textOf(file), { merge: true, logLevel: "error" });
    return { file, services: Object.entries(services).map(([name, each]) => [name, Object(each)]) };
  } catch {
    return null;
  }
}
