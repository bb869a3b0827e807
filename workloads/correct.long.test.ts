/** No workload raises a false alarm, whatever its options. */
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { loadUserFile } from "../campaign/load-file.ts";
import { run } from "../run/execute.ts";
import { LATENCIES, scripted } from "../index.ts";
import { sweep } from "../tests/sweep.ts";

const systems = await loadUserFile(fileURLToPath(new URL("fixtures/correct.scenario.mjs", import.meta.url)));

test.each(Object.keys(systems))("a correct system holds under %s", async (name) => {
  const [seeds, outcomes] = [sweep(4, 300), { held: [], failed: [], unknown: [] }];
  for (let seed = 1; seed <= seeds; seed++)
    outcomes[(await run(systems[name], { seed: `${seed}` })).verdict].push(seed);
  expect(outcomes.failed).toEqual([]);
  expect(outcomes.unknown.length).toBeLessThan(seeds / 100);
});

test("the calls of replicas do not time out without a fault, even at the highest latency", async () => {
  const settings = { hasFaults: false, latencyUs: LATENCIES.internet.max };
  for (const seed of ["b/10", "1", "2", "3"])
    expect((await run(systems.replicas, { seed, settings })).verdict).toBe("held");
});

test("replicas adds no removed item again after a restart, and a script's edit calls edit", async () => {
  const results = [];
  const story = scripted("restart", systems.replicas, async (t) => {
    const step = async (client, f) => {
      results.push(await t.invoke(client, { f, value: "e1" }));
      await t.sleep(3_000_000);
    };
    await step("c1", "edit");
    await step("c2", "remove");
    t.restart("c1");
    await t.sleep(3_000_000);
    await step("c1", "remove");
    await step("c1", "add");
  });
  expect((await run(story, { seed: "1" })).verdict).toBe("held");
  expect(results).toEqual(["add e1", "remove e1", "did not remove e1", "add e1-2"]);
});
