import { Chalk } from "chalk";
import { expect, test } from "vitest";
import { line, reportOf } from "./report.fixture.ts";
import { formatSummary } from "./summary.ts";

test("a campaign whose runs differed does not say that it held", () => {
  const determinism = { checked: 1, differed: 1 };
  const report = { ...reportOf([line("mine", "1", "held")]), verdict: "unknown", determinism };
  const options = { isVerbose: false, command: (words) => words, replayCommand: () => "" };
  const text = formatSummary(report, new Chalk({ level: 0 }), options).join("\n");
  expect(text).toMatch(/^nondeterminism: 1 run differed when repeated; 1 run, 0 failed/m);
  expect(text).not.toContain("held:");
});

function summaryOf(report, isVerbose = false): string {
  const options = { isVerbose, command: (words) => words, replayCommand: () => "" };
  return formatSummary(report, new Chalk({ level: 0 }), options).join("\n");
}

test("the last line counts the runs of the corpus, as the table does", () => {
  const report = { ...reportOf([{ ...line("mine", "1", "failed"), isCorpus: true }]), verdict: "failed" };
  expect(summaryOf(report)).toMatch(/^failed: 1 run, 1 failed/m);
});

test("unreached conditions are named", () => {
  const unreached = [{ name: "torn", scenario: "mine", runs: 1, seed: "1" }];
  const report = { ...reportOf([line("mine", "1", "held")]), unreached };
  expect(summaryOf(report)).toContain('untested: "torn", which no run reached');
  expect(summaryOf(report, true)).toContain("never reached: torn");
});

test("warnings about one field are printed once", () => {
  const warnings = ["a: message.x is NaN", "b: message.x is NaN", "b: message.y is NaN"];
  const report = reportOf([line("mine", "1", "held")]);
  report.scenarios[0].warnings = warnings;
  expect(summaryOf(report)).toMatch(/x is NaN; b: message.y.*; 1 similar/);
});

test("a pass with everything to report has ten lines, and drops nothing", () => {
  const known = {
    kinds: ["linearizable: a", "linearizable: b"],
    known: { "linearizable: a": "1", "linearizable: b": "2" },
  };
  const untested = { reasons: ["n1 crashed in a loop"], isStrict: false };
  const happened = { leftOut: ["tokens"], clientWasHit: false };
  const warnings = ["the draw at a.ts:1: needs integers"];
  const lines = [line("mine", "1", "held", { untested, happened, warnings }), line("mine", "2", "failed", known)];
  const report = {
    ...reportOf(lines, { mine: 3 }),
    verdict: "held",
    determinism: { checked: 1, differed: 0 },
    unreached: [{ name: "torn", scenario: "mine", runs: 1, seed: "1" }],
    aimedSkipped: ["mine"],
    corpus: { entries: 2, known: 1, nearRuns: 9, unknownRuns: 0, refused: [], cut: 1 },
    baseline: {
      folder: "before",
      otherFlags: [],
      absentKinds: [],
      lostMarks: [{ scenario: "mine", mark: "m", count: 1 }],
    },
  };
  const text = summaryOf(report);
  expect(text.split("\n")).toHaveLength(10);
  for (const part of [
    "crashed in a loop",
    "needs integers",
    "tokens",
    "no client was hit",
    "were not run",
    "aimed",
    "were stopped at a quarter",
    "mine: m",
  ])
    expect(text).toContain(part);
  expect(text).toMatch(/^known failure: linearizable: a.*linearizable: b/m);
});

test("a pass names its three most important gaps, and those of the guarantee come before other remarks", () => {
  const report = reportOf([line("mine", "1", "held", { happened: { clientWasHit: false } })]);
  const linesWith = (more, isVerbose = false) => {
    const never = { ...report.scenarios[0].never, leftOut: ["e", "d", "c", "b", "a"], ...more };
    const whole = { ...report, verdict: "held", scenarios: [{ ...report.scenarios[0], never }] };
    return summaryOf(whole, isVerbose).match(/^(untested|tested little): [^(\n]*/gm);
  };
  const [little, untested] = ["tested little: no client was hit ", "untested: e; d; c; 2 more "];
  expect(linesWith({})).toEqual([little, untested]);
  expect(linesWith({ guaranteeGaps: 1 })).toEqual([untested, little]);
  expect(linesWith({}, true)).toContain("untested: a");
});

test("a warning of many scenarios is printed once", () => {
  const lines = ["a", "b", "c"].map((name) => line(name, "1", "held", { warnings: ["common", `of ${name}`] }));
  expect(summaryOf(reportOf(lines))).toContain("\n3 scenarios: common; a: of a; b: of b; c: of c\n");
});

test("the last line of an unknown campaign has its reason", () => {
  const last = (lines, more) =>
    summaryOf({ ...reportOf(lines), verdict: "unknown", ...more })
      .split("\n")
      .at(-1);
  const properties = [{ name: "bounded", verdict: "unknown", reason: "killed: time" }];
  expect(last([line("mine", "1", "unknown", { properties })])).toMatch(/^unknown: 1 run reached a limit of time/);
  expect(last([line("mine", "1", "held")], { vacuous: ["no write succeeded"] })).toMatch(
    /^unknown: no write succeeded;/,
  );
  expect(last([line("mine", "1", "held")])).toMatch(/^unknown: the campaign ended before/);
});

test("the line of faults always names the kinds of a server, and those that the test has asked for", () => {
  const report = { ...reportOf([line("mine", "1", "held")]), verdict: "held" };
  const usual = ["partition", "pause", "delay", "loss", "duplicate", "reorder", "hold", "reset", "disk-slow"];
  const counts = (effective) => (kind) => [kind, { injected: effective, effective }];
  const faults = Object.fromEntries([...usual.map(counts(100)), ...["power-loss", "sqs-duplicate"].map(counts(1))]);
  Object.assign(report.scenarios[0], { faults, requestedKinds: ["power-loss", "stop"] });
  expect(summaryOf(report)).toMatch(/^faults: 1 power-loss, 1 sqs-duplicate, .* more kinds; without effect: stop$/m);
});
