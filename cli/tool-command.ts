/**
 * Returns the command with which the user runs Seedbed: an npm script in a clone, or the package manager's runner in a
 * project that depends on it.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { seedbedCommand } from "../runtime/packages/package-manager.ts";
import { shellPath } from "../runtime/text/shell.ts";

export function toolCommand(): string {
  const [, program = ""] = process.argv;
  if (import.meta.url.endsWith(".ts") && program.endsWith("main.ts")) return "npm run -s seedbed --";
  if (path.basename(program) !== "seedbed" || process.env["npm_command"] === "exec" || isInstalledIn(process.cwd()))
    return seedbedCommand();
  // Seedbed is installed outside the project, so do not suggest npx, which would look for a package of this name in the
  // registry.
  return process.env["PATH"]?.split(path.delimiter).includes(path.dirname(program)) ? "seedbed" : shellPath(program);
}

function isInstalledIn(folder: string): boolean {
  const parent = path.dirname(folder);
  return fs.existsSync(path.join(folder, "node_modules", "seedbed")) || (parent !== folder && isInstalledIn(parent));
}
