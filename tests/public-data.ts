/**
 * Public test data of other projects, which the repository does not hold. SEEDBED_TEST_DATA names its folder;
 * tests/README.md lists the sources and the layout.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { TestProject } from "vitest/node";

const folder = process.env["SEEDBED_TEST_DATA"] ?? "";

const HISTORIES = ["porcupine", "knossos", "elle", "elle/elle-cases.json", "elle-cli", "awdit", "generated"];
const SETS = [...HISTORIES.map((name) => `histories/${name}`), "editing-traces", "tla-examples"];
const missing = SETS.filter((set) => folder === "" || !fs.existsSync(path.join(folder, set)));

/** A test is declared with `runIf(hasPublicData(…))` for the sets that it reads. */
export function hasPublicData(...sets: readonly string[]): boolean {
  const unknown = sets.find((set) => !SETS.includes(set));
  if (unknown !== undefined) throw new Error(`${unknown} is no set of the public data.`);
  return sets.every((set) => !missing.includes(set));
}

export const SKIP_NOTICE: string = `SEEDBED_TEST_DATA ${folder === "" ? "is not set" : `lacks ${missing.join(", ")}`}: checks on ${folder === "" ? "public" : "that"} data are skipped (see tests/README.md).`;

/** The path of a file or folder of the data. Throws if it is missing, so that an incomplete set cannot pass. */
export function publicData(...parts: readonly string[]): string {
  if (folder === "") throw new Error(SKIP_NOTICE);
  const file = path.resolve(folder, ...parts);
  if (!fs.existsSync(file)) throw new Error(`SEEDBED_TEST_DATA has no ${path.join(...parts)}: ${file} is missing.`);
  return file;
}

/** The global setup of vitest: prints one line when the tests are skipped. */
export function setup(project: TestProject): void {
  if (folder !== "" && missing.length === SETS.length)
    throw new Error(`SEEDBED_TEST_DATA names ${folder}, which has none of the data (see tests/README.md).`);
  if (missing.length > 0 && project.isRootProject()) process.stderr.write(`${SKIP_NOTICE}\n`);
}
