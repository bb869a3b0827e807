/** A short version of `npm run bench -- crash-states crash-bugs`. */
import { expect, test } from "vitest";
import { bugById } from "../../scenarios/bugs.ts";
import { checkEngine, ENGINES, findBug } from "./crashes.fixture.ts";

test.each(["lsm", "blink"] as const)("%s recovers at every crash point of a workload", async (name) => {
  const report = await checkEngine(name, { seed: "1", rounds: 20, checksMax: 1_000, recoveryChecksMax: 400 });
  expect(report.verdict, report.text).toBe("held");
  expect([...report.marks]).toEqual(expect.arrayContaining([...ENGINES[name].marks]));
  expect(report.workload.crashPointsVisited).toBe(report.workload.crashPoints);
  expect(report.recovery.checks).toBeGreaterThan(100);
  expect(report.states).toBeGreaterThan(1_000);
});

test.each([
  ["lsm", "PUB-29"],
  ["lsm", "PUB-32"],
  ["lsm", "LSM-1"],
  ["lsm", "LSM-2"],
  ["lsm", "LSM-4"],
  ["blink", "BLINK-1"],
  ["blink", "BLINK-4"],
  ["blink", "BLINK-8"],
] as const)("crash checking finds the %s bug %s", async (name, id) => {
  const found = await findBug(name, bugById(id), ["1", "2", "3"]);
  expect(found?.report.text).toMatch(/^failed after .*\nA (?:kill|power loss) after these operations:/s);
});
