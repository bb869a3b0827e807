import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { freshFolder } from "./folder.ts";

const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-folder-"));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

function used(folder: string, ...files: readonly string[]): string {
  fs.mkdirSync(folder, { recursive: true });
  for (const file of files) fs.writeFileSync(path.join(folder, file), "");
  return folder;
}

test("a test finds its folder empty, and leaves that of another test of the same name alone", () => {
  const first = used(freshFolder(root, "register", { id: "17_0", name: "holds" }), "report.json");
  const second = used(freshFolder(root, "register", { id: "17_1", name: "holds" }), "report.json");
  expect(fs.readdirSync(first)).toEqual(["report.json"]);
  expect(freshFolder(root, "register", { id: "17_0", name: "holds" })).toBe(first);
  expect([fs.existsSync(first), fs.existsSync(second)]).toEqual([false, true]);
});

test("results that another process is writing are left alone", () => {
  const task = { id: "18_0", name: "a value with / and ~" };
  const busy = used(freshFolder(root, "register", task), "lock");
  expect(freshFolder(root, "register", task)).not.toBe(busy);
  expect(fs.readdirSync(busy)).toEqual(["lock"]);
});
