import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { afterEach, expect, test, vi } from "vitest";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { repository } from "../docs/pages.ts";
import { has } from "./programs.ts";

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

test("an absent program is skipped with one notice, unless a list of those that may be absent omits it", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  vi.stubEnv("SEEDBED_MONGODB_BIN", "none");
  for (const mayLack of [undefined, "mysql mongodb"]) {
    vi.stubEnv("SEEDBED_TEST_MAY_LACK", mayLack);
    expect(has("mongodb")).toBe(false);
  }
  expect(warn.mock.calls).toEqual([["The tests that need mongodb are skipped: it is not installed."]]);
  for (const mayLack of ["", "mysql"]) {
    vi.stubEnv("SEEDBED_TEST_MAY_LACK", mayLack);
    expect(() => has("mongodb")).toThrow("The tests cannot find mongodb");
  }
});

/** Besides `has`, these are about the data and the machine, and none is about a program. */
const REASONS =
  /^!?(has\(|hasPublicData|isTested|process\.(platform|versions)|IS_ROOT|canIsolate\(|isCaseSensitive|fs\.existsSync\("\/dev\/)/;

test("a test that is skipped for want of a program asks `has`, so that CI notices", () => {
  const files = globSync([`{${SOURCE_FOLDERS}}/**/*.{test,fixture}.ts`, "tests/**/*.ts"], {
    cwd: repository,
    ignore: ["**/node_modules/**"],
  });
  const conditions = files.flatMap((file) =>
    [...fs.readFileSync(path.join(repository, file), "utf8").matchAll(/\.(?:runIf|skipIf)\(\s*(.*)/g)].flatMap(
      ([, rest]) =>
        rest
          .split(/\)[(.]/)[0]
          .split(/ (?:&&|\|\|) /)
          .map((condition) => ({ file, condition })),
    ),
  );
  expect(conditions.length).toBeGreaterThan(20);
  expect(conditions.filter(({ condition }) => !REASONS.test(condition))).toEqual([]);
});
