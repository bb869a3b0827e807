import { isDeepStrictEqual } from "node:util";
import { afterAll, expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { Scenario } from "../../run/scenario.ts";
import { installGuards } from "../../runtime/guards/guards.ts";
import { Random } from "../../sim/random.ts";
import { loadScenario } from "../catalog.ts";
import { mutate } from "./mutate.ts";
import { GuidedSearch } from "./search.ts";

const load = (name: string): Promise<Scenario> => loadScenario({ name, file: null });
const kv = await load("kv");
const WITH_STATES = { hasStates: true };
afterAll(installGuards());

test.each(["kv", "crdt-sets", "membership", "balancer"])("states of %s change no digest", async (name) => {
  const scenario = await load(name);
  const { digest, states } = await run(scenario, { seed: "1" }, WITH_STATES);
  expect(states!.length).toBeGreaterThan(7);
  expect(digest).toBe((await run(scenario, { seed: "1" })).digest);
});

test("a calm run stops giving new states, while its counters go on growing", async () => {
  const settings = { nodes: 3, hasFaults: false, isBuggified: false, chaosUs: 8_000_000 };
  // These draws have a steady workload, which reaches its last state early.
  const calm = { ...(await load("kv-calm")), drawsIndependently: false };
  const { states, operations } = await run(calm, { seed: "1", settings }, WITH_STATES);
  expect(operations.ok).toBeGreaterThan(500);
  expect(states!.length).toBeLessThan(60);
  expect(states!.filter(([, , timeUs]) => timeUs > 4_000_000)).toEqual([]);
});

test("a trait that cannot be compared fails the run by its name", async () => {
  const watch = (): object => ({ states: { "raft.state": () => ({ log: [] }) } });
  const { properties } = await run({ ...kv, targets: [], watch }, { seed: "1", settings: { nodes: 3 } }, WITH_STATES);
  expect(properties.find(({ verdict }) => verdict === "invalid")?.reason).toContain("states.raft.state().log");
});

test("generations of mutations are valid inputs, with other plans, workloads and choices", () => {
  const random = new Random("1", "test");
  const first = resolveInput(kv, { seed: "1" });
  let input = first;
  for (let i = 0; i < 150; i++) {
    const timeUs = random.below(chaosEndUs(input.settings));
    input = resolveInput(kv, mutate(input, { scenario: kv, random, event: i, timeUs, messages: i }));
    expect(input.plan.faults.length).toBeLessThanOrEqual(40);
  }
  for (const part of ["plan", "workload", "choices"] as const) expect(input[part]).not.toEqual(first[part]);
});

test("children come to the state of their parent and part from it there; choices address real messages", async () => {
  const input = resolveInput(kv, { seed: "2", settings: { nodes: 3, transport: "datagrams" } });
  const parent = await run(kv, input, WITH_STATES);
  const visit = parent.states!.find(([, , atUs]) => atUs > 1_000_000)!;
  const context = { scenario: kv, random: new Random("1", "test"), event: visit[1], timeUs: visit[2], messages: 6 };
  const children = Array.from({ length: 6 }, () => mutate(input, context));
  while (children.every(({ choices }) => choices.length === 0)) children[0] = mutate(input, context);
  const results = await Promise.all(children.map((child) => run(kv, child, WITH_STATES)));
  expect(new Set([parent, ...results].map(({ digest }) => digest)).size).toBe(7);
  for (const { input: child, states } of results)
    if (child.choices.length === 0) expect(states!.some((each) => isDeepStrictEqual(each, visit))).toBe(true);
  expect(results.some(({ input: child, unused }) => child.choices.length > 0 && unused === undefined)).toBe(true);
});

test("a portfolio sizes rounds by events, and keeps two fifths for swarm though only mutations find anything", () => {
  const search = new GuidedSearch({ scenario: kv, strategy: "portfolio", base: "b", fresh: (seed) => ({ seed }) });
  const rounds = [0, 1, 2].map(() => {
    const round = search.round(1000);
    for (const candidate of round) {
      const marks = { [candidate.arm === "coverage" ? candidate.name : "usual"]: 1 };
      search.learn(candidate, {
        verdict: "held",
        events: 3000,
        virtualUs: 1,
        marks,
        counts: {},
        faults: {},
        sometimes: {},
      });
    }
    return round;
  });
  expect(rounds.map(({ length }) => length)).toEqual([10, 100, 100]);
  const runsOf = (name: string): number => rounds[2]!.filter(({ arm }) => arm === name).length;
  expect(runsOf("swarm")).toBeGreaterThanOrEqual(40);
  expect(runsOf("coverage")).toBeGreaterThan(30);
});
