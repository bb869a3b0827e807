import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { MutationStore, readConfig } from "./store.ts";

function temporaryFolder(): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-mutation-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

test("a damaged or unfinished line loses only itself", () => {
  const store = new MutationStore(temporaryFolder(), {});
  for (const mutant of ["one", "two", "three", "four"]) store.append({ mutant });
  const file = path.join(store.folder, "progress.log");
  fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace("two", "twa").slice(0, -4));
  expect(store.read()).toEqual([{ mutant: "one" }, { mutant: "three" }]);
  store.append({ mutant: "five" });
  expect(store.read().at(-1)).toEqual({ mutant: "five" });
});

test("a folder that is in use or holds other files is refused", () => {
  const folder = temporaryFolder();
  const store = new MutationStore(folder, {});
  expect(() => new MutationStore(folder, null)).toThrow("is running");
  store.close();
  expect(() => new MutationStore(folder, {})).toThrow("already contains a mutation test");
  fs.renameSync(path.join(folder, "mutation.json"), path.join(folder, "report.json"));
  expect(() => new MutationStore(folder, {})).toThrow("is not empty");
});

test("a missing, invalid or newer configuration is refused", () => {
  const folder = temporaryFolder();
  expect(() => readConfig(folder)).toThrow("contains no mutation test");
  fs.writeFileSync(path.join(folder, "mutation.json"), '{ "format": 1 }');
  expect(() => readConfig(folder)).toThrow("choice");
  fs.writeFileSync(path.join(folder, "mutation.json"), '{ "format": 2 }');
  expect(() => readConfig(folder)).toThrow("A newer Seedbed");
});
