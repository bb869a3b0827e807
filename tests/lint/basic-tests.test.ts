/** The short tests of the core systems must stay models that a user can copy. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { ENTRY_POINTS } from "../../runtime/sources/layers.ts";
import { BASIC_TESTS } from "../../scenarios/index.ts";
import { repository } from "../docs/pages.ts";
import { importsIn } from "./imports.ts";

test.each(BASIC_TESTS)("$name has at most 100 lines, and imports only entry points", ({ name, file }) => {
  const text = fs.readFileSync(path.join(repository, file), "utf8");
  expect(text.trimEnd().split("\n").length).toBeLessThanOrEqual(100);
  const imported = importsIn(text).map(({ specifier }) => specifier);
  expect(imported).toContain("seedbed/workloads");
  expect(imported.filter((specifier) => !Object.hasOwn(ENTRY_POINTS, specifier))).toEqual([]);
  expect(text).toContain(`name: "${name}"`);
});
