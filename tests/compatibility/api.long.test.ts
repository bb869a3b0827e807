import { expect, test } from "vitest";
import type { Api } from "./api-shape.ts";
import { breakingSnapshotChanges, committedSnapshot, currentSnapshot } from "./snapshot.ts";

test("the public API and the command line only add to the snapshot, and every export is in it", async () => {
  const [before, now] = [committedSnapshot(), await currentSnapshot()];
  expect(breakingSnapshotChanges(before, now)).toEqual([]);
  const names = ({ values, exportedTypes }: Api): string[] => Object.keys({ ...values, ...exportedTypes }).sort();
  expect(names(before), "run: node runtime/boot.mjs tests/compatibility/update.ts").toEqual(names(now));
});
