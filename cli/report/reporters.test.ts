import { Chalk } from "chalk";
import { expect, onTestFinished, test, vi } from "vitest";
import { line } from "./report.fixture.ts";
import { progressReporter } from "./reporters.ts";

test("a campaign that takes long to finish prints its first failure before the summary", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  let text = "";
  const reporter = progressReporter({ err: (more) => (text += more), style: new Chalk({ level: 0 }) });
  const failed = line("mine", "1", "failed");
  const properties = [{ name: "set-full", verdict: "invalid", reason: "lost element" }];
  const details = { result: { ...failed, properties }, verdicts: [], faultWindows: [] };
  reporter.onEvent({ type: "run", line: failed, done: 1, total: 200, isStopping: true });
  reporter.onEvent({ type: "failure", line: failed, details });
  expect(text).not.toContain("FAIL");
  vi.advanceTimersByTime(15_000);
  reporter.onEnd();
  expect(text).toMatch(/FAIL +mine +seed "1".*lost element/s);
});
