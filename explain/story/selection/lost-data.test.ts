import { expect, test } from "vitest";
import { lastLossIn, lostDataLines } from "./lost-data.ts";

const disk = (action, path) => ({ timeUs: 1000, host: "api", action: `disk.${action}`, data: { path, result: "ok" } });
const told = (...before) =>
  lostDataLines([...before, { ...disk("power-loss"), data: { namesLost: 1 } }], before.length).map(
    ({ text, mark }) => `${text} <- ${mark}`,
  );
const [WRITE, RENAME] = [disk("write", "/app/new"), disk("rename", "/app/new")];

test("each change names the sync that it lacks", () => {
  expect(told(WRITE, RENAME)).toEqual([
    "api renames /app/new, and no fsync of the directory /app follows <- not synced",
    "api writes /app/new, and no fsync of that file follows <- not synced",
    "api loses data that no fsync had covered <- ",
  ]);
  expect(told(WRITE, disk("sync", "/app/new"), RENAME, disk("sync", "/app"))).toEqual([]);
});

test("the unsynced files of a database server are not blamed", () => {
  const query = { host: "c1", action: "net.write", data: { to: "api", protocol: "postgres", requests: ["COMMIT"] } };
  expect(told(query, WRITE)).toEqual([expect.stringMatching(/\(not synced: write of \/app\/new at 1.000 ms\) <- $/)]);
});

test("the last power loss that destroyed data is found without reruns", () => {
  const strike = (timeUs) => ({ timeUs, action: "nemesis.strike", data: { kind: "power-loss" } });
  const loss = (timeUs, namesLost) => ({ timeUs, action: "disk.power-loss", data: { sectorsKept: 1, namesLost } });
  expect(lastLossIn([strike(1), loss(1, 2), strike(5), loss(5, 0)])).toEqual([strike(1)]);
});

test("a power loss that destroyed nothing blames no change", () => {
  const data = { sectorsKept: 1, sectorsLost: 0, sectorsTorn: 0, lengthsLost: 0, namesLost: 0 };
  expect(lostDataLines([WRITE, { ...disk("power-loss"), data }], 1)).toEqual([]);
});
