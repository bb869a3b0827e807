import { expect, test } from "vitest";
import { progressPrinter } from "./progress.ts";

function shown(looks: { isLive: boolean; isQuiet: boolean }): readonly string[] {
  const texts: string[] = [];
  let nowMs = 0;
  const terminal = {
    ...looks,
    err: (text: string) => texts.push(text),
    status: (text: string) => texts.push(`\r${text}`),
  };
  const { show, clear } = progressPrinter(terminal, () => nowMs);
  for (nowMs of [0, 50, 1000, 3000]) show(`at ${nowMs}`);
  clear();
  return texts;
}

test("a pipe gets the first line at once and then a few; a terminal has one line, which is cleared", () => {
  expect(shown({ isLive: false, isQuiet: false })).toEqual(["at 0\n", "at 3000\n"]);
  expect(shown({ isLive: true, isQuiet: false })).toEqual(["\rat 0", "\rat 1000", "\rat 3000", "\r"]);
  expect(shown({ isLive: true, isQuiet: true })).toEqual([]);
});
