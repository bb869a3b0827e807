import { Chalk } from "chalk";
import { expect, onTestFinished, test, vi } from "vitest";
import { line, reportOf } from "./report.fixture.ts";
import { progressReporter } from "./reporters.ts";
import { verdictLines } from "./verdict.ts";

test("a campaign that takes long to finish names its failure, and leaves the block to the summary", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  let text = "";
  const reporter = progressReporter({ err: (more) => (text += more), style: new Chalk({ level: 0 }) });
  const failed = line("mine", "1", "failed");
  const properties = [{ name: "set-full", verdict: "invalid", reason: "lost element" }];
  const details = { result: { ...failed, properties }, verdicts: [], faultWindows: [] };
  reporter.onEvent({ type: "run", line: failed, done: 1, total: 200, isStopping: true });
  reporter.onEvent({ type: "failure", line: failed, details });
  vi.advanceTimersByTime(15_000);
  reporter.onEnd();
  expect(text).toContain("found in mine");
  expect(text).not.toContain("FAIL");
});

test("the first refusal of a scenario is printed at once, and only once", () => {
  let text = "";
  const reporter = progressReporter({ err: (more) => (text += more), style: new Chalk({ level: 0 }) });
  const properties = [{ name: "unsupported", verdict: "unknown", reason: "spawnSync cannot run\nAwait it." }];
  for (const done of [1, 2])
    reporter.onEvent({ type: "run", line: line("mine", `${done}`, "unknown", { properties }), done, total: 20 });
  reporter.onEnd();
  expect(text.match(/^refused.*/gm)).toEqual(["refused in mine: spawnSync cannot run"]);
});

test("an interrupted campaign has not held", () => {
  const report = { ...reportOf([line("mine", "1", "held")]), verdict: "held", interrupted: true };
  expect(verdictLines(report, new Chalk({ level: 0 })).at(-1)).toMatch(/^interrupted: no failure so far: 1 run/);
});
