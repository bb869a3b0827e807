/**
 * Public test data of other projects, which the repository does not hold. SEEDBED_TEST_DATA names its folder;
 * CONTRIBUTING.md lists the sources and the layout.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { TestProject } from "vitest/node";

const folder = process.env["SEEDBED_TEST_DATA"] ?? "";

/** Tests that need the data are declared with `describe.runIf(hasPublicData)` or `test.runIf(hasPublicData)`. */
export const hasPublicData: boolean = folder !== "";

export const SKIP_NOTICE = "SEEDBED_TEST_DATA is not set: checks on public data are skipped (see CONTRIBUTING.md).";

/** The path of a file or folder of the data. Throws if it is missing, so that a wrong folder cannot pass. */
export function publicData(...parts: readonly string[]): string {
  if (!hasPublicData) throw new Error(SKIP_NOTICE);
  const file = path.resolve(folder, ...parts);
  if (!fs.existsSync(file)) throw new Error(`SEEDBED_TEST_DATA has no ${path.join(...parts)}: ${file} is missing.`);
  return file;
}

/** The global setup of vitest: prints one line when the tests are skipped. */
export function setup(project: TestProject): void {
  if (!hasPublicData && project.isRootProject()) process.stderr.write(`${SKIP_NOTICE}\n`);
}
