import { expect, test } from "vitest";
import { numberedSeeds, planRuns } from "../runs/run-plan.ts";
import { Baseline } from "./baseline.ts";
import type { Outcome } from "./protocol.ts";
import { scheduleOf } from "./schedule.ts";
import { causeOf, tryMutant } from "./trial.ts";

const NAMES = ["a", "b", "c"];

function outcome(verdict: Outcome["verdict"], ...names: string[]): Outcome {
  return {
    verdict,
    digest: "d",
    properties: names.map((name) => ({ name, reason: "" })),
    cpuMs: 100,
    hits: [],
    loaded: [],
  };
}

/** Runs 0, 3, 6, … are those of scenario a. The baseline has the first six, which reach mutant 0 so often. */
function setUp(hits: number[], withMutant: (index: number, cpuMsMax: number) => Outcome = () => outcome("held")) {
  const scenarios = NAMES.map((name) => ({ ref: { name, file: null }, scenario: { name } }));
  const runs = planRuns({
    first: [],
    seeds: numberedSeeds("", 0, 5),
    scenarios,
    inputOf: (_entry, seed) => ({ seed }),
  });
  const baseline = new Baseline(NAMES, 1);
  for (const [index, count] of hits.entries())
    baseline.add({ ...outcome("held"), scenario: NAMES[index % 3], index, hits: count > 0 ? [[0, count]] : [] });
  const notices: string[] = [];
  const context = {
    runs,
    budgetMs: 500,
    jobAt: (index) => ({ index, scenario: runs.at(index).entry.ref, input: runs.at(index).input }),
    subject: () => ({ load: async () => null, run: async ({ index }, max) => withMutant(index, max), close() {} }),
    notice: (message) => notices.push(message),
  };
  const attempt = (unmutated = (_index: number) => outcome("held")) =>
    tryMutant(context, baseline, 0, async (index) => unmutated(index));
  return { context, baseline, notices, attempt };
}

const REACHED = [1, 0, 0, 9, 2, 0];

test("runs that reach a mutant come first, then new seeds of their scenarios by their rate", () => {
  const { context, baseline } = setUp(REACHED);
  expect([...scheduleOf(context, baseline, 0)]).toEqual([3, 4, 0, 6, 9, 7, 12, 10, 13, 1]);
});

test("of runs that reach a mutant equally often, the quicker comes first", () => {
  const { context, baseline } = setUp([1, 0, 0, 0, 0, 0]);
  baseline.add({ ...outcome("held"), scenario: "a", index: 6, hits: [[0, 1]], cpuMs: 10 });
  expect([...scheduleOf(context, baseline, 0)].slice(0, 2)).toEqual([6, 0]);
});

test("a mutant that is executed while modules load gets every scenario, and one that nothing reaches gets no run", async () => {
  const { context, baseline, attempt } = setUp([0, 0, 0, 0, 0, 0]);
  expect(await attempt()).toMatchObject({ status: "unreached", runs: 0 });
  baseline.add({ ...outcome("held"), scenario: "a", index: null, hits: [[0, 1]] });
  expect([...scheduleOf(context, baseline, 0)]).toEqual([...Array(15).keys()]);
});

test("a survivor spends its budget, and tells how many digests changed", async () => {
  const { attempt } = setUp(REACHED, (index) => ({ ...outcome("held"), digest: index === 4 ? "other" : "d" }));
  expect(await attempt()).toMatchObject({ status: "survived", runs: 5, comparedRuns: 3, changedRuns: 1, cpuMs: 500 });
});

test("only a failure of a seed that passes without the mutant kills it", async () => {
  const { attempt, notices } = setUp(REACHED, (index) => (index < 6 ? outcome("held") : outcome("failed", "order")));
  const trial = await attempt((index) => (index === 6 ? outcome("failed", "order") : outcome("held")));
  expect(trial).toMatchObject({ status: "killed", runs: 5, kill: { by: "check", scenario: "a", seed: "3" } });
  expect(notices).toEqual([expect.stringContaining("a fails without mutants, in run 2")]);
  expect((await attempt(() => outcome("unknown", "enough-operations"))).status).toBe("survived");
});

test("a seed that is slow without the mutant gets more time with it", async () => {
  const slow = (index: number, max: number) =>
    index === 6 && max < 9_000 ? outcome("timeout", "timeout") : outcome("held");
  const { attempt } = setUp(REACHED, slow);
  expect((await attempt(() => ({ ...outcome("held"), cpuMs: 8_000 }))).status).toBe("survived");
  expect((await attempt()).kill?.by).toBe("timeout");
});

test("a scenario that ran warm in the baseline gets the time of a cold start", async () => {
  const cold = (_index: number, max: number) => (max < 6_000 ? outcome("timeout", "timeout") : outcome("held"));
  const { attempt, baseline } = setUp(REACHED, cold);
  baseline.add({ ...outcome("held"), scenario: "c", index: 8, cpuMs: 2_000 });
  expect((await attempt()).status).toBe("survived");
});

test.each([
  [outcome("failed", "no-uncaught-error", "linearizable"), "check"],
  [outcome("failed", "no-uncaught-error"), "exception"],
  [outcome("failed", "guest-runs"), "exception"],
  [outcome("error", "error"), "exception"],
  [outcome("memory", "memory"), "timeout"],
  [outcome("unknown", "bounded"), "timeout"],
  [outcome("unknown", "linearizable"), undefined],
])("the cause of a kill: %#", (found, by) => {
  expect(causeOf(found)?.by).toBe(by);
});
