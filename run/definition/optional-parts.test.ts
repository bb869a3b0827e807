/** Scenarios that leave out their client, their operations or their checks. */
import { expect, test } from "vitest";
import { describeScenario } from "../../campaign/describe.ts";
import { EVERY_KIND } from "../../nemesis/kinds/registry.ts";
import { compose } from "../compose/compose.ts";
import { run } from "../execute.ts";
import { watchMonitors } from "../monitors.ts";
import { type ScenarioDefinition, scenario } from "../scenario.ts";
import { sweep } from "../../tests/sweep.ts";

/** Each node beats `beats` times in each boot, and a monitor listens. */
function cluster(beats: number, more: Partial<ScenarioDefinition> = {}) {
  return scenario({
    name: "cluster",
    title: "nodes without clients",
    nodeNames: ["left", "right"],
    node: () => (host) => {
      for (let i = 1; i <= beats; i++) host.timers.after(i * 1000, () => host.observe("beat", () => i));
    },
    faults: { kinds: [] },
    watch: (control, { nodes }, options) => ({
      monitors: watchMonitors(control, nodes, options, [{ name: "beats", violations: [], listens: { beat() {} } }])
        .monitors,
    }),
    ...more,
  });
}

const client = () => ({ invoke: async () => ({ type: "ok" as const }) });
const operations = () => [{ process: 0, afterUs: 0, f: "ping", value: null }];

test("a cluster without a client has no client hosts, holds under faults, and replays", async () => {
  const faulted = cluster(1, { faults: { kinds: EVERY_KIND, intensityPerMille: 4000 } });
  expect((await describeScenario(faulted)).hosts.clients.names).toEqual([]);
  for (let seed = 0; seed < sweep(8, 30); seed++) {
    const result = await run(faulted, { seed: String(seed) });
    expect(result).toMatchObject({ verdict: "held", input: { settings: { clients: 0 }, workload: [] } });
    expect((await run(faulted, result.input)).digest).toBe(result.digest);
  }
  await expect(run(faulted, { seed: "1", settings: { clients: 2 } })).rejects.toThrow("cluster has no client");
});

test("without operations the floor counts what the monitors judged", async () => {
  const floors = { operationsMin: 6 };
  expect((await run(cluster(3, { floors }), { seed: "1" })).verdict).toBe("held");
  expect((await run(cluster(3, { floors, client }), { seed: "1" })).verdict).toBe("held");
  expect((await run(cluster(2, { floors }), { seed: "1" })).properties[0]).toMatchObject({
    name: "enough-operations",
    verdict: "unknown",
    reason: "the scenario has no operations, and its monitors checked only 4; a pass requires at least 6",
  });
  expect((await run(cluster(0), { seed: "1" })).verdict).toBe("unknown");
});

test("a condition is enough, and a watch without any property is not", async () => {
  const eventually = [{ name: "settles", withinUs: 1000, pending: () => null }];
  expect((await run(cluster(0, { watch: () => ({ eventually }) }), { seed: "1" })).verdict).toBe("held");
  const empty = await run(cluster(0, { watch: () => ({}) }), { seed: "1" });
  expect(empty.properties).toMatchObject([{ name: "something-judged", verdict: "unknown" }]);
});

test("a part that another field needs must be given", () => {
  expect(() => cluster(1, { operations })).toThrow("client: is missing, and the scenario has operations.");
  expect(() => cluster(1, { finalOperations: operations })).toThrow("the scenario has finalOperations.");
  expect(() => cluster(1, { watch: undefined })).toThrow("client: is missing, and there is no watch.");
  expect(() => cluster(1, { watch: undefined, client })).toThrow("operations: is missing");
  expect(() => cluster(1, { watch: undefined, client, operations })).toThrow("checks: is missing");
});

test("a copy of such a scenario can add a client, and it can be a part of a composition", async () => {
  const busy = scenario({ ...cluster(1), client, operations });
  expect(await run(busy, { seed: "1" })).toMatchObject({ verdict: "held", operations: { ok: 1 } });
  for (const other of [busy, cluster(2)]) {
    const both = compose({ name: "both", title: "two parts", parts: { one: cluster(1), other } });
    expect(await run(both, { seed: "1" })).toMatchObject({
      verdict: "held",
      operations: { ok: other === busy ? 1 : 0 },
    });
  }
});
