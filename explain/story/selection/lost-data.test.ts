import { expect, test } from "vitest";
import { lastLossIn, lossText, mayLoseData } from "./lost-data.ts";

test("each lost change names the sync that it lacks", () => {
  const write = { timeUs: 1, verb: "write", path: "/app/x", unsynced: ["/app/x"] };
  const rename = { timeUs: 1, verb: "rename", path: "/app/new", to: "/app/y", unsynced: ["/app"] };
  expect(lossText([write, rename])).toBe(
    'loses the rename of "/app/new" to "/app/y" (no sync of the folder "/app"), and a write to "/app/x" (no sync of that file)',
  );
});

test("the tables of a database server are not blamed, because it restores them from its log", () => {
  const paths = ["/pgdata/base/1", "/pgdata/pg_wal/1", "/app/x"];
  expect(paths.map((path) => mayLoseData({ path }))).toEqual([false, true, true]);
});

test("the last power loss that destroyed data is found without reruns", () => {
  const strike = (timeUs) => ({ timeUs, action: "nemesis.strike", data: { kind: "power-loss" } });
  const none = { sectorsKept: 1, sectorsLost: 0, sectorsTorn: 0, lengthsLost: 0 };
  const loss = (timeUs, namesLost) => ({ timeUs, action: "disk.power-loss", data: { ...none, namesLost } });
  expect(lastLossIn([strike(1), loss(1, 2), strike(5), loss(5, 0)])).toEqual([strike(1)]);
});
