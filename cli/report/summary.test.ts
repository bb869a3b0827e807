import { Chalk } from "chalk";
import { expect, test } from "vitest";
import { line, reportOf } from "./report.fixture.ts";
import { formatSummary } from "./summary.ts";

test("a campaign whose runs differed does not say that it held", () => {
  const determinism = { checked: 1, differed: 1 };
  const report = { ...reportOf([line("mine", "1", "held")]), verdict: "held", determinism };
  const wish = { isVerbose: false, command: (words) => words, replayCommand: () => "" };
  const text = formatSummary(report, new Chalk({ level: 0 }), wish).join("\n");
  expect(text).toMatch(/^nondeterminism: 1 run, 0 failed/m);
  expect(text).not.toContain("held:");
});
