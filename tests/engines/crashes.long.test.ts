/** A short version of `npm run bench -- crash-states crash-bugs`. */
import { expect, test } from "vitest";
import { checkEngine, ENGINES } from "./crashes.fixture.ts";

test.each(["lsm", "blink"] as const)("%s recovers at every crash point of a workload", async (name) => {
  const report = await checkEngine(name, { seed: "1", rounds: 20, checksMax: 1_000, recoveryChecksMax: 400 });
  expect(report.verdict, report.text).toBe("held");
  expect([...report.marks]).toEqual(expect.arrayContaining([...ENGINES[name].marks]));
  expect(report.workload.crashPointsVisited).toBe(report.workload.crashPoints);
  expect(report.recovery.checks).toBeGreaterThan(100);
  expect(report.states).toBeGreaterThan(1_000);
});
