import { Chalk } from "chalk";
import { expect, test } from "vitest";
import { line, reportOf } from "./report.fixture.ts";
import { formatSummary } from "./summary.ts";

test("a campaign whose runs differed does not say that it held", () => {
  const determinism = { checked: 1, differed: 1 };
  const report = { ...reportOf([line("mine", "1", "held")]), verdict: "unknown", determinism };
  const wish = { isVerbose: false, command: (words) => words, replayCommand: () => "" };
  const text = formatSummary(report, new Chalk({ level: 0 }), wish).join("\n");
  expect(text).toMatch(/^nondeterminism: 1 run, 0 failed/m);
  expect(text).not.toContain("held:");
});

function summaryOf(report, isVerbose = false): string {
  const wish = { isVerbose, command: (words) => words, replayCommand: () => "" };
  return formatSummary(report, new Chalk({ level: 0 }), wish).join("\n");
}

test("the last line counts the runs of the corpus, as the table does", () => {
  const report = { ...reportOf([{ ...line("mine", "1", "failed"), isCorpus: true }]), verdict: "failed" };
  expect(summaryOf(report)).toMatch(/^failed: 1 run, 1 failed/m);
});

test("unreached conditions are counted, and listed with --verbose", () => {
  const unreached = [{ name: "torn", scenario: "mine", runs: 1, seed: "1" }];
  const report = { ...reportOf([line("mine", "1", "held")]), unreached };
  expect(summaryOf(report)).toContain("1 condition did not occur");
  expect(summaryOf(report)).not.toContain("torn");
  expect(summaryOf(report, true)).toContain("never reached: torn");
});
