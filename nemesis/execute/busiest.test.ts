import { expect, test } from "vitest";
import { anchoredFaults } from "../../campaign/shrink/plans.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { makeChatter } from "../fixtures/chatter.ts";
import { Nemesis } from "./nemesis.ts";
import { parsePlan, undeclaredTriggers } from "../parse-plan.ts";

const NODES = ["n1", "n2", "n3"];
const CONTEXT = { hosts: NODES, groups: [], targets: [], kinds: ["partition", "pause"] };

/** Only `host` hears both of its peers. */
function favour(host, atUs) {
  const [a, b] = NODES.filter((node) => node !== host);
  return { kind: "partition", shape: "link", links: [`${a}>${b}`, `${b}>${a}`], atUs, forUs: 400_000 };
}

function runPlan(faults) {
  return withNodeEngine({}, async (engine) => {
    const { control } = makeChatter({ seed: "busiest", engine }, NODES);
    const nemesis = new Nemesis(control, parsePlan({ format: 1, faults }, CONTEXT), { nodes: NODES });
    nemesis.start();
    await control.run(1_000_000);
    return { faults: nemesis.resolved().faults, digest: control.world.digest.hex() };
  });
}

const SHIFT = [favour("n2", 0), favour("n3", 400_000)];

test("the target follows the messages", async () => {
  const pauses = [300_000, 700_000].map((atUs) => ({ kind: "pause", hosts: ["busiest"], atUs, forUs: 1 }));
  const { faults } = await runPlan([...SHIFT, ...pauses]);
  expect(faults.slice(2).map(({ struck }) => struck.hosts)).toEqual([["n2"], ["n3"]]);
});

test("the state occurs when another node takes over, also in resolved and shrunk plans", async () => {
  const when = { on: "state", name: "busiest", count: 1, afterUs: 200_000 };
  const first = await runPlan([...SHIFT, { kind: "pause", hosts: ["trigger"], when, forUs: 50_000 }]);
  const { struck } = first.faults[2];
  expect(struck.hosts).toEqual(["n3"]);
  expect(struck.timeUs).toBeGreaterThan(400_000);
  expect(struck.timeUs).toBeLessThan(500_000);
  expect((await runPlan(first.faults)).digest).toBe(first.digest);
  for (const anchored of anchoredFaults(first.faults[2])) {
    const { faults } = await runPlan([...SHIFT, anchored]);
    expect(faults[2].struck).toMatchObject({ hosts: ["n3"], timeUs: struck.timeUs });
  }
  expect(undeclaredTriggers({ format: 1, faults: first.faults }, { state: ["leader"] })).toEqual([]);
});

test("nodes with equal traffic do not alternate", async () => {
  const when = { on: "state", name: "busiest", count: 2 };
  const { faults } = await runPlan([{ kind: "pause", hosts: ["trigger"], when, forUs: 1 }]);
  expect(faults[0].struck).toBeUndefined();
});
