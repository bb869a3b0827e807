/** Looks for files on the real machine. */
import * as fs from "node:fs";
import * as path from "node:path";
import { shownPath, UsageError } from "../command/errors.ts";
import { ancestorsOf } from "./paths.ts";

/** Returns true if `place` is a file. An invalid path, such as one with a zero byte, gives false. */
export function isFile(place: string): boolean {
  return fs.existsSync(place) && fs.statSync(place).isFile();
}

/** Returns the folders from `start` up to the first that contains one of `names`, or null if none does. */
export function foldersUpTo(names: readonly string[], start: string): string[] | null {
  const all = ancestorsOf(start);
  const last = all.findIndex((folder) => names.some((name) => fs.existsSync(path.join(folder, name))));
  return last < 0 ? null : all.slice(0, last + 1);
}

/**
 * Returns the existing path `stem + extension`, with the extension in any letter case, or undefined. `extension` must
 * be in lower case, and that spelling is preferred. Throws UsageError if it is absent and several other spellings
 * exist.
 */
export function findWithExtension(stem: string, extension: string): string | undefined {
  const exact = `${stem}${extension}`;
  if (fs.existsSync(exact)) return exact;
  const name = path.basename(exact).slice(0, -extension.length);
  const found = entriesOf(path.dirname(exact))
    .map((entry) => entry.name)
    .filter((entry) => entry.startsWith(name) && entry.slice(name.length).toLowerCase() === extension)
    .map((entry) => `${stem}${entry.slice(name.length)}`)
    .sort();
  if (found.length > 1)
    throw new UsageError(`${found.map(shownPath).join(" and ")} differ only in letter case. Remove or rename one.`);
  return found[0];
}

/** Lists a folder, or returns no entries if it cannot be read. */
export function entriesOf(folder: string): fs.Dirent[] {
  try {
    return fs.readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}
