import { expect, test } from "vitest";
import type { AddedPattern } from "../nemesis/draw/patterns.ts";
import { validVerdict } from "./checks.ts";
import { compose } from "./compose/compose.ts";
import { run } from "./execute.ts";
import { extended, type ScenarioExtension, stateOf } from "./scenario-extension.ts";
import { type Scenario, scenario } from "./scenario.ts";
import { scripted } from "./script/scripted.ts";

const PAUSE: AddedPattern = {
  name: "drilled-pause",
  draw: (_random, { startUs }) => [{ kind: "pause", hosts: ["n1"], atUs: startUs, forUs: 1_234 }],
};

const QUIET = { nodes: 1, chaosUs: 500_000, hasFaults: true, healing: "all" };

/** Returns a scenario with one extension that has every part, and writes each call into `calls`. */
function drilled(calls: string[]): Scenario {
  const last = (): { setUp(): void } => ({ setUp: () => void calls.push("setUp") });
  const drill: ScenarioExtension = {
    settings: { isDrilled: { kind: "boolean", about: "whether the drill runs" } },
    isOn: (settings) => settings["isDrilled"] === true,
    patterns: [PAUSE],
    checks: [{ name: "drill-check", check: () => validVerdict("drill-check", 1) }],
    hooks: { last },
    start: () => ({
      node: (host, program) => {
        calls.push("before node");
        return program(host);
      },
      clientBoots: () => void calls.push("before client"),
      watch: () => ({ eventually: [{ name: "drill-ends", withinUs: 1_000, pending: () => null }] }),
    }),
  };
  return scenario(
    extended(
      {
        name: "drilled",
        title: "a drill",
        settings: { clients: { kind: "choice", of: [1], about: "number of clients" } },
        node: () => () => void calls.push("node"),
        client: () => {
          calls.push("client");
          return { invoke: async () => ({ type: "ok" }) };
        },
        operations: () => [{ process: 0, afterUs: 0, f: "write", value: 1 }],
        faults: { kinds: ["pause"] },
        watch: () => ({ eventually: [{ name: "own", withinUs: 1_000, pending: () => null }] }),
      },
      [drill],
    ),
  );
}

async function partsIn(made: Scenario, settings: object): Promise<{ pauses: number; properties: string[] }> {
  const result = await run(made, { seed: "1", settings: { ...QUIET, ...settings } });
  return {
    pauses: result.input.plan!.faults.filter(({ forUs }) => forUs === 1_234).length,
    properties: result.properties.map(({ name }) => name).filter((name) => /drill|own/.test(name)),
  };
}

test("an extension takes part in the runs in which it is on, also in a copy of its scenario", async () => {
  const calls: string[] = [];
  const copy = scenario({ ...drilled(calls), name: "copy" });
  const { pauses, properties } = await partsIn(copy, { isDrilled: true });
  expect([pauses, properties.toSorted()]).toEqual([1, ["drill-check", "drill-ends", "own"]]);
  expect(calls.splice(0)).toEqual(["setUp", "before node", "node", "before client", "client"]);
  const without = await partsIn(copy, { isDrilled: false });
  expect([without.pauses, without.properties.toSorted()]).toEqual([0, ["drill-check", "own"]]);
  expect(calls).toEqual(["setUp", "node", "client"]);
});

test("a composition starts the extension for each part that has it on, and has its pattern and hooks once", async () => {
  const calls: string[] = [];
  const part = drilled(calls);
  const both = compose({ name: "both", title: "two drills", parts: { a: part, b: part } });
  const count = (call: string): number => calls.filter((each) => each === call).length;
  for (const isOn of [
    [true, true],
    [false, true],
    [false, false],
  ]) {
    calls.length = 0;
    const { pauses } = await partsIn(both, { "a.isDrilled": isOn[0], "b.isDrilled": isOn[1] });
    const started = isOn.filter(Boolean).length;
    expect([pauses, count("setUp"), count("before node")]).toEqual([Math.min(started, 1), 1, started]);
  }
});

test("a script keeps the extensions of its system", async () => {
  const calls: string[] = [];
  const settings = { isDrilled: true };
  await run(
    scripted("script", drilled(calls), { settings }, (t) => t.sleep(1_000)),
    { seed: "1" },
  );
  expect(calls).toEqual(expect.arrayContaining(["setUp", "before node", "before client"]));
});

test("a state belongs to one extension and one context, and is no visible field of it", () => {
  const [first, second] = [{ state: () => [] }, { state: () => [] }];
  const context = { nodes: ["n1"] };
  expect(stateOf(first, context)).toBe(stateOf(first, context));
  expect(stateOf(first, context)).not.toBe(stateOf(second, context));
  expect(stateOf(first, context)).not.toBe(stateOf(first, { ...context }));
  expect(context).toEqual({ nodes: ["n1"] });
});
