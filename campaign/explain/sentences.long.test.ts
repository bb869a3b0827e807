import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import { selectScenarios } from "../catalog.ts";
import { narratorOf } from "./sentences.ts";

test.each([
  ["ranges", "ranges.step", "ranges.read", "ranges.write"],
  ["txn-locks", "txn.coordinator", "txn.served", "txn.applied"],
  ["sql-single", "sql.statement"],
  ["blink", "blink-step", "storage-commit", "storage-call"],
  ["lsm", "lsm-step", "storage-commit", "storage-call"],
  ["supervisor", "supervisor.decided", "supervisor.answer", "supervisor.round"],
  ["mysql", "mysql.stored", "mysql.acknowledged", "mysql.published"],
])("the sentences of %s fit its records", async (name, ...expected) => {
  const { scenario } = (await selectScenarios({ arguments: [name] }))[0]!;
  const [narrator, kinds] = [await narratorOf(scenario), Object.keys(await scenario.sentences!())];
  const texts: (readonly [kind: string, text: string])[] = [];
  const watch: Scenario["watch"] = (control, context, options) => {
    for (const kind of kinds)
      control.world.onObservation(kind, (host, _boot, record) => {
        for (const { text } of narrator(kind, record, host)) texts.push([kind, text]);
      });
    return scenario.watch!(control, context, options);
  };
  await execute({ ...scenario, watch }, { seed: "1", plan: { format: 1, faults: [] } }, { eventsMax: 3000 });
  expect([...new Set(texts.map(([kind]) => kind))]).toEqual(expect.arrayContaining(expected));
  expect(texts.filter(([, text]) => /undefined|NaN|\[object|sentence failed/.test(text))).toEqual([]);
});
