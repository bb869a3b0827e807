/** Finds a file whose extension may be in any letter case. */
import * as fs from "node:fs";
import * as path from "node:path";
import { shownPath, UsageError } from "../command/errors.ts";

/**
 * The path `stem + extension`, or the same with the extension in another case. `extension` is in lower case, and that
 * spelling wins. Throws UsageError if there are several others.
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

/** A folder that cannot be listed has no candidates: the caller reports the missing file. */
function listFolder(folder: string): string[] {
  try {
    return fs.readdirSync(folder);
  } catch {
    return [];
  }
}
