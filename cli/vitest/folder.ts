/** Chooses the folder for the results of a `simulate` test. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";

/** Identifies a vitest test. `id` distinguishes tests with the same name. */
export type TestName = { readonly id: string; readonly name: string };

/**
 * Returns the path for a test's results under `root`, after deleting earlier results there. Each test has its own path,
 * which it reuses so that results do not accumulate.
 */
export function freshFolder(root: string, scenario: string, { id, name }: TestName): string {
  const slug = name.replace(/[^\p{L}\p{N}]+/gu, "-").slice(0, 60);
  const own = createHash("sha256").update(id).digest("hex").slice(0, 8);
  const usual = path.join(root, ".seedbed", "tests", `${scenario}-${slug}-${own}`);
  let folder = usual;
  // Skip a locked folder: another vitest may be running the same test, or the previous run may still be ending.
  for (let number = 2; fs.existsSync(path.join(folder, "lock")); number++) folder = `${usual}~${number}`;
  fs.rmSync(folder, { recursive: true, force: true });
  return folder;
}
