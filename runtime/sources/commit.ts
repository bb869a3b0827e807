/** The commit that this copy of Seedbed comes from, and `seedbed --version`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { toolRoot, toolVersion } from "./version.ts";

/** Where `npm run build` stores the commit, relative to dist/. */
export const BUILT_COMMIT = "bundle/commit.txt";

/** Prints the version to stdout, and the commit to stderr, because scripts parse the version from stdout. */
export async function printVersion(): Promise<void> {
  process.stdout.write(`${toolVersion()}\n`);
  const commit = await toolCommit();
  if (commit !== null) process.stderr.write(`commit ${commit}\n`);
}

/** The commit of this build or clone, with "-dirty" if files were modified; null if it is unknown. */
export async function toolCommit(): Promise<string | null> {
  const built = path.join(toolRoot(), BUILT_COMMIT);
  if (fs.existsSync(built)) return fs.readFileSync(built, "utf8");
  // Without a .git folder of its own, git would report the commit of the project that contains this copy of Seedbed.
  if (!fs.existsSync(path.join(toolRoot(), ".git"))) return null;
  const commit = (await import("./sources.ts")).gitCommit(toolRoot());
  return commit && `${commit.id}${commit.isDirty ? "-dirty" : ""}`;
}
