/** Helpers for reading and finding files in the user's project. */
import * as fs from "node:fs";
import * as path from "node:path";
import { foldersUpTo } from "../runtime/files/find-file.ts";

/** Returns the text of a file, or an empty string if it does not exist. */
export function textIn(folder: string, name: string): string {
  const file = path.join(folder, name);
  return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
}

/** Returns the nearest directory, from `folder` upwards, that contains `name`, or null if there is none. */
export function nearestWith(name: string, folder: string): string | null {
  return foldersUpTo([name], folder)?.at(-1) ?? null;
}
