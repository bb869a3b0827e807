/** Where the results of a test are. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";

/** As much of a test of vitest as its folder needs: `id` tells apart those of one name. */
export type TestName = { readonly id: string; readonly name: string };

/**
 * An empty place for the results of a test, under `root`: the same for each of its runs, so that they do not pile up
 * while a person works at it, and never that of another test.
 */
export function freshFolder(root: string, scenario: string, { id, name }: TestName): string {
  const slug = name.replace(/[^\p{L}\p{N}]+/gu, "-").slice(0, 60);
  const own = createHash("sha256").update(id).digest("hex").slice(0, 8);
  const usual = path.join(root, ".seedbed", "tests", `${scenario}-${slug}-${own}`);
  let folder = usual;
  // A second vitest may be at the same test, or the run before it is still ending: its folder is left alone.
  for (let number = 2; fs.existsSync(path.join(folder, "lock")); number++) folder = `${usual}~${number}`;
  fs.rmSync(folder, { recursive: true, force: true });
  return folder;
}
