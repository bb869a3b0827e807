import { execSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { agesSince, changedFiles } from "./changes.ts";
import { newEntry, secondsOf } from "./rotation.ts";

test("a push has the commits after its start, or all commits if the clone lacks that start", () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-changes-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const commit = "git -c user.name=t -c user.email=t@example.com -c commit.gpgsign=false commit -qm $name";
  execSync(`git init -q; for name in a b c; do mkdir $name; touch $name/file; git add .; ${commit}; done`, {
    cwd: folder,
  });
  const agesOf = (since) => [["a"], ["b"], ["a", "c/file"], ["none"]].map(agesSince(since, folder));
  expect(agesOf("HEAD~2")).toEqual([null, 1, 0, null]);
  expect(agesOf("HEAD")).toEqual([null, null, null, null]);
  for (const unknown of [undefined, "", "0".repeat(40), "--all"]) expect(agesOf(unknown)).toEqual([2, 1, 0, null]);
});

test("changed files fill the budget, and none waits for a file with an older change", () => {
  const files = fc.array(fc.record({ seconds: fc.integer({ min: 1, max: 400 }), age: fc.option(fc.nat(3)) }));
  fc.assert(
    fc.property(files, fc.nat(1_000), fc.nat(), (drawn, seconds, build) => {
      const entries = drawn.map((each, i) => ({ ...newEntry(`${i}`), ...each, inputs: ["run"] }));
      const withoutInputs = { ...newEntry("other"), seconds: 1 };
      const ageOf = ([file]) => (file === "other" ? 0 : drawn[file].age);
      const { fitting, rest } = changedFiles([...entries, withoutInputs], { ageOf, seconds, build });
      expect(new Set([...fitting, ...rest])).toEqual(new Set(entries.filter(({ age }) => age !== null)));
      expect(secondsOf(fitting)).toBeLessThanOrEqual(seconds);
      for (const each of rest)
        expect(secondsOf([each, ...fitting.filter(({ age }) => age <= each.age)])).toBeGreaterThan(seconds);
    }),
  );
});

test("files that change together take turns if only one of them fits", () => {
  const entries = ["a", "b", "c"].map((file) => ({ ...newEntry(file), seconds: 1, inputs: ["run"] }));
  const chosenIn = (build) => changedFiles(entries, { ageOf: () => 0, seconds: 1, build }).fitting[0];
  expect(new Set(entries.map((_, build) => chosenIn(build))).size).toBe(entries.length);
});
