import * as path from "node:path";
import { expect, test } from "vitest";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { formatJunit } from "./junit.ts";
import { line, reportOf } from "./report.fixture.ts";
import { makeStyle } from "./style.ts";
import { notRunLines } from "./not-run.ts";
import { formatSummary, type SummaryOptions } from "./summary.ts";

const ACTIONS = ["Timeout", "Resign", "BecomeLeader", "AdvanceCommitIndex", "LoseMessage", "Duplicate", "Restart"];

const numbers = (tag: string): { [name: string]: number } =>
  Object.fromEntries(
    [...tag.matchAll(/(tests|failures|errors|skipped)="(\d+)"/g)].map(([, name, n]) => [name, Number(n)]),
  );
const count = (text: string, pattern: RegExp): number => [...text.matchAll(pattern)].length;

test("the numbers of JUnit are those of its cases, with corpus, unknown and missing runs", () => {
  const xml = formatJunit(
    reportOf(
      [
        line("kv", "1", "held"),
        line("kv", "2", "held"),
        line("kv", "3", "failed"),
        line("kv", "3", "failed", { isCorpus: true, corpusId: "ab" }),
        line("kv", "4", "unknown"),
        line("set", "1", "held"),
      ],
      { kv: 5, set: 0 },
    ),
  );
  const all = numbers(/<testsuites [^>]*>/.exec(xml)![0]);
  expect(all).toEqual({ tests: 6, failures: 2, errors: 1 });
  expect(count(xml, /<testcase /g)).toBe(all["tests"]);
  expect(count(xml, /<failure /g)).toBe(all["failures"]);
  expect(count(xml, /<error /g)).toBe(all["errors"]);
  expect(count(xml, /<skipped /g)).toBe(1);
  expect(count(xml, /<testcase [^>]*time="\d+\.\d{3}"/g)).toBe(all["tests"]);
  const suites = [...xml.matchAll(/<testsuite [^>]*>/g)].map(([tag]) => numbers(tag));
  expect(suites.map(({ tests }) => tests)).toEqual([5, 1]);
  expect(xml).toContain('name="corpus run 3"');
  expect(xml).toContain('name="2 runs held" time="3.000"');
  expect(xml).toContain('name="1 run held"');
  expect(xml).toContain('name="5 runs not run"');
  expect(xml).toContain("a &quot;&lt;&amp;&gt;&quot; \\u0001 b");
});

test("each unknown run is an error under its seed", () => {
  const xml = formatJunit(reportOf(Array.from({ length: 130 }, (_, i) => line("kv", String(i), "unknown"))));
  expect(numbers(/<testsuites [^>]*>/.exec(xml)![0])).toEqual({ tests: 130, failures: 0, errors: 130 });
  expect(xml).toMatch(/name="seed 129".*\n *<error message="linearizable">/);
});

const options = (isVerbose: boolean): SummaryOptions => ({
  isVerbose,
  command: (words) => `seedbed ${words}`,
  replayCommand: (repro) => `seedbed replay ${repro}`,
});

test("the summary says what was not run, why a run is unknown, and one of a thing in the singular", () => {
  const report = reportOf([line("kv", "4", "unknown")], { kv: 2, set: 3 });
  expect(notRunLines(report)).toEqual(["stopped by --time-limit: 5 of 6 runs were not run (kv 2 of 3, all of set)"]);
  const text = formatSummary(report, makeStyle(false, false, {}), options(true)).join("\n");
  expect(text).toContain('unknown: 1 run of kv: linearizable: a "<&>"');
  expect(text).toContain(": 1 run, 0 failed, 1 unknown");
  expect(text).toContain("1 worker");
  expect(text).not.toContain("1 workers");
});

test("a campaign that ran everything says nothing of what was not run", () => {
  expect(notRunLines(reportOf([line("kv", "1", "held")]))).toEqual([]);
});

test("the statistics are not wider than 80 columns, and medians are there where more is asked for", () => {
  const kinds = ["group-crash", "disk-failed-sync", "clock-backward", "disk-misdirect", "slow-link", "clock-strobe"];
  const faults = Object.fromEntries(kinds.map((kind) => [kind, { injected: 12_345, effective: 12_345 }]));
  const unstruck = {
    "after-end": 71,
    "point-never-reached": 52,
    "too-few-points": 31,
    "no-target": 2,
    "over-budget": 1,
  };
  const specification = {
    module: "RaftTrace",
    isMismatch: false,
    steps: 9,
    matched: Object.fromEntries(ACTIONS.map((name) => [name, 0])),
  };
  const change = { faults, planned: 200, unstruck, specification, counts: { leaderChanges: 3, droppedMessages: 400 } };
  const many = Array.from({ length: 6 }, (_, i) => line("membership-partitions", String(i), "held", change as object));
  const style = makeStyle(false, false, {});
  const short = formatSummary(reportOf(many), style, options(false));
  const long = formatSummary(reportOf(many), style, options(true));
  expect(
    long.slice(0, long.indexOf("")).filter((text) => text.length > 80 && !text.startsWith("specification:")),
  ).toEqual([]);
  expect(short.join("\n")).not.toContain("median");
  expect(long.join("\n")).toContain("membership-partitions, median run: 0 operations ok");
  expect(long.join(" ")).toMatch(/actions that did not occur in these runs: Timeout, .*Restart/);
  expect(long.join(" ")).not.toContain("never matched");
});

test("a campaign of many scenarios ends with a line for each, a line of faults and the verdict", () => {
  const faults = { kill: { injected: 4, effective: 3 }, pause: { injected: 2, effective: 0 } };
  const names = Array.from({ length: 22 }, (_, i) => `scenario-${i}`);
  const unstruck = { "no-target": 2 };
  const runs = names.map((name) => line(name, "1", "held", { faults, planned: 8, unstruck } as object));
  const report: CampaignReport = { ...reportOf(runs), verdict: "held" };
  const text = formatSummary(report, makeStyle(false, false, {}), options(false));
  expect(text.length).toBeLessThanOrEqual(8 + 21);
  expect(text).toContain("faults: 66 kill; without effect: pause");
  expect(text.at(-1)).toMatch(/^held: 22 runs/);
  const all = formatSummary(report, makeStyle(false, false, {}), options(true)).join("\n");
  expect(all).toContain("kill 66/88");
  expect(all).toContain("2: their target matched no host");
});

test("an unknown run comes with the command that replays it", () => {
  const report = reportOf([line("b", "2", "unknown", { repro: "b.json" })]);
  expect(formatSummary(report, makeStyle(false, false, {}), options(false))).toContain(
    '  first seed "2": seedbed replay b.json',
  );
});

test("JUnit names repros relative to the working folder", () => {
  const repro = path.resolve("results", "failures", "kv-3", "repro.json");
  const xml = formatJunit(reportOf([line("kv", "3", "failed", { repro }), line("kv", "4", "unknown", { repro })]));
  expect(count(xml, /^results\/failures\/kv-3\/repro\.json</gm)).toBe(2);
  expect(xml).not.toContain(process.cwd());
});

test("a campaign whose runs held without a successful write is an error", () => {
  const xml = formatJunit({ ...reportOf([line("kv", "1", "held")], { kv: 0 }), vacuous: ["no write succeeded"] });
  expect(numbers(/<testsuites [^>]*>/.exec(xml)![0])).toEqual({ tests: 2, failures: 0, errors: 1 });
  expect(xml).toContain('<error message="unknown">no write succeeded</error>');
});
