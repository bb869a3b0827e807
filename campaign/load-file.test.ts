import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { forgetUserFiles } from "../runtime/user-code/reload.ts";
import { loadUserFile } from "./load-file.ts";

test("a rewritten file is loaded again once it has been forgotten", async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-forget-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const file = path.join(folder, "a.mjs");
  fs.writeFileSync(file, "export const edition = 1;");
  expect((await loadUserFile(file)).edition).toBe(1);
  fs.writeFileSync(file, "export const edition = 2;");
  forgetUserFiles();
  expect((await loadUserFile(file)).edition).toBe(2);
});

test("a syntax error in an imported module is named with its line", async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-syntax-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.writeFileSync(path.join(folder, "a.mjs"), 'import "./b.mjs";');
  fs.writeFileSync(path.join(folder, "b.mjs"), "\nexport const b = = 1;");
  await expect(loadUserFile(path.join(folder, "a.mjs"))).rejects.toThrow(/cannot be loaded: .*b\.mjs:2/s);
});
