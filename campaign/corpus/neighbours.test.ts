import { expect, test } from "vitest";
import type { Fault, Plan } from "../../nemesis/index.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import { resolveInput } from "../../run/resolve.ts";
import { loadScenario } from "../catalog.ts";
import { costOf, MOVES, neighboursWithin, neighbourOf, type Origin } from "./neighbours.ts";
import { withUnresolvedTargets } from "../shrink/plans.ts";

const kv = await loadScenario({ name: "kv", file: null });
const drawn = resolveInput(kv, { seed: "1" });
const endUs = chaosEndUs(drawn.settings);
const pause = (atUs: number): Fault => ({
  kind: "pause",
  hosts: ["leader"],
  atUs,
  forUs: 1000,
  struck: { timeUs: atUs, hosts: ["n1"] },
});
const kill: Fault = {
  kind: "kill",
  hosts: ["trigger"],
  forUs: 1000,
  when: { on: "disk", name: "sync", count: 40 },
  struck: { timeUs: 900_000, hosts: ["n2"], at: { host: "n2", incarnation: 1, ordinal: 2 } },
};
const plan: Plan = { format: 1, faults: [kill, pause(SETUP_US), pause(endUs - 1)] };
const full: Origin = { input: { ...drawn, plan, workload: drawn.workload.slice(0, 5) }, isShrunk: false, events: 800 };

function neighbours(origins: readonly Origin[], scenario = kv) {
  return Array.from({ length: 100 }, (_, number) => neighbourOf(origins, number, scenario));
}

function faultsAt(place: number, origin = full, scenario = kv): Fault[] {
  return neighbours([origin], scenario).map((input) => (input.plan as Plan).faults[place]!);
}

test("neighbours are valid, distinct and repeatable, and keep the settings and operations", () => {
  const inputs = neighbours([full]);
  expect(neighbours([full])).toEqual(inputs);
  expect(new Set(inputs.map((input) => JSON.stringify(input))).size).toBe(inputs.length);
  for (const input of inputs.slice(0, 21))
    expect(resolveInput(kv, input)).toMatchObject({ settings: drawn.settings, workload: full.input.workload });
});

test("timed faults move, but not out of the time of faults", () => {
  const times = [...faultsAt(1), ...faultsAt(2)].map(({ atUs }) => atUs!);
  expect(new Set(times).size).toBeGreaterThan(10);
  expect([Math.min(...times), Math.max(...times)]).toEqual([SETUP_US, endUs - 1]);
});

test("a trigger fires at nearby events, at the first one from about its time on, and as first planned", () => {
  const kills = faultsAt(0);
  expect(new Set(kills.flatMap(({ struck }) => struck?.at?.ordinal ?? []))).toEqual(new Set([1, 2, 3, 4]));
  expect(kills.map(({ when }) => when)).toContainEqual({ ...kill.when, target: "n2", count: 1, afterUs: 895_000 });
  expect(kills).toContainEqual(withUnresolvedTargets(plan).faults[0]);
  expect(kills.some(({ when }) => when!.afterUs! < 850_000)).toBe(true);
  expect(kills.every(({ struck }) => struck === undefined || struck.timeUs === SETUP_US)).toBe(true);
});

test("no fault moves before the start that a scenario's timing sets", () => {
  const origin = { ...full, input: { ...full.input, plan: { format: 1, faults: [pause(900_000)] } } };
  const timed = { ...kv, faults: { ...kv.faults, timing: () => ({ startUs: 900_000 }) } };
  const earliestUs = (faults: Fault[]): number => Math.min(...faults.map(({ atUs }) => atUs!));
  expect(earliestUs(faultsAt(0, origin))).toBeLessThan(900_000);
  expect(earliestUs(faultsAt(0, origin, timed))).toBe(900_000);
});

test("a shrunk run gets time for faults that come later", () => {
  expect(faultsAt(2, { ...full, isShrunk: true }).some(({ atUs }) => atUs! > endUs)).toBe(true);
});

test("the script of a directed scenario stays, and finds its targets again", () => {
  for (const input of neighbours([full], { ...kv, plan: () => plan }))
    expect(input.plan).toEqual(withUnresolvedTargets(plan));
});

test("both origins are searched in any order, and one without a plan gets only other schedules", () => {
  const bare: Origin = { input: { seed: "bare" }, isShrunk: true, events: 0 };
  const inputs = neighbours([full, bare]);
  expect(neighbours([bare, full])).toEqual(inputs);
  expect(inputs[0]).toEqual({ seed: "bare", reseeds: [{ atEvent: 1, seed: "bare~near/0" }] });
  expect(new Set(inputs.map(({ seed }) => seed))).toEqual(new Set(["bare", "1"]));
});

test("the smallest budget tries every move, and twice that budget tries each move with both origins", () => {
  const inputs = neighbours([full, { ...full, isShrunk: true, input: { ...full.input, seed: "2" } }]);
  const reseededAt = (some) => some.map(({ reseeds }) => reseeds[0].atEvent).sort();
  const expected = MOVES.map(({ keptShare }) => 1 + keptShare * full.events).sort();
  expect(reseededAt(inputs.slice(0, MOVES.length))).toEqual(expected);
  for (const origin of ["1", "2"])
    expect(reseededAt(inputs.slice(0, 2 * MOVES.length).filter(({ seed }) => seed === origin))).toEqual(expected);
});

test("long runs get fewer variations in a short campaign, and all of them in a long one", () => {
  const of = (events, seeds, programs) => neighboursWithin([costOf({ events, programs })], seeds);
  expect([of(500, 5), of(5_000, 5), of(500_000, 5)]).toEqual([100, 20, 7]);
  expect([of(500_000, 60), of(500_000, 1_000), of(500, 5, { server: "hash" })]).toEqual([30, 100, 40]);
});
