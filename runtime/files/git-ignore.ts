/** Makes git ignore Seedbed's output folders, even if the project's own .gitignore does not list them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { ancestorsOf } from "./paths.ts";

/**
 * Writes a .gitignore that makes git ignore an existing folder. For a folder inside .seedbed, all of .seedbed is
 * ignored. Any other folder is ignored only if it is empty, because it may hold the user's files, as with `--out .`.
 */
export function ignoreInGit(folder: string): void {
  const own = ancestorsOf(path.resolve(folder)).find((each) => path.basename(each) === ".seedbed");
  const file = path.join(own ?? folder, ".gitignore");
  if (own === undefined ? fs.readdirSync(folder).length === 0 : !fs.existsSync(file)) fs.writeFileSync(file, "*\n");
}
