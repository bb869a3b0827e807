import { expect, test } from "vitest";
import { LimitedLog } from "./limited-log.ts";

function open() {
  const lines: string[] = [];
  const timers = new Set<{ dueUs: number; callback: () => void }>();
  let nowUs = 0;
  const after = (delayUs: number, callback: () => void) => {
    const timer = { dueUs: nowUs + delayUs, callback };
    timers.add(timer);
    return { cancel: () => timers.delete(timer) };
  };
  const write = (message: string, _: unknown, level: string) => lines.push(`${level} ${message}`);
  const log = new LimitedLog({ clock: { monotonicUs: () => nowUs }, timers: { after }, log: write } as never);
  const wait = (seconds: number): void => {
    nowUs += seconds * 1_000_000;
    for (const timer of [...timers]) if (timer.dueUs <= nowUs && timers.delete(timer)) timer.callback();
  };
  return { log, lines, timers, wait };
}

test("a flood ends with its newest line and the number of omitted lines, and delays no other topic", () => {
  const { log, lines, wait } = open();
  for (let i = 1; i <= 25; i++) log.write("flood", i === 25 ? "warn" : "info", `Line ${i}.`);
  log.write("other", "error", "Other.");
  wait(9);
  expect(lines.slice(9)).toEqual(["info Line 10.", "error Other."]);
  wait(1);
  expect(lines.slice(11)).toEqual(["warn Line 25. (14 similar lines were omitted.)"]);
});

test("a lasting flood writes one line in 10 s, and each line is either written or counted", () => {
  const { log, lines, timers, wait } = open();
  for (let i = 0; i < 600; i++) {
    log.write("flood", "info", "Line.");
    wait(1);
  }
  log.write("flood", "info", "Line.");
  log.close();
  expect([lines.length, timers.size]).toEqual([71, 0]);
  expect(lines.reduce((sum, line) => sum + 1 + Number(/\d+/.exec(line) ?? 0), 0)).toBe(601);
  wait(110);
  for (let i = 0; i < 11; i++) log.write("flood", "info", "Line.");
  expect(lines).toHaveLength(81);
});
