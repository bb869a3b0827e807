/** The environment variables that `try` gives to the programs: those of `.env` and of `--env`, without secrets. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseEnv } from "node:util";
import { MIB, readTextFile } from "../../runtime/text-file.ts";
import { withoutPasswords, withoutSecrets } from "./secrets.ts";

type Variables = { readonly [name: string]: string };

export type Environment = { readonly env: Variables; readonly notices: readonly string[] };

/** With `hasClient`, secrets of `--env` are kept: the user's client has to know them, so they are test values. */
export function environmentOf(root: string, given: Variables, hasClient: boolean): Environment {
  const file = path.join(root, ".env");
  const hasFile = fs.existsSync(file) && fs.statSync(file).isFile();
  const text = hasFile ? readTextFile(file, { bytesMax: MIB }).replace(/\r\n?/g, "\n") : "";
  const { TZ, ...read } = parseEnv(text) as Variables;
  const all: Variables = { ...read, ...given };
  const masked = new Map(
    Object.entries(all).map(([name, value]) => [
      name,
      hasClient && Object.hasOwn(given, name) ? withoutPasswords(value) : withoutSecrets(name, value),
    ]),
  );
  const replaced = [...masked].filter(([name, value]) => value !== all[name]).map(([name]) => name);
  // As dotenv-expand would, which finds no file in the simulation.
  const expanded = (value: string): string => value.replace(/\$\{(\w+)\}/g, (text, name) => masked.get(name) ?? text);
  return {
    env: Object.fromEntries([...masked].map(([name, value]) => [name, name in given ? value : expanded(value)])),
    notices: [
      ...(hasFile ? [`read ${path.relative(process.cwd(), file)}`] : []),
      ...(replaced.length > 0 ? [`replaced the secrets in ${replaced.join(", ")} by placeholders`] : []),
      ...(TZ === undefined ? [] : ["left out TZ: simulated hosts use UTC"]),
    ],
  };
}
