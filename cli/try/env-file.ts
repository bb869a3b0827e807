/** Finds and reads `.env` files, as dotenv and dotenv-expand do. */
import * as fs from "node:fs";
import * as path from "node:path";
import dotenv from "dotenv";
// Later versions run the commands in `$(…)`.
import { expand } from "dotenv-expand";
import { MIB, readTextFile } from "../../runtime/text-file.ts";
import { isFile } from "./manifest.ts";
import { looksRandom } from "./secrets.ts";

export type Variables = { readonly [name: string]: string };

const EXAMPLE =
  /^\.?(?:env(?:\.local|\.dev(?:elopment)?)?[._-](?:example|sample|template|dist|defaults)(?:[._-][\w-]+)?|(?:example|sample)[.-]env)$/i;
const OF_DEVELOPMENT = /^(?:\.env(?:\.stage)?\.(?:dev|development|local)(?:\.local)?|\.?(?:dev|development)\.env)$/;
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
  const rank = (name: string): number => (/relational|postgres/i.test(name) ? 0 : EXAMPLE.test(name) ? name.length : 1_000);
  const names = fs.readdirSync(folder).filter((name) => EXAMPLE.test(name) || OF_DEVELOPMENT.test(name));
  const files = names.sort((x, y) => rank(x) - rank(y) || (x < y ? -1 : 1)).map((name) => path.join(folder, name));
  return files.find(isFile) ?? null;
}
