import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import { selectScenarios } from "../../campaign/catalog.ts";
import { narratorOf } from "./sentences.ts";

test.each([
  ["kv", "raft.turn", "raft.step", "kv.applied", "kv.read"],
  ["crdt-maps", "crdt-tap", "crdt-store", "crdt.replica"],
  ["crdt-lists", "crdt-tap", "crdt-store", "crdt.replica"],
  ["membership", "membership.view", "membership.record"],
  ["balancer", "balancer.task", "balancer.step"],
  ["balancer-tcp", "proxy.socket"],
  ["ranges", "ranges.step", "ranges.read", "ranges.write"],
  ["txn-locks", "txn.coordinator", "txn.served", "txn.applied"],
  ["sql-single", "sql.statement"],
  ["blink", "blink-step", "storage-commit", "storage-call"],
  ["lsm", "lsm-step", "storage-commit", "storage-call"],
  ["supervisor", "supervisor.decided", "supervisor.answer", "supervisor.round"],
  ["mysql", "mysql.stored", "mysql.acknowledged", "mysql.published"],
])("the sentences of %s fit its records, and change no digest", async (name, ...expected) => {
  const { scenario } = (await selectScenarios({ arguments: [name] }))[0]!;
  const [narrator, kinds] = [await narratorOf(scenario), Object.keys(await scenario.sentences!())];
  const texts: (readonly [kind: string, text: string])[] = [];
  const watch: Scenario["watch"] = (control, context, options) => {
    for (const kind of kinds)
      control.world.onObservation(kind, (host, _boot, record) => {
        for (const sentence of narrator(kind, record, host))
          texts.push([kind, JSON.stringify({ ...sentence, causes: [] })]);
      });
    return scenario.watch!(control, context, options);
  };
  const input = { seed: "1", plan: { format: 1, faults: [] } } as const;
  const { result } = await execute({ ...scenario, watch }, input, { eventsMax: 3000 });
  expect(result.digest).toBe((await execute(scenario, input, { eventsMax: 3000 })).result.digest);
  expect([...new Set(texts.map(([kind]) => kind))]).toEqual(expect.arrayContaining(expected));
  expect(texts.filter(([, text]) => /undefined|NaN|\[object|sentence failed/.test(text))).toEqual([]);
});
