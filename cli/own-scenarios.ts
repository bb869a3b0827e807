/**
 * Suggests the project's own scenario files when `campaign` is run without an argument, which runs the built-in
 * scenarios instead.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { shellPath } from "../runtime/text/shell.ts";
import { packageRoot } from "../runtime/sources/version.ts";

const SCENARIO_NAME = /(^|\.)scenarios?\.[cm]?[jt]s$/;
const DEPTH_MAX = 3;
const FOLDERS_MAX = 500;
const SHOWN_MAX = 5;

/**
 * Returns a hint with the command that runs the scenario files below the working directory, or an empty list if there
 * are no such files.
 */
export function ownScenariosHint(command: (words: string) => string): string[] {
  if (path.resolve(packageRoot()) === process.cwd()) return [];
  const files: string[] = [];
  const folders = ["."];
  for (let i = 0; i < Math.min(folders.length, FOLDERS_MAX); i++)
    for (const entry of entriesIn(folders[i]!)) {
      const file = path.join(folders[i]!, entry.name);
      if (entry.name.startsWith(".") || entry.name === "node_modules") continue;
      if (entry.isDirectory() && file.split(path.sep).length <= DEPTH_MAX) folders.push(file);
      else if (SCENARIO_NAME.test(entry.name)) files.push(file);
    }
  if (files.length === 0) return [];
  const more = files.length > SHOWN_MAX ? ` (and ${files.length - SHOWN_MAX} more files)` : "";
  const own = command(`campaign ${files.slice(0, SHOWN_MAX).map(shellPath).join(" ")}`);
  return [`This runs Seedbed's built-in scenarios. For this project's own${more}, run: ${own}`];
}

function entriesIn(folder: string): fs.Dirent[] {
  try {
    return fs.readdirSync(folder, { withFileTypes: true }).sort((x, y) => (x.name < y.name ? -1 : 1));
  } catch {
    // Skip an unreadable folder, since no scenario in it could be run.
    return [];
  }
}
