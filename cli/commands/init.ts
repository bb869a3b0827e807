/** `seedbed init`: a starter that passes as written: a system, a scenario over it, and a CI file. */
import * as fs from "node:fs";
import * as path from "node:path";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { makeFolder, writeWhole } from "../../campaign/store.ts";
import { COMPILER_SETTINGS, STARTER } from "../starter.ts";
import { shellPath } from "../../runtime/shell.ts";
import { makeTerminal } from "../terminal.ts";

export type InitArguments = { readonly folder: string; readonly color?: boolean | undefined };

export function initCommand(args: InitArguments): number {
  if (args.folder === "") throw new UsageError("init: the folder name is empty. Omit it to use the working directory.");
  const terminal = makeTerminal(args);
  const folder = path.resolve(args.folder);
  const files = { ...STARTER, ...(hasCompilerSettings(folder) ? {} : { "tsconfig.json": COMPILER_SETTINGS }) };
  const present = Object.keys(files).filter((name) => fs.existsSync(path.join(folder, name)));
  if (present.length > 0) {
    throw new UsageError(
      `${folder} has ${present.join(", ")} already, and init overwrites nothing. Choose another folder.`,
    );
  }
  const begun: string[] = [];
  try {
    for (const [name, text] of Object.entries(files)) {
      const file = path.join(folder, name);
      makeFolder(path.dirname(file));
      begun.push(file);
      fs.writeFileSync(file, text);
    }
    const names = [...Object.keys(files), ...(ignoreStore(folder) ? [".gitignore"] : [])];
    for (const name of names) terminal.out(`wrote ${path.join(args.folder, name)}\n`);
  } catch (error) {
    // All or nothing: what is left would be refused by the next init.
    for (const file of begun) if (fs.existsSync(file)) fs.rmSync(file);
    throw new UsageError(
      `${folder} cannot be written (${(error as NodeJS.ErrnoException).code}). Choose another folder.`,
    );
  }
  const go = folder === process.cwd() ? "" : `cd ${shellPath(args.folder)} && `;
  terminal.out(`\nNext: ${go}npx seedbed campaign register.scenario.ts --seeds 50\n`);
  return EXIT.held;
}

const IGNORED = [".seedbed/", "node_modules/"];

/** Results of campaigns and packages do not belong into git. Says whether there was anything to add. */
function ignoreStore(folder: string): boolean {
  const file = path.join(folder, ".gitignore");
  const before = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  const lines = before.split(/\r?\n/);
  const missing = IGNORED.filter((name) => !lines.includes(name) && !lines.includes(name.slice(0, -1)));
  if (missing.length === 0) return false;
  const start = before === "" || before.endsWith("\n") ? before : `${before}\n`;
  writeWhole(file, `${start}${missing.join("\n")}\n`);
  return true;
}

/** Those of a project around the starter are the project's. */
function hasCompilerSettings(folder: string): boolean {
  if (fs.existsSync(path.join(folder, "tsconfig.json"))) return true;
  const parent = path.dirname(folder);
  return parent !== folder && hasCompilerSettings(parent);
}
