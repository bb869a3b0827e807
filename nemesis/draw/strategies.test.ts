import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { sweep } from "../../tests/sweep.ts";
import type { GenerateOptions } from "./stage.ts";
import { FAULT_KINDS } from "../kinds/registry.ts";
import { parsePlan } from "../parse-plan.ts";
import type { Fault } from "../plan.ts";
import { drawPlan, STRATEGIES, type Strategy } from "./strategies.ts";

const OPTIONS: GenerateOptions = {
  kinds: FAULT_KINDS,
  nodes: ["n1", "n2", "n3"],
  clients: ["c1", "c2"],
  groups: ["rack1"],
  targets: ["leader"],
  startUs: 600_000,
  endUs: 4_600_000,
  points: { message: ["append"] },
};

function faultsOf(strategy: Strategy, options: GenerateOptions = OPTIONS): Fault[] {
  const seeds = Array.from({ length: sweep(25, 100) }, (_, i) => new Random(`seed/${i}`, "plan"));
  return seeds.flatMap((random) => drawPlan(strategy, random, options).faults);
}

test.each(STRATEGIES)("%s draws plans that can be parsed, also where next to nothing can be executed", (strategy) => {
  for (const kinds of [FAULT_KINDS, ["loss"] as const, []]) {
    for (const nodes of [OPTIONS.nodes, ["n1"]]) {
      const options = { ...OPTIONS, kinds, nodes };
      const plan = { format: 1, faults: faultsOf(strategy, options) };
      const hosts = [...nodes, ...options.clients];
      expect(parsePlan(plan, { hosts, groups: options.groups, targets: options.targets, kinds })).toEqual(plan);
    }
  }
});

test("targeted: nearly every fault waits for a point of the run", () => {
  const shareOf = (strategy: Strategy): number => {
    const faults = faultsOf(strategy);
    return faults.filter(({ when }) => when !== undefined).length / faults.length;
  };
  expect(shareOf("swarm")).toBeLessThan(0.3);
  expect(shareOf("targeted")).toBeGreaterThan(0.6);
});

test("jepsen: one fault at a time, on a fixed beat", () => {
  const { faults } = drawPlan("jepsen", new Random("1", "plan"), OPTIONS);
  expect(faults).toHaveLength(6);
  const times = faults.flatMap(({ atUs, forUs }) => [atUs!, atUs! + forUs]);
  expect(times).toEqual([...times].sort((x, y) => x - y));
  expect(new Set(faultsOf("jepsen").map(({ kind }) => kind))).toEqual(
    new Set(["partition", "kill", "pause", "clock-step"]),
  );
});

test("pct: at any time every node but one sends late, each by more than the one before it", () => {
  const delays = drawPlan("pct", new Random("2", "plan"), { ...OPTIONS, kinds: ["delay"] }).faults;
  const at = (timeUs: number): number[] =>
    delays
      .filter(({ atUs, forUs }) => atUs! <= timeUs && timeUs < atUs! + forUs)
      .map((fault) => (fault as Fault & { meanUs: number }).meanUs);
  for (const timeUs of [600_000, 2_000_000, 4_599_999]) {
    const [first, second, ...more] = at(timeUs);
    expect([second, more]).toEqual([2 * first!, []]);
  }
});
