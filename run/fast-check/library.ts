/**
 * Loads the copy of fast-check that the user's project has installed. Its version is checked when this module loads.
 */
import { createRequire } from "node:module";
import * as path from "node:path";
import { requirePackages } from "../../runtime/packages/packages.ts";
import { testFile } from "../../runtime/user-code/vitest-worker.ts";

type FastCheck = typeof import("fast-check");

const file = testFile();
const [installed] = requirePackages(
  "seedbed/fast-check",
  ["fast-check"],
  file === undefined ? [] : [path.dirname(file)],
);

/**
 * Returns the fast-check module, and loads it on first use. A top-level await would break
 * `require("seedbed/fast-check")`, and Node cannot require a module while the test file's own import of it is still
 * being linked.
 */
export function fastCheck(): FastCheck {
  return createRequire(import.meta.url)(installed!.entry) as FastCheck;
}
