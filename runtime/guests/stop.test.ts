import { expect, test } from "vitest";
import { Nemesis } from "../../nemesis/execute/nemesis.ts";
import { guest } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

/** What the program prints when it is asked to end for half a second, and when its host went down and up. */
async function stopped(answer: string): Promise<{ lines: readonly string[]; changes: readonly (string | number)[][] }> {
  const changes: (string | number)[][] = [];
  const program = guest("./fixtures/stops.js", { argv: [answer], mustRun: true });
  const { lines } = await simulate({ n1: program }, async (control) => {
    control.onLifecycle((_host, change) => changes.push([change, Math.round(control.nowUs / 1000)]));
    const faults = [{ kind: "stop", hosts: ["n1"], atUs: 100_000, forUs: 500_000 }] as const;
    const nemesis = new Nemesis(control, { format: 1, faults }, { nodes: ["n1"] });
    nemesis.start();
    await control.run(1_000_000);
    expect(nemesis.stats()).toEqual({ stop: { injected: 1, effective: 1 } });
    expect(control.world.properties.violations).toEqual([]);
  });
  return { lines, changes };
}

test("a program that closes its server when it is asked to end does so, and is booted when the fault heals", async () => {
  const { lines, changes } = await stopped("close");
  expect(lines).toEqual(["up", "SIGTERM", "closed", "exit 0", "up"]);
  expect(changes).toEqual([
    ["down", 110],
    ["up", 600],
  ]);
});

test("one that stays is killed when the fault heals", async () => {
  const { lines, changes } = await stopped("stay");
  expect(lines).toEqual(["up", "SIGTERM", "no", "up"]);
  expect(changes).toEqual([
    ["down", 600],
    ["up", 600],
  ]);
});

test("one that does not listen ends at once", async () => {
  const { lines, changes } = await stopped("nothing");
  expect(lines).toEqual(["up", "up"]);
  expect(changes).toEqual([
    ["down", 100],
    ["up", 600],
  ]);
});
