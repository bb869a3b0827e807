import { expect, test } from "vitest";
import type { PlannedOperation } from "../../run/scenario.ts";
import { execute } from "../../run/execute.ts";
import { sweep } from "../../tests/sweep.ts";
import { kv } from "./kv.ts";
import { withWrites } from "./workload.ts";

const planned = (process: number, f: string): PlannedOperation => ({ process, afterUs: 0, f, key: "k0", value: null });

test("no process reads twice in a row, and what wrote before is as it was", () => {
  const before = [
    planned(0, "get"),
    planned(1, "get"),
    planned(0, "get"),
    planned(1, "delete"),
    planned(0, "get"),
    planned(1, "get"),
    planned(1, "get"),
  ];
  const after = withWrites(before);
  expect(after.map(({ f }) => f)).toEqual(["get", "get", "put", "delete", "get", "get", "put"]);
  expect(after[3]).toBe(before[3]);
  // Values are unique: a read tells which write it saw.
  expect(after[2]!.value).not.toEqual(after[6]!.value);
});

test("at least a third of the compare-and-sets swap, and some do not", async () => {
  const results = [];
  for (const seed of sweep(["1", "2", "3", "4"], ["1", "2", "3", "4", "5", "6", "7", "8"])) {
    const { history } = await execute(kv, { seed, settings: { chaosUs: 1_000_000, nodes: 3 } });
    // Those after healing are not drawn.
    const drawn = history.filter(({ f, type, timeUs }) => f === "cas" && type === "ok" && timeUs < 1_600_000);
    results.push(...drawn.map(({ result }) => result));
  }
  const share = results.filter(Boolean).length / results.length;
  expect(share).toBeGreaterThan(1 / 3);
  expect(share).toBeLessThan(0.9);
});
