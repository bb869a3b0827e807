import { expect, test } from "vitest";
import { openLsm } from "../../systems/lsm/lsm.ts";
import { MemoryDisk } from "../../systems/lsm/memory-disk.fixture.ts";
import { DurableMonitor } from "./durable-monitor.ts";
import type { Step } from "./record.ts";

const MOMENT = { timeUs: 0, host: "n1", incarnation: 1, isQuarantined: false };
const rename = (table: number): Step[] => [
  { event: "WriteDraft", args: [1, 2, new Set([table])] },
  { event: "RenameDraft" },
];

test.each([
  [[{ event: "Acknowledge", args: [2] }, { event: "RemoveLog", args: [1] }, ...rename(3)], []],
  [[{ event: "Acknowledge", args: [3] }], [expect.stringContaining("only 2 changes")]],
  [rename(9), [expect.stringContaining("table 9")]],
])("with a change in a table, a synced one and an unsynced one: %j", async (steps, messages) => {
  const disk = new MemoryDisk();
  const lsm = await openLsm(disk.host, "/store");
  await lsm.put("a", "1");
  await lsm.checkpoint("/copy");
  await lsm.put("b", "2", { sync: true });
  await lsm.put("c", "3");
  const files = [...disk.afterPowerLoss().files].map(([path, { bytes }]) => ({ path, bytes }));
  const monitor = new DurableMonitor(
    { durableFiles: () => files, hasFalseClaims: true, lastingHarm: [] },
    "/store",
    false,
  );
  for (const step of steps) monitor.listens["lsm-step"]!({ type: "ended", started: null, step }, MOMENT);
  expect(monitor.violations.map(({ message }) => message)).toEqual(messages);
});
