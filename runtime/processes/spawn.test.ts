import { expect, test } from "vitest";
import { engineFlags, isLongLived, tierFlags } from "./spawn.ts";

test("the budget of the interpreter is for Node 20 alone: later ones do not start with it", () => {
  expect(tierFlags("20.19.0")).toContain("--interrupt-budget=150000");
  for (const node of ["22.12.0", "24.0.0", "26.15.0"]) expect(tierFlags(node).join()).not.toContain("interrupt");
});

test("a runner inlines more only if it has 500 runs of each scenario ahead, and the time for them", () => {
  const load = { runs: 2_000, scenarios: 2, runners: 2 };
  expect(isLongLived(load)).toBe(true);
  for (const less of [{ runs: 1_999 }, { scenarios: 3 }, { runners: 3 }, { timeLimitMs: 60_000 }])
    expect(isLongLived({ ...load, ...less })).toBe(false);
  expect(tierFlags("20.19.0", true)).toContain("--max-inlined-bytecode-size=800");
  expect(tierFlags("20.19.0")).toContain("--max-inlined-bytecode-size=120");
});

test("another binary gets no flag that it may not know", () => {
  expect(engineFlags({ heapMbMax: 512, execPath: "node", isLongLived: true }).join()).not.toContain("inlined");
});

test("the heap keeps its limit unless resident memory is watched instead", () => {
  for (const options of [{}, { isMemoryWatched: true, execPath: "node" }])
    expect(engineFlags({ heapMbMax: 512, ...options })).toContain("--max-old-space-size=512");
});
