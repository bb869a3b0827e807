/** Looks at the files around a folder of the user's project. */
import * as fs from "node:fs";
import * as path from "node:path";

/** Empty for a file that does not exist. */
export function textIn(folder: string, name: string): string {
  const file = path.join(folder, name);
  return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
}

/** The nearest directory, from `folder` upwards, that has this entry. */
export function nearestWith(name: string, folder: string): string | null {
  if (fs.existsSync(path.join(folder, name))) return folder;
  const parent = path.dirname(folder);
  return parent === folder ? null : nearestWith(name, parent);
}
