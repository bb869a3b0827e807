/** Keeps the lists of systems and decoders complete. Run as a program, it adds each new folder to them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";

const ROOT = path.join(import.meta.dirname, "../..");

/** For each file, a function from its text to the text that it should have. */
export type Updates = { readonly [file: string]: (text: string) => string };

export const LISTS: Updates = {
  "systems/declarations.ts": listing("systems/*/declaration.ts", "{ DECLARATION as % }", "."),
  "scenarios/index.ts": listing("scenarios/*/index.ts", "* as %", "."),
  "scenarios/bugs.ts": listing("scenarios/*/bugs/index.ts", "{ BUGS as % }", "."),
  "servers/decoders.ts": listing("servers/*/decoder.ts", "{ DECODER as % }", "."),
  "cli/definitions/serve.ts": listing("systems/*/node/command.ts", "* as %", "../../systems"),
};

/**
 * Adds each file that matches `pattern`, and that the text does not import, to the end of the text's first list.
 * `binding` is what the import names, with % for the system, and `base` leads to the top folder of `pattern`.
 * The other entries keep their order, which users see.
 */
function listing(pattern: string, binding: string, base: string): (text: string) => string {
  const [top, rest] = pattern.split("/*/") as [string, string];
  const add = (text: string, system: string): string => {
    const specifier = `"${base}/${system}/${rest}"`;
    if (text.includes(specifier) || !fs.existsSync(path.join(ROOT, top, system, rest))) return text;
    const name = system.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    const entry = (end: string): string => (end === "};" && name !== system ? `"${system}": ${name}` : name);
    return text
      .replace(/^import .*\n(?!import)/m, `$&import ${binding.replace("%", name)} from ${specifier};\n`)
      .replace(/(?<=,\n)[\]}];$/m, (end) => `  ${entry(end)},\n${end}`);
  };
  return (text) => fs.readdirSync(path.join(ROOT, top)).sort().reduce(add, text);
}

/** Writes the files, if the module at `url` is the program that was started. Returns whether it is. */
export function updateIfMain(url: string, updates: Updates): boolean {
  if (process.argv[1] === undefined || url !== pathToFileURL(process.argv[1]).href) return false;
  for (const [name, update] of Object.entries(updates)) {
    const file = path.join(ROOT, name);
    fs.writeFileSync(file, update(fs.readFileSync(file, "utf8")));
  }
  return true;
}

updateIfMain(import.meta.url, LISTS);
