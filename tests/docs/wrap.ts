/** Wraps the prose of the pages, which `--help` sends people to read as plain files. Run as a program, it rewrites them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { format } from "prettier";
import { pageNames, readPage, repository } from "./pages.ts";

const OPTIONS = {
  parser: "markdown",
  proseWrap: "always",
  printWidth: 120,
  embeddedLanguageFormatting: "off",
} as const;
/** Prettier would pad each cell of a table to the widest of its column. */
const IGNORE = "<!-- prettier-ignore -->\n";
const TABLE = /^( *)(?=\|.*\n *\|[-:| ]+\|$)/gm;

/** The wrapped text of each page that differs from it. The API reference is generated. */
export async function rewrappedPages(): Promise<Map<string, string>> {
  const changed = new Map<string, string>();
  for (const name of pageNames().filter((each) => !each.startsWith("docs/api/"))) {
    const text = readPage(name);
    const formatted = await format(text.replace(TABLE, `$1${IGNORE}$1`), OPTIONS);
    const wrapped = formatted.replace(new RegExp(` *${IGNORE}`, "g"), "");
    if (wrapped !== text) changed.set(name, wrapped);
  }
  return changed;
}

if (process.argv[1] === import.meta.filename)
  for (const [name, text] of await rewrappedPages()) fs.writeFileSync(path.join(repository, name), text);
