import * as fc from "fast-check";
import { expect, test } from "vitest";
import { queue } from "../../workloads/index.ts";
import { JOB_KILL } from "../../workloads/job-kills.ts";
import { validVerdict } from "../checks.ts";
import { compose } from "../compose/compose.ts";
import { run } from "../execute.ts";
import { scenario } from "../scenario.ts";
import { extended } from "../scenario-extension.ts";
import { resolveSettings, settingsSpec } from "../settings.ts";
import { firstRunsOf } from "./first-runs.ts";
import { hasSettings, IMPORTANCES } from "./goal.ts";

const feature = (truePerMillion, requires) => ({ kind: "boolean", truePerMillion, requires, about: "a feature" });
const SETTINGS = {
  mode: { kind: "choice", of: ["a", "b", "c"], about: "the mode" },
  isCommon: feature(900_000, { mode: ["a"] }),
  isRare: feature(1, { mode: ["b", "c"], hasFaults: [true] }),
  isOff: feature(0, {}),
};
const toy = (more, extensions = []) =>
  scenario(
    extended(
      {
        name: "toy",
        title: "toy",
        settings: SETTINGS,
        faults: { kinds: [] },
        node:
          (_name, { settings }) =>
          (host) =>
            settings.isRare && host.mark("drill"),
        watch: () => ({ monitors: [{ name: "fine", verdict: () => validVerdict("fine", 1) }] }),
        leftOut: [],
        ...more,
      },
      extensions,
    ),
  );
const placesOf = (it) => [...firstRunsOf(it, settingsSpec(it))].sort(([x], [y]) => x - y);

const wanted = fc.record(
  {
    mode: fc.subarray(["a", "b", "c"], { minLength: 1 }),
    isRare: fc.constant([true]),
    hasFaults: fc.constantFrom([true], [false]),
  },
  { requiredKeys: [] },
);
const anyGoal = fc.record({
  settings: wanted,
  importance: fc.constantFrom(...IMPORTANCES),
  sharesRun: fc.boolean(),
  fromRuns: fc.array(fc.nat(4), { minLength: 1, maxLength: 2 }),
});

test("each goal that is possible gets runs with its settings, whatever features the seed draws", () => {
  const isPossible = ({ isRare, mode = ["b"], hasFaults = [true] }) => !isRare || (hasFaults[0] && `${mode}` !== "a");
  fc.assert(
    fc.property(fc.array(anyGoal, { maxLength: 8 }), fc.nat(), (given, base) => {
      const goals = given.map((goal, i) => ({ ...goal, what: `goal ${i}` }));
      const it = { name: "toy", settings: SETTINGS, goals };
      const places = placesOf(it);
      for (const [number, first] of places) {
        const settings = resolveSettings(it, `${base}/${number}`, {});
        expect(first.goals.filter((goal) => !hasSettings(goal.settings, settings))).toEqual([]);
        expect(first.goals.filter(({ sharesRun }) => !sharesRun).length).toBeLessThanOrEqual(1);
      }
      const placed = places.flatMap(([, first]) => first.goals.map(({ what }) => what));
      for (const { what, settings, fromRuns } of goals)
        expect(placed.filter((each) => each === what)).toHaveLength(isPossible(settings) ? fromRuns.length : 0);
    }),
  );
});

test("the documented fields, a scenario and its extensions add to one table, in the order of importance", () => {
  const it = toy(
    {
      settings: { ...SETTINGS, size: { kind: "choice", of: [1, 2], inRuns: { 1: 2 }, about: "the size" } },
      covers: [{ mode: ["a"] }],
      goals: [{ importance: "minor", settings: { mode: ["c"] } }, { settings: { isOff: [true] } }],
    },
    [{ goals: [{ importance: "guarantee", settings: { isRare: [true] } }] }],
  );
  expect(placesOf(it).map(([, { settings }]) => settings)).toEqual([
    { isRare: [true] },
    { size: [2], mode: ["a"] },
    { mode: ["c"] },
  ]);
});

test("a goal yields to --set and to a given plan", () => {
  const it = toy({ goals: [{ settings: { isRare: [true] } }] });
  expect(resolveSettings(it, "b/0", {}).isRare).toBe(true);
  expect(resolveSettings(it, "b/0", { mode: "a" })).toMatchObject({ mode: "a", isRare: false });
  expect(resolveSettings(it, "b/0", {}, "plan").isRare).toBe(false);
});

test("a run reports the goals that it has not reached, also in a composition", async () => {
  const it = toy({
    goals: [
      { what: "the drill", settings: { isRare: [true] }, reachedBy: "drill" },
      { what: "mode a", settings: { mode: ["a"] }, importance: "guarantee" },
      { what: "a feature that is off", settings: { isOff: [true] } },
    ],
  });
  const leftBy = async (tested, seed) =>
    (await run(tested, { seed, settings: { chaosUs: 1_000_000 } })).happened.leftOut;
  expect([await leftBy(it, "b/0"), await leftBy(it, "b/1")]).toEqual([["the drill"], ["mode a"]]);
  const both = compose({ name: "both", title: "both", parts: { x: it, y: it } });
  expect(resolveSettings(both, "b/1", {})).toMatchObject({ "x.isRare": true, "y.isRare": true });
  expect(await leftBy(both, "b/0")).toEqual(["the drill in x", "the drill in y"]);
});

test.each(["a", "b", "c"])(
  "the first five runs of a queue kill a worker during a job, and one has no faults (%s)",
  async (base) => {
    const participant = () => {
      let handle = null;
      return { work: (given) => (handle = given), enqueue: (job) => handle(job) };
    };
    const jobs = queue({ participant, durable: false });
    const seeds = [0, 1, 2, 3, 4].map((number) => `${base}/${number}`);
    expect((await run(jobs, { seed: seeds[0] })).happened.leftOut).not.toContain(JOB_KILL.what);
    expect(seeds.map((seed) => resolveSettings(jobs, seed, {}).hasFaults)).toEqual([true, true, false, true, true]);
  },
);
