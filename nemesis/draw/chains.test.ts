import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { generatePlan } from "./generate.ts";
import { KNOWN_KINDS } from "../kinds/registry.ts";
import { SERVER_NEEDS } from "../kinds/servers.ts";
import { parsePlan } from "../parse-plan.ts";

const OPTIONS = {
  kinds: KNOWN_KINDS.filter((kind) => kind !== "upgrade" && !(kind in SERVER_NEEDS)),
  nodes: ["n1", "n2", "n3"],
  clients: ["c1", "c2"],
  groups: [],
  targets: ["leader"],
  startUs: 600_000,
  endUs: 4_600_000,
};

/** The plans without episodes, by their options. Most tests share them. */
const swarms = new Map();

/** For each seed with faults: what the episode added to the swarm's plan, and what it kept of it. */
function drawn(episodes, options = {}) {
  const all = { ...OPTIONS, ...options };
  const draw = (seed, more) => generatePlan(new Random(`${seed}`, "plan"), { ...all, ...more });
  const key = JSON.stringify(options);
  const swarmOf = (_, seed) => new Set(draw(seed, {}).faults.map((fault) => JSON.stringify(fault)));
  if (!swarms.has(key)) swarms.set(key, Array.from({ length: 50 }, swarmOf));
  return swarms
    .get(key)
    .map((swarm, seed) => {
      const isOfSwarm = (fault) => swarm.has(JSON.stringify(fault));
      const plan = draw(seed, { episodes: { perMillion: 1_000_000, ...episodes } });
      const { faults } = plan;
      expect(parsePlan(structuredClone(plan), { ...all, hosts: [...all.nodes, ...all.clients] }).faults).toEqual(
        faults,
      );
      return { added: faults.filter((fault) => !isOfSwarm(fault)), kept: faults.filter(isOfSwarm), swarm: swarm.size };
    })
    .filter(({ swarm }) => swarm > 0);
}

test("a recovery hits one node again, after its first fault has ended", () => {
  const plans = drawn({ recovery: { mark: ["replaying"] } });
  for (const { added } of plans) {
    const [first, ...later] = added;
    expect(later.length).toBeGreaterThan(0);
    for (const { hosts, atUs, when } of later) {
      expect(hosts).toEqual(first.hosts);
      expect(atUs ?? when.afterUs).toBeGreaterThanOrEqual(first.atUs + first.forUs);
    }
  }
  const points = plans.flatMap(({ added }) => added.slice(1).map(({ when }) => when?.name));
  expect(new Set(points)).toEqual(new Set(["replaying", undefined]));
});

test("a transfer is interrupted at either end, and no other fault follows", () => {
  const plans = drawn({ transfers: ["chunk"] });
  for (const { added, kept } of plans) {
    const [outage, { when }] = added;
    expect(when).toMatchObject({ on: "message", name: "chunk", afterUs: outage.atUs + outage.forUs });
    for (const { atUs, forUs } of kept) expect(atUs + forUs).toBeLessThanOrEqual(when.afterUs);
  }
  expect(new Set(plans.map(({ added }) => added[1].hosts[0]))).toEqual(new Set(["trigger", "sender"]));
});

test("the sender of a stream is interrupted only if that may be a client", () => {
  const victims = (options) => {
    const faults = drawn({ transfers: ["stream"] }, options).flatMap(({ added }) => added);
    return new Set(faults.flatMap(({ when, hosts }) => (when?.name === "stream" ? hosts : [])));
  };
  expect(victims({})).toEqual(new Set(["trigger", "leader"]));
  expect(victims({ targets: [] })).toEqual(new Set(["trigger", "one"]));
  expect(victims({ kinds: ["kill"], killsClients: true })).toEqual(new Set(["trigger", "sender"]));
});

