import { afterEach, expect, test, vi } from "vitest";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import "./hold.ts";

afterEach(() => void vi.useRealTimers());

async function messageOf(assertion: Promise<void>): Promise<string> {
  return assertion.then(
    () => "passed",
    (error: Error) => error.message,
  );
}

test("a seed that holds passes, and one that fails says why and how to see it", async () => {
  await expect(lessonStaleRead).toHoldFor({ seed: "1" });
  await expect(lessonStaleRead).not.toHoldFor({ seed: "13" });
  const text = await messageOf(expect(lessonStaleRead).toHoldFor({ seed: "13" }));
  expect(text).toMatch(/^lesson-stale-read fails with seed "13"\nlinearizable: stale read: /);
  expect(text).toMatch(
    /\nreplay: npx seedbed replay 'scenarios\/lessons\/stale-read\.ts#lesson-stale-read' --seed 13$/,
  );
  expect(await messageOf(expect(lessonStaleRead).not.toHoldFor({ seed: "1" }))).toMatch(/holds with seed "1"/);
});

test("a run that judged nothing passes neither way", async () => {
  const idle = { seed: "1", workload: [] };
  expect(await messageOf(expect(lessonStaleRead).toHoldFor(idle))).toContain("is unknown");
  expect(await messageOf(expect(lessonStaleRead).not.toHoldFor(idle))).toContain("is unknown");
});

test("fake timers, and what is not a scenario, are refused", async () => {
  expect(await messageOf(expect({}).toHoldFor({ seed: "1" }))).toContain("expected what scenario");
  vi.useFakeTimers();
  expect(await messageOf(expect(lessonStaleRead).toHoldFor({ seed: "1" }))).toContain("the timers are fake");
});
