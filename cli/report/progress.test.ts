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
  const { show, stop } = progressPrinter(terminal, () => nowMs);
  for (nowMs of [0, 50, 3000, 4000, 13_000]) show(`at ${nowMs}`);
  stop();
  return texts;
}

test("a log gets no line for short work, and then a few; a terminal has one line, which is cleared", () => {
  expect(shown({ isLive: false, isQuiet: false })).toEqual(["3 s: at 3000 …\n", "13 s: at 13000 …\n"]);
  expect(shown({ isLive: true, isQuiet: false })).toEqual([
    ...["\r0 s: at 0 …", "\r3 s: at 3000 …", "\r4 s: at 4000 …", "\r13 s: at 13000 …"],
    "\r",
  ]);
  expect(shown({ isLive: true, isQuiet: true })).toEqual([]);
});
