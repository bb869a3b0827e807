/** In every way to define a test, what is declared has an effect, or the user reads why it cannot. */
import { reportedGoals } from "../run/goals/reached.ts";
import { describe, expect, test } from "vitest";
import { describeScenario } from "../campaign/describe.ts";
import { compose, rpc, scenario, scripted } from "../index.ts";
import { CHILD_KINDS } from "../nemesis/kinds/children.ts";
import { OUTSIDE_KINDS } from "../nemesis/kinds/outside.ts";
import { KNOWN_KINDS } from "../nemesis/kinds/registry.ts";
import { isServerKind } from "../nemesis/kinds/servers.ts";
import { learnTiming, run } from "../run/execute.ts";
import { kindWarnings, untestableKindsOf, strategyWarnings } from "../run/untestable-faults.ts";
import { resolvePlan } from "../run/resolve.ts";
import { keyValue, lock } from "./index.ts";

const SEEDS = 300;
/** A plan has few faults, so after this many seeds the test is defined again with the kinds that are still missing. */
const ROUND = 30;
const protocol = rpc(1, ["read", "write"]);
const only = (value) => ({ kind: "choice", of: [value], about: "keeps the runs short" });
const settings = { nodes: only(2), chaosUs: only(2_000_000) };
const serve = (host) => void protocol.serve(host, { read: () => null, write: () => {} });
const participant = (host) => protocol.client(host, "n1");

/** Uses datagrams, connections, the wall clock and the disk, and ignores all errors. */
function busy(host) {
  const repeat = async (work) => {
    for (;;) await Promise.all([work().catch(() => {}), host.timers.sleep(100_000)]);
  };
  const peer = host.name === "n1" ? "n2" : "n1";
  const client = protocol.client(host, peer);
  const handlers = { onData() {}, onEnd() {}, onClose() {} };
  serve(host);
  host.net.listen(2, () => handlers);
  void repeat(() => client.read(host.clock.wallUs()));
  void repeat(async () => {
    const connection = await host.net.connect({ host: peer, port: 2 }, () => handlers);
    for (let i = 0; i < 5; i++) {
      connection.write(new Uint8Array(8));
      await host.timers.sleep(100_000);
    }
    connection.close();
  });
  void repeat(async () => {
    const file = await host.disk.open("/log", { create: true });
    await host.disk.syncDir("/");
    await file.append(new Uint8Array(1_024).fill(host.random.between(1, 255)));
    await file.sync();
    await file.read({ offset: 0, length: 65_536 });
    await file.close();
  });
}

const plain = (faults, more = {}) =>
  scenario({ name: "plain", title: "busy nodes", settings, node: () => busy, watch: () => ({}), faults, ...more });
const ready = (servers, more = {}) =>
  keyValue({
    server: busy,
    servers: 2,
    participant,
    participants: 1,
    settings: { ...settings, loadFactor: only(1) },
    faults: { servers },
    ...more,
  });
const both = (a, b) => compose({ name: "both", title: "two parts", parts: { a, b }, network: () => ({}) });
const idle = { server: () => {} };

const WAYS = {
  "a scenario": (kinds) => plain({ kinds, lastingHarmMax: () => 1 }),
  "a workload": (kinds) => ready(kinds),
  "a composition": (kinds) => both(ready(kinds), ready(kinds, idle)),
  "a script with search": (kinds) => scripted("script", ready(kinds), { search: true }, (t) => t.sleep(100_000)),
};

describe.each(Object.entries(WAYS))("%s", (_, define) => {
  test(`gives every kind an effect within ${SEEDS} seeds, or a reason`, async () => {
    expect(() => define(["upgrade"])).toThrow(/upgrade/);
    const kinds = KNOWN_KINDS.filter((kind) => kind !== "upgrade" && !isServerKind(kind));
    let fitted = await learnTiming(define(kinds));
    expect(kindWarnings(fitted, {}).sort()).toEqual([
      `${OUTSIDE_KINDS.join(", ")} cannot be tested on the nodes: only an application calls outside services`,
    ]);
    let missing = kinds.filter((kind) => ![...OUTSIDE_KINDS, ...CHILD_KINDS].includes(kind));
    for (let seed = 1; seed <= SEEDS && missing.length > 0; seed++) {
      if (seed % ROUND === 0) fitted = await learnTiming(define([...new Set([...missing, "kill", "power-loss"])]));
      const input = { seed: `${seed}` };
      if (!resolvePlan(fitted, input).faults.some(({ kind }) => missing.includes(kind))) continue;
      const { faults } = await run(fitted, input, { untilUs: 3_000_000 });
      missing = missing.filter((kind) => !faults[kind]?.effective);
    }
    expect(missing).toEqual([]);
  });
});

// tests/guests/backends.long.test.ts and tests/rabbitmq have the effects of these kinds.
test("each kind that a server carries out has a reason where that server is missing", async () => {
  const kinds = KNOWN_KINDS.filter(isServerKind);
  const obstacles = untestableKindsOf(await learnTiming(ready(kinds)));
  expect(obstacles).toMatchObject(kinds.map((kind) => ({ kind, reason: expect.stringMatching(/^they did not /) })));
});

