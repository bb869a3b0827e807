import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { generatePlan } from "../generate.ts";
import { parsePlan } from "../../parse-plan.ts";
import { movedTo, Triggers } from "../../execute/triggers.ts";
import { sweep } from "../../../tests/sweep.ts";

const PLANS = sweep(9, 30);
const THEMES = ["chase", "blackouts", "restarts", "churn", "pauses", "failovers"];
const KINDS = "kill power-loss pause partition reset loss delay duplicate reorder hold disk-slow".split(" ");
const [nodes, clients] = [
  ["n1", "n2", "n3"],
  ["c1", "c2"],
];
const known = { hosts: [...nodes, ...clients], groups: [], targets: [], kinds: KINDS };
const points = [
  { on: "disk", name: "append", gapUs: 10_000 },
  { on: "disk", name: "rename", gapUs: 2_000_000 },
];
const host = { timeoutsUs: [300_000], points, peers: ["n1"], hasConnections: false, hasDatagrams: true };
const fitting = { profile: { hosts: { n1: host, clients: host } }, busyUntilUs: 10e6, mayHarm: false };

function plans(theme, more) {
  const storm = theme && { theme, hasNoise: true, hasLostReplies: true };
  const options = { ...known, nodes, clients, startUs: 600_000, endUs: 10e6, fitting, storm, ...more };
  return Array.from({ length: PLANS }, (_, seed) => generatePlan(new Random(`${seed}`, "plan"), options));
}
const faultsOf = (...args) => plans(...args).flatMap(({ faults }) => faults.filter(({ layer }) => layer));

test.each(THEMES)("%s gives valid plans, also without a profile or without time", (theme) => {
  for (const more of [{ clientKinds: KINDS }, { fitting: undefined }, { fitting: undefined, endUs: 600_001 }])
    for (const plan of plans(theme, more)) expect(parsePlan(plan, known)).toEqual(plan);
  for (const more of [{}, { fitting: undefined }])
    expect(faultsOf(theme, more).filter(({ layer }) => layer === theme).length).toBeGreaterThan((PLANS * 10) / 3);
});

test("a storm keeps to the kinds and hosts that the scenario allows", () => {
  const kinds = ["kill", "pause", "partition", "loss"];
  const faults = THEMES.flatMap((theme) => faultsOf(theme, { kinds, spared: ["n3"] }));
  expect(new Set(faults.map(({ kind }) => kind))).toEqual(new Set(kinds));
  const hit = faults.flatMap(({ hosts = [], when }) => hosts.map((name) => (name === "trigger" ? when.target : name)));
  expect(new Set(hit)).toEqual(new Set(["n1", "n2"]));
  expect(faults.flatMap(({ links = [] }) => links).filter((link) => !/n[12]/.test(link))).toEqual([]);
});

test("a theme that the scenario does not allow leaves the usual plan", () => {
  expect(plans("restarts", { kinds: ["loss"] })).toEqual(plans(undefined, { kinds: ["loss"] }));
});

test("most crashes wait for a rare point, and some come soon after it", () => {
  const triggers = faultsOf("restarts").flatMap(({ when, hosts }) => (hosts?.[0] === "trigger" ? when : []));
  const rare = triggers.filter(({ name }) => name === "rename");
  expect(rare.length).toBeGreaterThan(0.6 * triggers.length);
  expect(new Set(rare.map(({ delayUs }) => delayUs > 0))).toEqual(new Set([true, false]));
});

test("paused hosts resume together", () => {
  expect(faultsOf("pauses").some(({ kind, hosts }) => kind === "pause" && hosts.length === 3)).toBe(true);
});

test("a trigger ignores the points from beforeUs on", () => {
  const [triggers, fired] = [new Triggers(), []];
  const when = { on: "disk", name: "sync", count: 1, afterUs: 5 };
  for (const beforeUs of [10, 11])
    triggers.add(
      { ...when, beforeUs },
      null,
      () => true,
      () => fired.push(beforeUs),
    );
  triggers.offer("disk", "sync", { hostName: "n1", number: 1 }, 10);
  expect(fired).toEqual([11]);
  expect(movedTo({ ...when, beforeUs: 10 }, 20)).toMatchObject({ afterUs: 20, beforeUs: 25 });
  const faults = [{ kind: "kill", hosts: ["n1"], forUs: 1, when: { ...when, beforeUs: 5 } }];
  expect(() => parsePlan({ format: 1, faults }, known)).toThrow('when.beforeUs: is not later than "afterUs"');
});

test.each(THEMES)("a declared chain survives %s, and no learned chain takes its place", (theme) => {
  const mesh = { ...fitting, profile: { hosts: { n1: { ...host, peers: nodes }, clients: host } } };
  const more = { fitting: mesh, episodes: { transfers: ["snapshot"], perMillion: 1_000_000 } };
  for (const { faults } of plans(theme, more)) expect(faults.map(({ when }) => when?.name)).toContain("snapshot");
  expect(faultsOf(theme, more)).toEqual(faultsOf(theme, { fitting: mesh }));
});
