import { expect, test } from "vitest";
import { validVerdict } from "../checks.ts";
import { execute } from "../execute.ts";
import { parseKinds, parseLivePlan } from "../live/plan.ts";
import { scenario } from "../scenario.ts";

const idle = () => {};

/** Creates a file that the other programs must find. */
async function stores(host) {
  host.onStop(() => {
    host.timers.after(50_000, () => host.exit("done"));
    return true;
  });
  if (!host.boot.isClusterFirst) return;
  await (await host.disk.open("/old", { create: true })).sync();
  await host.disk.syncDir("/");
}

/** Renames the file, or else deletes it and creates another. */
const migrates = (isAtomic) => async (host) => {
  const names = await host.disk.list("/");
  host.always(names.length > 0, "data-kept");
  if (!names.includes("old")) return;
  if (isAtomic) return host.disk.rename("/old", "/new");
  await host.disk.unlink("/old");
  await host.disk.open("/new", { create: true });
};

function upgrading(fields = {}) {
  const operation = { process: 0, afterUs: 1_000, f: "read", value: null };
  return scenario({
    name: "upgrading",
    title: "a migration of one file",
    nodeNames: ["a", "b", "c"],
    node: () => migrates(true),
    upgrade: { from: () => stores },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [operation],
    finalOperations: () => [operation],
    faults: { kinds: ["upgrade", "kill"] },
    checks: [{ name: "any", check: () => validVerdict("any", 1) }],
    ...fields,
  });
}

const upgrade = (hosts, fields = {}) => ({ kind: "upgrade", hosts, atUs: 1_000_000, forUs: 100_000, ...fields });
const runWith = (given, ...faults) => execute(given, { seed: "1", plan: { format: 1, faults } }, { isTracing: true });
const lifeOf = ({ trace }, name) =>
  trace
    .filter(({ host, action }) => host === name && /^host\.(boot|stop|kill|power-loss)$/.test(action))
    .map(({ action, data }) => data.version ?? data.reason ?? action);
const SEEDS = Array.from({ length: 30 }, (_, i) => `${i}`);

test("a fault upgrades its host, and healing stops and upgrades the others", async () => {
  const outcome = await runWith(upgrading(), upgrade(["a"], { how: "kill" }));
  expect(outcome.result.verdict).toBe("held");
  expect(lifeOf(outcome, "a")).toEqual(["old", "fault", "new"]);
  expect(lifeOf(outcome, "b")).toEqual(["old", "host.stop", "done", "new"]);
});

test("a host that is down boots the new version when its own fault ends", async () => {
  const kill = { kind: "kill", hosts: ["all"], atUs: 900_000, forUs: 500_000 };
  const outcome = await runWith(upgrading(), kill, upgrade(["a"]));
  expect(outcome.result.faults.upgrade).toEqual({ injected: 1, effective: 1 });
  expect(lifeOf(outcome, "a")).toEqual(["old", "fault", "new"]);
});

test("a rollback returns only upgraded hosts to the old version, until healing", async () => {
  const given = upgrading({ upgrade: { from: () => idle, allowsRollbacks: true }, node: () => idle });
  const outcome = await runWith(given, upgrade(["a"]), upgrade(["all"], { to: "old", atUs: 2_000_000 }));
  const versionsOf = (name) => lifeOf(outcome, name).filter((word) => word === "old" || word === "new");
  expect([versionsOf("a"), versionsOf("b")]).toEqual([
    ["old", "new", "old", "new"],
    ["old", "new"],
  ]);
});

test.each([[[]], [[upgrade(["a"], { isDummy: true })]], [[upgrade(["a"], { atUs: 60_000_000 })]]])(
  "a run in which no host is upgraded is unknown: %j",
  async (faults) => {
    const outcome = await runWith(upgrading(), ...faults);
    expect(outcome.result.verdict).toBe("unknown");
    expect(outcome.result.properties[0].name).toBe("upgraded");
    expect(lifeOf(outcome, "a")).toEqual(["old"]);
  },
);

test("a run that is upgraded before its first operation has tested little", async () => {
  const { result } = await runWith(upgrading(), upgrade(["a"], { atUs: 0 }));
  expect(result.untested.reasons).toEqual(["no operation completed before the first upgrade"]);
});

test("every generated run ends with all hosts on the new version", async () => {
  for (const seed of SEEDS) {
    const strategy = ["swarm", "targeted", "pct", "jepsen"][seed % 4];
    const input = { seed, strategy, settings: { hasFaults: seed % 5 > 0 } };
    const outcome = await execute(upgrading(), input, { isTracing: true });
    expect(outcome.result.verdict).toBe("held");
    expect(["a", "b", "c"].map((name) => lifeOf(outcome, name).at(-1))).toEqual(["new", "new", "new"]);
  }
});

test("generated crashes find a migration that is not atomic", async () => {
  const verdicts = [];
  for (const seed of SEEDS)
    verdicts.push((await execute(upgrading({ node: () => migrates(false) }), { seed })).result.verdict);
  expect(verdicts).toContain("failed");
});

test.each([
  [{ upgrade: undefined, faults: { kinds: ["kill"] } }, upgrade(["a"]), "Its hosts have only one version."],
  [
    { upgrade: { from: () => stores, nodes: ["a"] } },
    upgrade(["b"]),
    '"b" cannot be upgraded: it has only one version.',
  ],
  [{}, upgrade(["c1"]), "The hosts with two versions are a, b, c."],
  [{}, upgrade(["a"], { to: "old" }), "faults[0].to: the scenario does not allow rollbacks."],
])("a plan that the versions do not allow is refused: %#", async (fields, fault, message) => {
  await expect(runWith(upgrading(fields), fault)).rejects.toThrow(message);
});

test.each([
  [{ upgrade: undefined }, '"upgrade" needs an old version'],
  [{ faults: { kinds: [] } }, 'faults.kinds: lacks "upgrade"'],
  [{ finalOperations: undefined }, "needs finalOperations or livenessOperations"],
  [{ upgrade: { from: idle, nodes: ["d"] } }, 'upgrade.nodes[0]: no node "d".'],
  [{ upgrade: { from: idle, nodes: ["n1"] }, nodeNames: undefined }, "needs nodeNames"],
  [{ upgrade: { from: idle, allowRollbacks: true } }, 'Did you mean "allowsRollbacks"?'],
  [{ upgrade: { from: "v1" } }, "upgrade.from: expected a function"],
])("a scenario that cannot test an upgrade is refused: %#", (fields, message) => {
  expect(() => upgrading(fields)).toThrow(message);
});

test("a live run refuses upgrades", () => {
  const message = '"upgrade" cannot be applied to a real process.';
  expect(() => parseKinds("upgrade")).toThrow(message);
  expect(() => parseLivePlan({ format: 1, faults: [upgrade(["n1"])] }, "plan.json", ["n1"], [])).toThrow(message);
});
