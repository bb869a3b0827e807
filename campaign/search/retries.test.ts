import { expect, test } from "vitest";
import { resolveSettings } from "../../run/settings.ts";
import { nameOf, numberedSeeds } from "../runs/run-plan.ts";
import { scheduleRuns } from "./schedule.ts";

const rare = { kind: "boolean", truePerMillion: 1, about: "rare" };
const scenario = {
  name: "toy",
  faults: { kinds: ["kill"] },
  leftOut: [],
  settings: { a: rare, b: rare, c: { ...rare, inRuns: { 10: true } } },
  goals: [
    { what: "a", settings: { a: [true] }, reachedBy: "a-done" },
    { what: "b", settings: { b: [true] }, reachedBy: "b-done", importance: "guarantee" },
  ],
};

/** Returns a campaign's retries. `resultOf` gets the name and the settings of each run. */
function retriesOf(resultOf, { settings = {}, shard = { index: 0, count: 1 }, isReversed = false } = {}) {
  const selection = { first: [], seeds: numberedSeeds("x/", 0, 200), scenarios: [{ scenario, ref: {} }], shard };
  const plan = scheduleRuns({ ...selection, inputOf: (_entry, seed) => ({ seed, settings }) }, "x", true);
  const { schedule } = plan;
  const retries = [];
  for (let position = 0; position < plan.length; position = schedule.end()) {
    schedule.advance(false);
    const indexes = Array.from({ length: schedule.end() - position }, () => schedule.next()).filter(plan.has);
    const round = indexes.map((index) => ({ index, run: plan.at(index) }));
    const drawn = ({ input }) => resolveSettings(scenario, input.seed, settings);
    for (const { run } of round)
      if (run.origin === "aimed") retries.push(`${run.name} ${drawn(run).a ? "a" : ""}${drawn(run).b ? "b" : ""}`);
    for (const { index, run } of isReversed ? round.reverse() : round) {
      const name = nameOf(run);
      expect(plan.indexOf(name)).toBe(index);
      schedule.learn(index, { ...name, events: 1, verdict: "held", ...resultOf(name.seed, drawn(run)) });
    }
  }
  return retries;
}

const missing = (...leftOut) => ({ happened: { leftOut } });

test("goals that their own runs reach are not retried", () => {
  expect(retriesOf((_, { a, b }) => missing(...(a ? [] : "a"), ...(b ? [] : "b")))).toEqual([]);
});

test("missed goals take the next free seeds, the most important first, in any order of results", () => {
  const resultOf = (name) => (name === "x/follow/13" ? missing("a") : missing("a", "b"));
  const first = ["11 b", "12 a", "13 b", "14 a", "15 b"];
  const expected = [...first, "20 a", "21 a", "40 a", "41 a"].map((run) => `x/follow/${run}`);
  expect(retriesOf(resultOf)).toEqual(expected);
  expect(retriesOf(resultOf, { isReversed: true })).toEqual(expected);
});

test("a goal is not retried if --set rules it out, if it applies to no run, or after a failure", () => {
  const happened = { leftOut: ["a"], inapplicable: ["b"] };
  expect(retriesOf(() => ({ happened }), { settings: { a: "false" } })).toEqual([]);
  expect(retriesOf((name) => ({ ...missing("a", "b"), verdict: name === "x/5" ? "failed" : "held" }))).toEqual([]);
});

test("only the shard that has a goal's run retries it", () => {
  const ofShards = [0, 1].map((index) => retriesOf(() => missing("a", "b"), { shard: { index, count: 2 } }));
  expect(ofShards.map((runs) => [...new Set(runs.map((run) => run.at(-1)))].join()).sort()).toEqual(["a", "b"]);
});
