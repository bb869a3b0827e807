import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ignoreInGit } from "./git-ignore.ts";

test("an empty folder and .seedbed ignore themselves, and a folder with the user's files does not", () => {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-ignore-"));
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  for (const folder of ["out", ".seedbed/runs/a", "."].map((name) => path.join(root, name))) {
    fs.mkdirSync(folder, { recursive: true });
    ignoreInGit(folder);
  }
  const files = fs
    .readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".gitignore"));
  expect(files.map((name) => path.dirname(name)).sort()).toEqual([".seedbed", "out"]);
  expect(fs.readFileSync(path.join(root, "out/.gitignore"), "utf8")).toBe("*\n");
});
