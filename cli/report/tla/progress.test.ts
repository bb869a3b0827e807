import { expect, onTestFinished, test, vi } from "vitest";
import type { Terminal } from "../reporters.ts";
import { progressLine } from "./progress.ts";

test.each([
  [false, ["depth 3: 500 states generated (50/s), 40 distinct, 7 left on the queue\n"]],
  [true, []],
])("a log gets a line of progress every ten seconds, unless it is quiet: %s", (isQuiet, expected) => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const lines: string[] = [];
  const { draw } = progressLine({ isQuiet, isLive: false, err: (text) => void lines.push(text) } as Terminal);
  for (const ms of [9_999, 10_000, 19_999]) {
    now.mockReturnValue(ms);
    draw({ distinct: 40, total: 500, depth: 3, queued: 7 });
  }
  expect(lines).toEqual(expected);
});
