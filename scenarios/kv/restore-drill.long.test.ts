/** Runs of kv restore the store, and cross the limits of its sessions and of its snapshots. */
import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { kv } from "./kv.ts";

test.each([
  ["nothing", "kv.store-restored"],
  ["sessions", "kv.session-expired"],
  ["snapshot", "kv.snapshot-shrunk"],
])("a restore near the limit of %s reaches %s under faults", async (restoresNear, mark) => {
  const settings = { hasRestores: true, restoresNear, hasFaults: true, nodes: 3, chaosUs: 1_500_000 };
  for (let seed = 1; seed <= 8; seed++) {
    const { properties, marks } = await run(kv, { seed: `${seed}`, settings });
    expect(properties.filter(({ verdict }) => verdict === "invalid")).toEqual([]);
    if (marks[mark] > 0) return expect(properties.map(({ name }) => name)).toContain("store-restores");
  }
  expect.fail("no run got that far");
});
