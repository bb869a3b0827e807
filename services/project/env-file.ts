/** Finds and reads `.env` files, as dotenv and dotenv-expand do. */
import * as fs from "node:fs";
import * as path from "node:path";
import dotenv from "dotenv";
// Later versions run the commands in `$(…)`.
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
/** Takes the place of a dollar sign that begins no reference. */
const DOLLAR = "\uf8ff";
const INHERITED = Object.fromEntries(Object.getOwnPropertyNames(Object.prototype).map((name) => [name, ""]));

/** The values are not expanded. Throws UsageError. */
export function readEnvFile(file: string): Variables {
  const text = readTextFile(file, { bytesMax: MIB });
  // dotenv takes the last line of an unquoted key, which ends in "=", for a name.
  const keys = (text.match(/-----BEGIN [^\n]*\n[^-]*-----END/g) ?? []).flatMap((key) => key.split(/=*\s+/));
  const isPartOfKey = (name: string, value: string): boolean =>
    /^=?$/.test(value) && (keys.includes(name) || (!name.includes("_") && looksRandom(name)));
  return Object.fromEntries(Object.entries(dotenv.parse(text)).filter(([name, value]) => !isPartOfKey(name, value)));
}

/** A `$word` that names no variable stays, because a program without dotenv-expand would see it. */
export function expanded(value: string, known: Variables): string {
  if (!value.includes("$")) return value;
  // The values are final. dotenv-expand would expand them again, possibly forever.
  const final = Object.entries(known).map(([name, text]) => [name, text.replaceAll("$", DOLLAR)]);
  const text = value.replace(/(?<!\\)\$(\w+)/g, (all, name) => (Object.hasOwn(known, name) ? all : DOLLAR + name));
  const { parsed } = expand({ parsed: { "": text }, processEnv: { ...INHERITED, ...Object.fromEntries(final) } });
  return parsed![""]!.replaceAll(DOLLAR, "$");
}

/** Of several examples, the one for Postgres, or else the one with the shortest name. Without any, the file for development. */
export function exampleIn(folder: string): string | null {
  const rank = (name: string): number =>
    /relational|postgres/i.test(name) ? 0 : EXAMPLE.test(name) ? name.length : 1_000;
  const names = fs.readdirSync(folder).filter((name) => EXAMPLE.test(name) || OF_DEVELOPMENT.test(name));
  const files = names.sort((x, y) => rank(x) - rank(y) || (x < y ? -1 : 1)).map((name) => path.join(folder, name));
  return files.find(isFile) ?? null;
}

/** The files of variables in a package and its folders, the nearest first. */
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

/** An example, or a file for development, that a package keeps in one of its folders. */
export function exampleBelow(root: string): string | null {
  const isExample = (file: string): boolean => [EXAMPLE, OF_DEVELOPMENT].some((each) => each.test(path.basename(file)));
  return envFilesBelow(root).find(isExample) ?? null;
}

function isReadable(folder: string): boolean {
  try {
    fs.accessSync(folder, fs.constants.R_OK | fs.constants.X_OK);
    return true;
  } catch {
    return false; // it belongs to another user, as the volume of a container does
  }
}

/** The `environment` of the first service that Docker Compose builds from the project; null if there is none. */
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

/** Null without a file that can be read: the programs do not depend on it. */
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
