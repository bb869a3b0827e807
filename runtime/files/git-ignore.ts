/** Keeps folders of results out of git, whatever the project's own .gitignore lists. */
import * as fs from "node:fs";
import * as path from "node:path";
import { ancestorsOf } from "./paths.ts";

/**
 * Makes git ignore an existing folder. Within .seedbed, that whole folder is ignored. Any other folder must still be
 * empty, or it is left alone: it may be the user's own, as with `--out .`.
 */
export function ignoreInGit(folder: string): void {
  const own = ancestorsOf(path.resolve(folder)).find((each) => path.basename(each) === ".seedbed");
  const file = path.join(own ?? folder, ".gitignore");
  if (own === undefined ? fs.readdirSync(folder).length === 0 : !fs.existsSync(file)) fs.writeFileSync(file, "*\n");
}
