import { expect, test } from "vitest";
import type { Host } from "../../sim/host.ts";
import { HybridClock } from "./hybrid-clock.ts";

function hostAt(wall: { us: number }): Host {
  const sleep = async (delayUs: number): Promise<void> => void (wall.us += delayUs);
  return { clock: { wallUs: () => wall.us }, timers: { sleep }, mark: () => undefined } as unknown as Host;
}

test("it follows the wall clock forwards only, and accepts timestamps within the bound", () => {
  const wall = { us: 100_000 };
  const clock = new HybridClock(hostAt(wall), 5_000);
  expect([clock.now(), clock.now()]).toEqual([100_000, 100_001]);
  wall.us = 98_000;
  expect(clock.now()).toBe(100_002);
  expect([clock.update(103_000), clock.now()]).toEqual([true, 103_001]);
  expect([clock.update(104_001), clock.update(7), clock.now()]).toEqual([false, true, 103_002]);
  wall.us = 200_000;
  expect(clock.now()).toBe(200_000);
});

test("after the wait at a boot, it is above the furthest timestamp that the boot before accepted", async () => {
  const wall = { us: 100_000 };
  const before = new HybridClock(hostAt(wall), 5_000);
  expect(before.update(106_000)).toBe(true);
  const last = before.now();
  const after = new HybridClock(hostAt(wall), 5_000);
  await after.outwaitEarlierBoots();
  expect(after.now()).toBeGreaterThan(last);
});
