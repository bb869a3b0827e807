import { expect, test } from "vitest";
import { CampaignProgress } from "./campaign-progress.ts";
import { line } from "./report.fixture.ts";

function after(timesMs, total, timeLimitMs) {
  const progress = new CampaignProgress(timeLimitMs);
  for (const [i, wallMs] of timesMs.entries())
    progress.add({ type: "run", line: line("kv", `${i}`, "held", { wallMs }), done: i + 1, total });
  return progress;
}

const steady = Array(20).fill(100);

test("there is no estimate from a few runs, only the time limit", () => {
  expect(after([9000], 60).text(9000)).toBe("1 of 60 runs, 0 failed");
  expect(after([9000], 60, 30_000).text(9000)).toBe("1 of 60 runs, 0 failed, at most 21 s left");
});

test("the estimate leaves out the slow first runs, and respects the time limit", () => {
  expect(after([9000, ...steady], 121).text(11_000)).toContain("about 10 s left");
  expect(after(steady, 1e6, 60_000).text(2000)).toContain("at most 58 s left");
});

test("variations of corpus entries are progress, and have their own pace", () => {
  const progress = after(steady, 30);
  progress.add({ type: "search", done: 20, total: 30, nearRuns: 100, nearRunsMax: 300, wallMs: 1000 });
  expect(progress.text(3000)).toBe("20 of 30 runs, 100 of 300 corpus variations, 0 failed, about 3 s left");
  progress.add({ type: "search", done: 0, total: 30, entriesToReplay: 7, nearRuns: 0, nearRunsMax: 30, wallMs: 1 });
  expect(progress.text(3000)).toBe("0 of 30 runs, 7 corpus entries left to replay, 0 failed");
});

test("a campaign that stops at a failure says what it still does", () => {
  const progress = new CampaignProgress();
  progress.add({ type: "run", line: line("kv", "1", "failed"), done: 1, total: 200, isStopping: true });
  expect(progress.text(9000)).toContain("1 failed, finishing the last runs, and repeating failures for their traces");
});

test("trial runs are named", () => {
  const progress = new CampaignProgress();
  expect(progress.text(1000)).toBe("starting the first runs");
  expect(progress.text(3000, true)).toMatch(/^making trial runs, /);
  progress.add({ type: "run", line: line("kv", "1", "held"), done: 1, total: 20 });
  expect(progress.text(4000, true)).toBe("1 of 20 runs, 0 failed, making trial runs");
});

test("unknown runs are counted", () => {
  const progress = new CampaignProgress();
  progress.add({ type: "run", line: line("kv", "1", "unknown"), done: 1, total: 20 });
  expect(progress.text(1000)).toBe("1 of 20 runs, 0 failed, 1 unknown");
});
