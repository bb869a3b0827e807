import { expect, test } from "vitest";
import { loadScenario } from "../../campaign/catalog.ts";
import { run } from "../../run/execute.ts";

const CHANGES = ["add", "update", "promote", "remove"].map((change) => `etcd.operator.cluster/member/${change}`);

test("kv-open-cluster holds, and makes every change of the members, also through followers", async () => {
  const scenario = await loadScenario({ name: "kv-open-cluster", file: null });
  const marks = new Set<string>();
  for (let i = 0; i < 6; i++) {
    const result = await run(scenario, { seed: `e/${i}` });
    expect(result.verdict, `e/${i}`).toBe("held");
    for (const mark of Object.keys(result.marks)) marks.add(mark);
  }
  expect([...marks]).toEqual(expect.arrayContaining([...CHANGES, "etcd.asked-leader", "etcd.made-way"]));
});
