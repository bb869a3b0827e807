import { expect, test } from "vitest";
import type { FileFigures } from "../../campaign/coverage/summary.ts";
import { codeCoverageLines } from "./code-coverage.ts";

const ALL = { covered: 4, total: 4 };
const FIGURES = { lines: { covered: 9_999, total: 10_000 }, branches: { covered: 0, total: 0 }, functions: ALL };
const FILES: readonly FileFigures[] = [
  { ...FIGURES, file: "src/a.ts", uncoveredLines: [[20, 22]], partialLines: [1, 2, 3, 4, 5, 6, 7, 30, 31] },
  { ...FIGURES, file: "src/b.ts", lines: ALL, uncoveredLines: [], partialLines: [] },
];

test("the summary lists gaps in order, cuts them unless verbose, and never rounds up to 100%", () => {
  const coverage = { ...FIGURES, runs: 3, files: FILES };
  expect(codeCoverageLines(coverage, false)).toEqual([
    "",
    "src/  lines  branches  not executed (b: a branch)",
    "a.ts  99.9%         -  1b 2b 3b 4b 5b 6b 7b 20-22 +2 more",
    "1 file fully covered",
    "code coverage of 2 files in 3 runs:",
    "  lines 99.9% (9,999/10,000), branches none, functions 100.0% (4/4)",
  ]);
  expect(codeCoverageLines(coverage, true).join("\n")).toMatch(/20-22 30b 31b\nb\.ts +100\.0% +-\n/);
});
