import { expect, test } from "vitest";
import { RunClock } from "./run-clock.ts";

function adviceAfter(...advancedMs: readonly number[]): string {
  const clock = new RunClock(0, 30_000);
  for (const atMs of advancedMs) clock.onProgressSignal("time", atMs);
  expect([clock.isOver(30_000), clock.isOver(30_001)]).toEqual([false, true]);
  return clock.advice(30_001).join("\n");
}

test("a run whose virtual time still advances is slow, and any other is stuck", () => {
  expect(adviceAfter(1_000, 29_000, 29_500)).toMatch(/^The run is slow/);
  expect(adviceAfter(1_000, 29_000, 29_500)).not.toContain("loop");
  for (const times of [[], [1_000, 2_000], [29_000]])
    expect(adviceAfter(...times)).toMatch(/^Look for an endless loop/);
});

test("progress extends the limit, up to thirty times", () => {
  const clock = new RunClock(0, 1_000);
  clock.onProgressSignal("progress", 29_000);
  expect(clock.isOver(30_000)).toBe(false);
  clock.onProgressSignal("progress", 30_000);
  expect(clock.isOver(30_001)).toBe(true);
});

test("a repeated run gets more time only while its longest event grows", () => {
  const clock = new RunClock(0, 1_000);
  expect([clock.extend(1_001, 0, false), clock.extend(1_001, 100, false)]).toEqual([false, true]);
  expect([clock.isOver(31_000), clock.isOver(32_000)]).toEqual([false, true]);
  expect([clock.extend(32_000, 3_000, true), clock.extend(63_000, 3_100, true)]).toEqual([true, false]);
});

test("a warm-up has a limit of its own, and the run's limit begins after it", () => {
  const clock = new RunClock(0, 30_000, true);
  expect([100_000, 151_000].map((nowMs) => clock.isOver(nowMs))).toEqual([false, true]);
  clock.onProgressSignal("warm", 100_000);
  expect([129_000, 131_000].map((nowMs) => clock.isOver(nowMs))).toEqual([false, true]);
});
