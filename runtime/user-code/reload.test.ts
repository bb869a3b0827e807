import { constants, PerformanceObserver } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { hasGrown } from "./reload.ts";

test("growth is found, and only then is garbage collected", async () => {
  const forced = [];
  const observer = new PerformanceObserver((list) => {
    for (const { detail, startTime } of list.getEntries())
      if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) forced.push(startTime);
  });
  observer.observe({ type: "gc" });
  onTestFinished(() => observer.disconnect());
  expect([hasGrown(), hasGrown()]).toEqual([false, false]);
  // Its pages are never touched. It must outweigh any garbage of earlier tests.
  const kept = new ArrayBuffer(2 ** 30);
  expect([hasGrown(), kept.byteLength]).toEqual([true, 2 ** 30]);
  await vi.waitFor(() => expect(forced).not.toEqual([]), 60_000);
  expect(forced).toHaveLength(1);
});
