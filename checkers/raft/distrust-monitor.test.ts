import { expect, test } from "vitest";
import { RaftDistrustMonitor } from "./distrust-monitor.ts";

test("only a node whose disk was damaged may reject it", () => {
  const monitor = new RaftDistrustMonitor();
  monitor.forgive("n1");
  for (const host of ["n1", "n2"]) monitor.listens["raft.distrusted"]({ reason: "A gap." }, { host });
  expect(monitor.violations).toEqual([
    { host: "n2", message: "n2 rejected its disk, which no fault had damaged: A gap." },
  ]);
});
