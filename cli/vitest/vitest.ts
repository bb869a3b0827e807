/**
 * Loads the copy of vitest that belongs to the running test's project. Another copy would not know about the running
 * test.
 */
import * as path from "node:path";
import { importPackage, requirePackages } from "../../runtime/packages/packages.ts";
import { testFile } from "../../runtime/user-code/vitest-worker.ts";

type Vitest = typeof import("vitest");

const file = testFile();
const [installed] = requirePackages("seedbed/vitest", ["vitest"], file === undefined ? [] : [path.dirname(file)]);

export const vitest: Vitest = await importPackage<Vitest>(installed!);
