import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";

const SOURCE =
  'describe("a", () => { test("runs", () => {}); test.runIf(process.platform === "none")("waits", () => {}); });';

test.each([
  ["a selection that skips everything fails", "waits", undefined, "a runs", 1, "No test ran."],
  ["a skip passes outside of CI", "a", undefined, "a runs", 0, ""],
  ["a skip fails in CI", "a", "mysql", "a runs", 1, '"a waits" was skipped'],
  ["an allowed skip is named", "a", "mysql go", "a runs", 0, "Without go: 1 skipped in a.test.mjs"],
  ["a test outside the selection is no skip", "a runs", "", "a runs", 0, ""],
  ["a scheduled name without a test fails", "a runs", "go", "renamed", 1, '"renamed" in schedule.tsv selects no test'],
])("%s", (_, pattern, mayLack, name, code, message) => {
  const cwd = temporaryFolder();
  const entries = JSON.stringify([{ file: "a.test.mjs", needs: ["go"], names: [name] }]);
  fs.writeFileSync(path.join(cwd, "a.test.mjs"), SOURCE);
  fs.writeFileSync(
    path.join(cwd, "vitest.config.mjs"),
    `import { Audit } from ${JSON.stringify(path.join(import.meta.dirname, "audit.ts"))};
    export default { test: { globals: true, reporters: [new Audit(${entries})] } };`,
  );
  const words = [path.join(repository, "node_modules/vitest/vitest.mjs"), "run", "-t", pattern];
  const env = { SEEDBED_TEST_MAY_LACK: mayLack };
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, env, encoding: "utf8" });
  expect([status, stdout + stderr]).toEqual([code, message && expect.stringContaining(message)]);
});
