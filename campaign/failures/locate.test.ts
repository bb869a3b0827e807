import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { hashUserFile } from "../../runtime/sources/sources.ts";
import { locateScenario } from "./locate.ts";

/** Locates `recorded` among the files. `unfixed` is still as it was recorded, and all other files have changed. */
function locate(files, { recorded, unfixed, from, repro = `${from}/.seedbed/runs/1/repro.json` }) {
  const top = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-locate-")));
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  for (const file of [unfixed, ...files]) {
    fs.mkdirSync(path.dirname(path.join(top, file)), { recursive: true });
    fs.writeFileSync(path.join(top, file), file === unfixed ? "// bug" : "{}");
  }
  const stored = { scenario: "s", file: recorded, sources: hashUserFile(path.join(top, unfixed)) };
  const { file, elsewhere } = locateScenario(stored, path.join(top, repro), { from: path.join(top, from) });
  expect(elsewhere).toEqual([expect.stringContaining(path.relative(".", file))]);
  return path.relative(top, file).replaceAll(path.sep, "/");
}

const NESTED = ["main/.git", "main/fix/.git", "main/fix/test/s.mjs"];
const OUTER = { recorded: "test/s.mjs", unfixed: "main/test/s.mjs" };

test.each([
  ["its root", { from: "main/fix" }],
  ["a subfolder", { from: "main/fix/test", repro: "main/fix/out/repro.json" }],
  ["its root, with a repro of the outer one", { from: "main/fix", repro: "main/out/repro.json" }],
  ["its root, after the file has moved", { from: "main/fix/test", recorded: "old/s.mjs" }],
  ["outside of both", { from: "other", repro: "main/fix/out/repro.json" }],
])("a checkout within another one uses its own scenario from %s", (_, options) => {
  expect(locate(NESTED, { ...OUTER, ...options })).toBe("main/fix/test/s.mjs");
});

test("a checkout that lacks the scenario does not use that of the checkout around it", () => {
  expect(() => locate(NESTED.slice(0, 2), { ...OUTER, from: "main/fix" })).toThrow("there is no such file");
});

test("a package finds a scenario that was recorded from the root of its repository", () => {
  const options = { recorded: "app/test/s.mjs", unfixed: "main/app/test/s.mjs", from: "main/app" };
  expect(locate(["main/.git", "main/app/package.json"], options)).toBe("main/app/test/s.mjs");
});

test("a scenario in the working folder is used without a notice", () => {
  const repro = { scenario: "s", file: "campaign/pair-scenario.fixture.ts", sources: {} };
  expect(locateScenario(repro, "repro.json")).toMatchObject({ file: path.resolve(repro.file), elsewhere: [] });
});
