import { expect, test } from "vitest";
import { IMPORTS } from "../lint/imports.ts";
import { importsFolder, usesBuiltPackage } from "./importers.ts";

test.each([
  ["systems/raft", "systems/etcd/watch.test.ts", true],
  ["./systems/raft/", "tests/etcd/serve.long.test.ts", true],
  ["systems/raft/core.ts", "systems/ranges/ranges.long.test.ts", true],
  ["systems/etcd", "systems/etcd/sorted-keys.test.ts", true],
  ["systems/raft", "systems/etcd/sorted-keys.test.ts", false],
  ["systems/raft", "tests/schedule/schedule.test.ts", false],
  ["systems/raft/declaration.ts", "tests/schedule/schedule.test.ts", true],
  ["run", "runtime/engine/barrier.test.ts", false],
])("whether %s selects %s", (folder, file, isSelected) => {
  expect(IMPORTS.has(file), `${file} has moved`).toBe(true);
  expect(importsFolder(folder)(file)).toBe(isSelected);
});

test("a path without code is refused", () => {
  expect(() => importsFolder("systems/raf")).toThrow("systems/raf has no code");
});

test("a test that starts the command line uses the built package", () => {
  expect(usesBuiltPackage("tests/serve/stores.long.test.ts")).toBe(true);
  expect(usesBuiltPackage("systems/etcd/watch.test.ts")).toBe(false);
});
