import * as fs from "node:fs";
import { expect, test } from "vitest";
import { loadScenario } from "../campaign/catalog.ts";
import { execute } from "../run/execute.ts";
import { placeOf } from "../run/place.ts";

test.each([
  ["datagrams", "net.send", ".send("],
  ["connections", "net.write", ".write("],
])("a trace with contents names the lines that sent over %s", async (transport, action, call) => {
  const scenario = await loadScenario({ name: "kv-calm", file: null });
  const input = { seed: "1", settings: { nodes: 3, transport } };
  const plain = await execute(scenario, input, { untilUs: 600_000 });
  const { trace, result } = await execute(scenario, input, {
    untilUs: 600_000,
    isTracing: true,
    isTracingContents: true,
  });
  expect(result.digest).toBe(plain.result.digest);
  const stacks = new Set(trace.filter((record) => record.action === action).map(({ data }) => String(data!["code"])));
  expect(stacks.size).toBeGreaterThan(0);
  for (const stack of stacks) {
    const [file, line] = stack.split(" < ")[0]!.split(":");
    expect(fs.readFileSync(file!, "utf8").split("\n")[Number(line) - 1]).toContain(call);
  }
});

test.each(["send (/my app/node.ts:14:3)", "/my app/node.ts:14:3"])("a place may have a blank: %s", (frame) => {
  expect(placeOf({ name: "Error", message: "", stack: `Error\n    at ${frame}` })).toBe("/my app/node.ts:14:3");
});
