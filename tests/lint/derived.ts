/** What follows from the layers, the systems, the commands and the faults. Run as a program, it updates these files. */
import * as path from "node:path";
import { ENTRY_POINTS } from "../../runtime/sources/layers.ts";
import { DECLARATIONS } from "../../systems/declarations.ts";
import { type Updates, updateIfMain } from "./lists.ts";
import { TABLES } from "./tables.ts";

const entries = Object.entries(ENTRY_POINTS).map(([specifier, folder]) => ({
  key: specifier.replace("seedbed", "."),
  index: path.posix.join(folder, "index"),
}));
const exported = [
  ...entries.map(({ key, index }) => `"${key}": { "types": "./dist/${index}.d.ts", "default": "./dist/${index}.js" }`),
  '"./package.json": "./package.json"',
];
const built = [
  ...entries.map(({ index }) => `"${index}.ts"`),
  ...DECLARATIONS.filter(({ node }) => node?.hasGuest).map(({ name }) => `"systems/${name}/node/guest.ts"`),
];

export const DERIVED: Updates = {
  "package.json": (text) => withField(text, "exports", exported),
  "tsconfig.build.json": (text) => withField(text, "files", built),
  ...TABLES,
};

/** Replaces the lines inside a top-level object or list of a JSON text. */
function withField(text: string, field: string, lines: readonly string[]): string {
  const inside = new RegExp(`(?<=^ {2}"${field}": [[{]\\n)( {4}.*\\n)*`, "m");
  if (!inside.test(text)) throw new Error(`no field "${field}" with one entry a line`);
  return text.replace(inside, `    ${lines.join(",\n    ")}\n`);
}

// The API reference needs the compiler, which tests of the files above should not load.
if (updateIfMain(import.meta.url, DERIVED)) (await import("../docs/api/reference.ts")).writeReference();
