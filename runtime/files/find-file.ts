/** Finds a file whose extension may be in any letter case. */
import * as fs from "node:fs";
import * as path from "node:path";
import { shownPath, UsageError } from "../command/errors.ts";

/**
 * Returns the existing path `stem + extension`, with the extension in any letter case, or undefined. `extension` must
 * be in lower case, and that spelling is preferred. Throws UsageError if it is absent and several other spellings
 * exist.
 */
export function findWithExtension(stem: string, extension: string): string | undefined {
  const exact = `${stem}${extension}`;
  if (fs.existsSync(exact)) return exact;
  const name = path.basename(exact).slice(0, -extension.length);
  const found = listFolder(path.dirname(exact))
    .filter((entry) => entry.startsWith(name) && entry.slice(name.length).toLowerCase() === extension)
    .map((entry) => `${stem}${entry.slice(name.length)}`)
    .sort();
  if (found.length > 1)
    throw new UsageError(`${found.map(shownPath).join(" and ")} differ only in letter case. Remove or rename one.`);
  return found[0];
}

/** Lists a folder, or returns no entries if it cannot be read. The caller then reports the file as missing. */
function listFolder(folder: string): string[] {
  try {
    return fs.readdirSync(folder);
  } catch {
    return [];
  }
}