test.each([
  ["wipe", "faults.lastingHarmMax allows no permanent damage", plain({ kinds: ["kill", "wipe"] })],
  ["kill", "faults.spared has all of them", plain({ kinds: ["kill"], spared: ["n1", "n2"] })],
  ["group-crash", "they are in no group", plain({ kinds: ["group-crash"] }, { groups: () => ({}) })],
  ["disk-lost-sync", 'only a crash shows the effect, so add "power-loss"', ready(["kill", "disk-lost-sync"])],
  ["wipe", "a composition has only the kinds on which all parts agree", both(ready(["kill", "wipe"]), ready(["kill"]))],
])("without a run, %s is named: %s", (kind, reason, defined) => {
  expect(untestableKindsOf(defined)).toEqual([{ kind, role: "nodes", reason }]);
  expect(untestableKindsOf({ ...defined, acceptedGaps: [`faults: ${kind}`] })).toEqual([]);
});

test("a budget that only some seeds have is no obstacle", () => {
  const defined = plain({ kinds: ["wipe"], lastingHarmMax: ({ nodes }) => nodes >> 2 }, { settings: {} });
  expect([{}, { nodes: 3 }].map((settings) => untestableKindsOf(defined, { settings }).length)).toEqual([0, 1]);
});

test("a run and the description report what the profile rules out, except for a workload's own kinds", async () => {
  const defined = ready([], { server: serve, faults: { also: { servers: ["disk-eio"] } } });
  const { warnings, patterns } = await describeScenario(defined);
  expect(warnings).toEqual([expect.stringMatching(/^disk-eio cannot be tested on the nodes: they did not write/)]);
  expect((await run(defined, { seed: "1" })).warnings).toEqual(warnings);
  expect(patterns).toEqual(expect.arrayContaining(["fitted", "churn", "noise"]));
  expect(patterns).not.toContain("blackouts");
});

test.each([
  ["pct", { kinds: ["kill"] }, {}, 'it needs two nodes and the fault kind "delay"'],
  ["targeted", { kinds: ["kill"], points: { disk: [] } }, {}, "the nodes have no trigger points"],
  ["jepsen", { kinds: ["kill"] }, { plan: () => ({ format: 1, faults: [] }) }, "it defines its own plan"],
])("the strategy %s warns where it has no effect", (strategy, faults, more, reason) => {
  expect(strategyWarnings(plain(faults, more), { strategy })).toEqual([
    `--strategy ${strategy} has no effect on plain: ${reason}.`,
  ]);
  expect(strategyWarnings(plain({ kinds: ["delay"] }), { strategy })).toEqual([]);
});

test("with the strategy targeted, every fault of a workload has a trigger, and most of them fire", async () => {
  const fitted = await learnTiming(ready(["kill", "pause", "partition"]));
  const [planned, missed] = [[], []];
  for (let seed = 1; seed <= 8; seed++) {
    const { input, unstruck } = await run(fitted, { seed: `${seed}`, strategy: "targeted" }, { untilUs: 3_000_000 });
    planned.push(...input.plan.faults);
    missed.push(...unstruck);
  }
  expect(planned.filter(({ when }) => when === undefined)).toEqual([]);
  expect(missed.length).toBeLessThan(planned.length / 2);
});

test("a composition keeps the conditions, client targets and gaps of its parts", () => {
  const part = lock({ server: serve, participant, overlapUs: 0 });
  const { faults } = both(part, part);
  const goals = reportedGoals(both(part, part));
  expect(faults).toMatchObject({ conditions: part.faults.conditions, clientTargets: ["holder", "b-holder"] });
  expect(goals).toContainEqual({
    what: "fencing tokens (export token) in b",
    reachedBy: "b-fencing-tokens",
    part: "b/",
  });
  expect(goals.filter(({ what }) => what.includes("silent"))).toHaveLength(1);
});

test("a composition names the storms that a part lacks, unless it decides on them itself", () => {
  const parts = { a: ready(["kill"]), b: plain({ kinds: ["kill"] }) };
  const gap = { what: "storms (faults.storms)" };
  expect(compose({ name: "c", title: "c", parts }).goals).toContainEqual(expect.objectContaining(gap));
  expect(compose({ name: "c", title: "c", parts, faults: { storms: true } }).goals).not.toContainEqual(
    expect.objectContaining(gap),
  );
});

test("a composed workload asks its participants after healing", async () => {
  const leaking = (host) => ({ ...participant(host), atRest: () => "a connection is checked out" });
  const part = ready([], { server: serve, participant: leaking, withinUs: 2_000_000, limits: { overtimeUs: 0 } });
  const input = { seed: "1", settings: { chaosUs: 1_000_000 }, plan: { format: 1, faults: [] } };
  const { properties } = await run(compose({ name: "one", title: "one part", parts: { part } }), input);
  expect(properties.map(({ reason }) => reason).join()).toContain("a connection is checked out");
});

test.each([
  [{ also: { servers: ["kill", "upgrade"] } }, 'faults.also.servers[1]: "upgrade" needs a scenario'],
  [{ also: { participants: ["http-429"] } }, 'faults.also.participants[0]: "http-429" applies only to servers'],
  [{ participants: ["group-crash"] }, 'faults.participants[0]: "group-crash" applies only to servers'],
])("a kind that a workload cannot have is refused where it is named: %j", (faults, message) => {
  expect(() => ready([], { server: serve, faults })).toThrow(message);
});