test.each([
  ["deposedUs", "partition"],
  ["stalledUs", "reader-stall"],
])("%s is outlasted by a %s within the chaos phase", (field, kind) => {
  for (const { added } of drawn({ [field]: 3_000_000 })) {
    expect(added).toMatchObject([{ kind }]);
    const [{ atUs, forUs, cutClients }] = added;
    expect([forUs > 3_000_000, atUs + forUs <= OPTIONS.endUs, cutClients]).toEqual([true, true, undefined]);
  }
});

test.each([
  [{}, ["disk-slow", "hold", "loss"]],
  [{ kinds: ["kill"] }, ["kill"]],
  [{ nodes: ["n1"] }, ["disk-slow"]],
  [{ kinds: ["power-loss", "disk-slow"], points: { disk: [] } }, ["power-loss"]],
  [{ kinds: ["partition", "hold"], nodes: ["n1", "n2"] }, ["hold"]],
])("failovers with %j need no leader, fit the phase and end the other faults", (options, expected) => {
  const plans = drawn({ failoverUs: 300_000 }, { targets: [], ...options });
  const chains = plans.map(({ added, kept }) => {
    for (const { atUs, when, forUs } of added)
      expect((atUs ?? when.afterUs) + forUs).toBeLessThanOrEqual(OPTIONS.endUs);
    for (const { atUs, forUs } of kept) expect(atUs + forUs).toBeLessThanOrEqual(added[0].atUs);
    return ["disk-slow", "hold", "loss", "power-loss", "kill"].find((kind) => added.some((it) => it.kind === kind));
  });
  expect(new Set(chains)).toEqual(new Set(expected));
});

test.each([
  [{ failoverUs: 4_000_000 }, {}],
  [{ failoverUs: 300_000 }, { kinds: ["partition", "loss"] }],
  [{ failoverUs: 300_000, perMillion: 0 }, {}],
  [{ deposedUs: 4_000_000 }, {}],
  [{ deposedUs: 1 }, { targets: [] }],
  [{ recovery: {}, transfers: ["chunk"], deposedUs: 1, stalledUs: 1 }, { kinds: ["loss"] }],
  [{ recovery: {}, perMillion: 0 }, {}],
])("%j changes no plan with %j", (episodes, options) => {
  const plans = drawn(episodes, options);
  expect(plans.length).toBeGreaterThan(5);
  for (const { added, kept, swarm } of plans) expect([added, kept.length]).toEqual([[], swarm]);
});

test("fullDisk is outlasted by a full disk within the chaos phase", () => {
  const added = drawn({ fullDisk: { forUs: 1_000_000, marks: ["slice"] } }).flatMap((plan) => plan.added);
  expect(added.length).toBeGreaterThan(5);
  expect(new Set(added.map(({ when }) => when?.name))).toEqual(new Set(["slice", undefined]));
  for (const { kind, when, atUs = when.afterUs, forUs } of added)
    expect([kind, forUs >= 1_000_000, atUs + forUs <= OPTIONS.endUs]).toEqual(["disk-full", true, true]);
});

test("damage hits one node, which restarts at once", () => {
  const plans = drawn({ damage: ["disk-rot"] }).filter(({ added }) => added.length > 0);
  expect(plans.length).toBeGreaterThan(5);
  for (const { added } of plans) {
    expect(new Set(added.map(({ hosts }) => String(hosts))).size).toBe(1);
    const times = (kind) => added.filter((fault) => fault.kind === kind).map(({ atUs }) => atUs);
    expect(times("kill")).toEqual(times("disk-rot").map((atUs) => atUs + 1));
  }
});

test("late copies are on the links from clients, and leave the other faults as they are", () => {
  const plans = drawn({ lateCopiesUs: 500_000 }).filter(({ added }) => added.length > 0);
  expect(plans.length).toBeGreaterThan(5);
  for (const { added, kept, swarm } of plans) {
    const scope = { links: ["clients>all"], atUs: added[0].atUs, forUs: added[0].forUs };
    expect(added).toMatchObject([
      { kind: "duplicate", ...scope },
      { kind: "reorder", ...scope },
    ]);
    expect(kept.length).toBe(swarm);
  }
});
