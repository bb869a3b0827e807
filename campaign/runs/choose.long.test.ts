import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, test } from "vitest";
import { LISTED } from "../../scenarios/index.ts";
import type { Plan } from "../../nemesis/index.ts";
import { hasSettings } from "../../run/goals/goal.ts";
import { resolveInput } from "../../run/resolve.ts";
import { resolveSettings } from "../../run/settings.ts";
import { selectScenarios } from "../catalog.ts";
import { coveringRuns } from "./added-seeds.ts";
import { chooseRuns } from "./choose.ts";
import { forPlans } from "./chosen-kinds.ts";
import { numberedSeeds } from "./run-plan.ts";

/** The drawn runs of each scenario when a campaign is called with these words and no flag about seeds. */
async function drawnRuns(names: readonly string[], seeds?: number): Promise<Map<string, number>> {
  const { runs } = await chooseRuns(
    {
      scenarios: names,
      isAll: false,
      base: "b",
      seeds: seeds === undefined ? null : { kind: "counted", count: seeds },
      settings: {},
      kinds: null,
    },
    null,
    () => {},
  );
  const counts = new Map<string, number>();
  for (const { entry, input, origin } of runs) {
    const { name } = entry.scenario;
    if (origin !== "corpus" && /^b\/(aimed\/)?\d+$/.test(input.seed)) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

test("without a scenario the default ones share a fixed number of runs; one that is named has sixty; a count is kept", async () => {
  const defaults = LISTED.filter((each) => each.default);
  const shared = await drawnRuns([]);
  expect([...shared.keys()].sort()).toEqual(defaults.map(({ name }) => name).sort());
  const total = [...shared.values()].reduce((sum, count) => sum + count, 0);
  expect(total).toBeGreaterThanOrEqual(320);
  expect(total).toBeLessThan(320 + defaults.length);
  expect(await drawnRuns(["kv"])).toEqual(new Map([["kv", 60]]));
  expect(new Set((await drawnRuns([], 7)).values())).toEqual(new Set([7]));
});

test("with --nemesis an invalid setting is a usage error that names --set", async () => {
  const choice = { scenarios: ["lesson-stale-read"], isAll: false, seeds: null, settings: { clients: "two" } };
  await expect(chooseRuns({ ...choice, kinds: ["loss"] }, null, () => {})).rejects.toThrow(/^--set: setting clients/);
});

test("with --nemesis a run has the plan that its seed gives with those kinds alone, and no workload", async () => {
  const { runs, selected } = await chooseRuns(
    {
      scenarios: ["kv-calm", "kv"],
      isAll: false,
      seeds: { kind: "exact", seeds: numberedSeeds("", 1, 1e9), text: "1..1000000000" },
      settings: { hasFaults: "true" },
      kinds: ["kill", "pause"],
    },
    null,
    () => {},
  );
  expect(selected.map(({ scenario }) => scenario.name)).toEqual(["kv"]);
  const planned = [0, 1, 2, 999_999_999].map((index) => runs.at(index));
  const kinds = planned.flatMap(({ input }) => (input.plan as Plan).faults.map(({ kind }) => kind));
  expect(kinds.length).toBeGreaterThan(0);
  expect(kinds.filter((kind) => kind !== "kill" && kind !== "pause")).toEqual([]);
  for (const { entry, input } of planned) {
    expect(input.workload).toBeUndefined();
    // A given plan switches off the features that the seed would draw.
    const { settings } = resolveInput(entry.scenario, input);
    expect(resolveInput(forPlans(entry), { seed: input.seed, settings }).plan).toEqual(input.plan);
  }
});

test("only Seedbed's own entries have a small search, not those that a user keeps of a built-in scenario", async () => {
  const budgets = async () => {
    const choice = { scenarios: ["kv"], isAll: false, seeds: null, settings: {}, kinds: null };
    const { corpus } = await chooseRuns(choice, null, () => {});
    return [...new Set(corpus.map(({ neighboursDefault }) => neighboursDefault))];
  };
  expect(await budgets()).toEqual([3]);
  const [clone, project] = [process.cwd(), fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-choose-"))];
  fs.cpSync("corpus/kv.jsonl", path.join(project, "corpus/kv.jsonl"));
  process.chdir(project);
  try {
    expect(await budgets()).toEqual([undefined]);
  } finally {
    process.chdir(clone);
    fs.rmSync(project, { recursive: true });
  }
});

test.each([
  [3, []],
  [1, [expect.stringContaining("--set storm=chase: the first plans of kv-lease-reads have other faults.")]],
])("a chosen theme that no plan has is named (%i nodes)", async (nodes, expected) => {
  const notices: string[] = [];
  const seeds = { kind: "exact", seeds: numberedSeeds("", 1, 5) } as const;
  const choice = {
    scenarios: ["kv-lease-reads"],
    isAll: false,
    seeds,
    settings: { storm: "chase", nodes },
    kinds: null,
  };
  await chooseRuns(choice, null, (text) => notices.push(text));
  expect(notices.filter((text) => text.includes("storm"))).toEqual(expected);
});

test("a campaign of eight seeds has each loss in each mode of replication, unless it is only a quick look", async () => {
  const choice = { scenarios: ["crdt-sets", "crdt-maps"], isAll: false, base: "b", settings: {}, kinds: null };
  const endings = async (count: number): Promise<Set<string>> => {
    const { runs } = await chooseRuns({ ...choice, seeds: { kind: "counted", count } }, null, () => {});
    const early = [...runs].filter(({ origin }) => origin === "seed" || origin === "covering");
    return new Set(
      early.flatMap(({ entry, input }) => {
        const { settings, plan } = resolveInput(entry.scenario, input);
        const loss = plan.faults.filter(({ layer }) => layer === "last-loss").map(({ kind }) => kind);
        const mode = String(settings["type"]).startsWith("keyed") ? "keyed" : settings["mode"];
        return loss.length === 0 ? [] : `${mode} ${loss.sort()}`;
      }),
    );
  };
  expect((await endings(8)).size).toBe(15);
  expect((await endings(4)).size).toBeLessThan(15);
});

test("a combination that no seed has gets a notice, and a misspelt setting is refused", async () => {
  const [{ scenario, ref }] = await selectScenarios({ arguments: ["kv-calm"] });
  const notices: string[] = [];
  const covering = { seeds: numberedSeeds("b/", 0, 8), prefix: "b", isRange: false, fixed: {}, given: "nothing" };
  const runsFor = (covers) =>
    coveringRuns(
      { ref, scenario: { ...scenario, covers } },
      { ...covering, inputOf: (_, seed) => ({ seed }), notify: (text) => notices.push(text) },
    );
  expect(runsFor([{ nodes: [99] }])).toEqual([]);
  expect(notices).toEqual([expect.stringContaining('no seed can have {"nodes":[99]}')]);
  expect(() => runsFor([{ node: [3] }])).toThrow('there is no setting "node"');
});

test("every base covers the rarest combinations of membership", async () => {
  const [entry] = await selectScenarios({ arguments: ["membership"] });
  const notices: string[] = [];
  for (const prefix of "abcdefgh") {
    const seeds = numberedSeeds(`${prefix}/`, 0, 8);
    const covering = { seeds, prefix, isRange: false, fixed: {}, given: "nothing", inputOf: (_, seed) => ({ seed }) };
    const added = coveringRuns(entry, { ...covering, notify: (text) => notices.push(text) });
    const all = [...Array.from({ length: 8 }, (_, i) => seeds.at(i)), ...added.map(({ input }) => input.seed)];
    const drawn = all.map((seed) => resolveSettings(entry.scenario, seed, {}));
    expect(entry.scenario.covers.filter((wanted) => !drawn.some((it) => hasSettings(wanted, it)))).toEqual([]);
  }
  expect(notices).toEqual([]);
});
