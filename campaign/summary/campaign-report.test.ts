import { expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { Aggregate } from "./aggregate.ts";
import type { Cataloged } from "../catalog.ts";
import type { RunLine } from "../store/run-line.ts";
import { numberedSeeds, type PlannedRun, planRuns } from "../runs/run-plan.ts";
import { conclude, type Conclusion } from "./conclude.ts";

const entry = (name: string): Cataloged => ({ ref: { name, file: null }, scenario: { name } as Cataloged["scenario"] });
const [a, b] = [entry("a"), entry("b")];
const repro: PlannedRun = { entry: a, input: { seed: "old" }, origin: "corpus", corpusId: "x" };

const line = (scenario: string, seed: string, change: Partial<RunLine> = {}): RunLine => ({
  scenario,
  seed,
  verdict: "held",
  digest: "d",
  events: 1,
  virtualUs: 1,
  wallMs: 1,
  operations: { ok: 1, fail: 0, info: 0 },
  faults: {},
  planned: 1,
  unstruck: {},
  counts: {},
  sometimes: {},
  marks: {},
  properties: [],
  isCorpus: false,
  repro: null,
  ...change,
});
const ofCorpus = line("a", "old", { isCorpus: true, corpusId: "x" });
const all = ["1", "2"].flatMap((seed) => [line("a", seed), line("b", seed)]);

/** A campaign of one repro and two seeds of two scenarios that has these results. */
function ended(lines: readonly RunLine[], change: Partial<Conclusion> = {}): ReturnType<typeof conclude> {
  const aggregate = new Aggregate(["a", "b"]);
  for (const each of lines) aggregate.add(each);
  return conclude({
    base: null,
    seedsText: "2",
    workers: 1,
    plan: planRuns({
      first: [repro],
      seeds: numberedSeeds("", 1, 2),
      scenarios: [a, b],
      inputOf: (_entry, seed) => ({ seed }),
    }),
    aggregate,
    stopReason: lines.length < 5 ? "time" : null,
    hasBug: false,
    wallMs: 1000,
    residentBytesPeak: 0,
    ...change,
  });
}

test("a campaign that did all its runs holds, and nothing was stopped", () => {
  const { report, exitCode } = ended([ofCorpus, ...all]);
  expect([report.verdict, exitCode, report.stopped, report.totals.notRun]).toEqual(["held", EXIT.held, undefined, 0]);
});

test("a time limit that cuts drawn seeds leaves it held, and says how many of each scenario were not run", () => {
  const { report, exitCode } = ended([ofCorpus, ...all.slice(0, 3)]);
  expect([report.verdict, exitCode, report.stopped]).toEqual(["held", EXIT.held, "time"]);
  expect(report.scenarios.map(({ notRun }) => notRun)).toEqual([0, 1]);
});

test.each<[string, readonly RunLine[], Partial<Conclusion>]>([
  ["a repro of the corpus", all, {}],
  ["a seed that was asked for by its name", [ofCorpus, ...all.slice(0, 3)], { isExact: true }],
  ["every run of a scenario", [ofCorpus, ...all.filter(({ scenario }) => scenario === "a")], {}],
])("without %s it is unknown", (_what, lines, change) => {
  const { report, exitCode } = ended(lines, change);
  expect([report.verdict, exitCode]).toEqual(["unknown", EXIT.unknown]);
});

test("an entry in a lost shard is the stated reason", () => {
  const { vacuous } = ended(all, { lacksShards: true }).report;
  expect(vacuous).toEqual(["1 entry of the corpus did not run: a shard is missing"]);
});

test("a fault of a given plan that no run injects makes the campaign unknown, one of a drawn plan does not", () => {
  const reason = 'its trigger, message "put", never occurred (seen: get, write)';
  const missed = (...indexes) => indexes.map((index) => ({ index, kind: "kill", code: "point-never-reached", reason }));
  const idle = [ofCorpus, ...all].map((each, i) =>
    each.scenario === "a" ? { ...each, planned: 3, missed: missed(i % 2, 2) } : each,
  );
  idle.push({ ...idle.at(1), seed: "other", scenario: "a", planned: 3, missed: missed(2) });
  expect(ended(idle).report.verdict).toBe("held");
  expect(ended(idle, { isPlanGiven: true }).report).toMatchObject({
    verdict: "unknown",
    vacuous: [`faults[2] (kill) of the plan was injected in no run of a: ${reason}`],
  });
});

test("a time limit makes it unknown if it comes before any fault of a scenario's seeds had an effect", () => {
  const faults = { kill: { injected: 1, effective: 1 } };
  const inputOf = (_entry: Cataloged, seed: string): { seed: string } => ({ seed });
  const planned = planRuns({ first: [repro], seeds: numberedSeeds("", 1, 2), scenarios: [a, b], inputOf });
  const lines = [{ ...ofCorpus, faults }, line("a", "1"), line("b", "1", { faults })];
  expect(ended(lines, { plan: { ...planned, addable: () => [5] } }).report).toMatchObject({
    verdict: "unknown",
    vacuous: ["no fault had an effect in the one run of a: the campaign ended too early"],
  });
});

test("exit codes: an error of the tool, an interruption and another digest stand above a failure", () => {
  const failed = [ofCorpus, ...all.slice(1), line("a", "1", { verdict: "failed" })];
  expect(ended(failed).exitCode).toBe(EXIT.failed);
  expect(ended(failed, { stopReason: "interrupted" }).exitCode).toBe(EXIT.interrupted);
  expect(ended(failed, { hasBug: true, stopReason: "interrupted" }).exitCode).toBe(EXIT.internal);
  const aggregate = new Aggregate([]);
  for (const each of failed) aggregate.add(each);
  aggregate.determinism.differed = 1;
  expect(ended(failed, { aggregate }).exitCode).toBe(EXIT.nondeterminism);
  expect(ended([]).exitCode).toBe(EXIT.unknown);
});

test("an interrupted campaign is unknown if it had to repeat every run, and did not", () => {
  const interrupted = (change: Partial<Conclusion>) =>
    ended([ofCorpus, ...all], { stopReason: "interrupted", ...change }).report;
  expect(interrupted({}).verdict).toBe("held");
  expect(interrupted({ isVerifyingAll: true })).toMatchObject({
    verdict: "unknown",
    vacuous: [expect.stringContaining("--verify-determinism")],
  });
});

test("an interruption does not turn a service with an untested route into a pass", () => {
  const service = { verdictOf: () => ({ routes: [], objections: ["POST /orders is untested"] }) };
  const scenarios = [{ ...a, scenario: { ...a.scenario, service } as unknown as Cataloged["scenario"] }, b];
  const plan = planRuns({ first: [], seeds: numberedSeeds("", 1, 2), scenarios, inputOf: (_, seed) => ({ seed }) });
  expect(ended(all, { plan, stopReason: null }).report.vacuous).toEqual(["POST /orders is untested"]);
  const { report, exitCode } = ended(all, { plan, stopReason: "interrupted" });
  expect([report.verdict, report.vacuous, exitCode]).toEqual(["unknown", undefined, EXIT.interrupted]);
});

test("a campaign whose executions differed is unknown", () => {
  const aggregate = new Aggregate(["a", "b"]);
  for (const each of [ofCorpus, ...all]) aggregate.add(each);
  aggregate.determinism.differed++;
  const { report, exitCode } = ended([ofCorpus, ...all], { aggregate });
  expect([report.verdict, exitCode]).toEqual(["unknown", EXIT.nondeterminism]);
});

test("a report names the runs that were set aside, and has one warning for each draw", () => {
  const warnings = ["the draw at a.ts:1: x", "the draw at a.ts:1: y"];
  const { report } = ended([line("a", "1", { warnings })], { setAside: [{ run: repro, killed: { reason: "slow" } }] });
  expect(report.verdict).toBe("unknown");
  expect([report.setAside, report.scenarios[0].warnings]).toEqual([['a, corpus run "old" (slow)'], [warnings[0]]]);
});
