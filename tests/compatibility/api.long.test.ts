import { beforeAll, expect, test } from "vitest";
import type { Api } from "./api-shape.ts";
import { documentedNames } from "./documented-names.ts";
import { breakingSnapshotChanges, committedSnapshot, currentSnapshot, type Snapshot } from "./snapshot.ts";

let now: Snapshot;
beforeAll(async () => {
  now = await currentSnapshot();
});

test("the public API and the command line only add to the snapshot, and every documented export is in it", () => {
  const before = committedSnapshot();
  expect(breakingSnapshotChanges(before, now)).toEqual([]);
  const names = ({ values, exportedTypes }: Api): string[] => Object.keys({ ...values, ...exportedTypes }).sort();
  expect(names(before), "run: node runtime/boot.mjs tests/compatibility/update.ts").toEqual(names(now));
});

test("the manual shows every exported value", () => {
  const documented = documentedNames();
  const missing = Object.keys(now.values).filter((key) => !documented.has(key.split(" ")[1]!));
  expect(missing, "show these names on a page, or do not export them").toEqual([]);
});
