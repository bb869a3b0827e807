import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { generatePlan } from "./generate.ts";
import { EVERY_KIND } from "../kinds/registry.ts";
import { parsePlan } from "../parse-plan.ts";

const OPTIONS = {
  nodes: ["n1", "n2", "n3", "db"],
  clients: [],
  groups: [],
  targets: [],
  startUs: 600_000,
  endUs: 4_600_000,
};
const NODES = ["n1", "n2", "n3"];

function plans(kinds, allowsRollbacks, more = {}) {
  const options = { ...OPTIONS, kinds, versions: { nodes: NODES, allowsRollbacks }, ...more };
  return Array.from({ length: 100 }, (_, seed) => {
    const plan = generatePlan(new Random(`${seed}`, "plan"), options);
    return parsePlan(plan, { ...options, hosts: options.nodes }).faults;
  });
}

test.each([4_600_000, 600_001])("every plan is valid, and upgrades a host before the phase ends at %d us", (endUs) => {
  for (const allowsRollbacks of [false, true])
    for (const faults of plans(["upgrade", "power-loss"], allowsRollbacks, { endUs }))
      expect(faults.some(({ kind, to, atUs }) => kind === "upgrade" && to === undefined && atUs < endUs)).toBe(true);
});

test("plans upgrade all hosts at once, each in turn, or only some, and use no crash that is not allowed", () => {
  const all = plans(["upgrade"], false);
  expect(new Set(all.map((faults) => faults.map(({ hosts }) => hosts.length).join("")))).toEqual(
    new Set(["3", "111", "11", "1"]),
  );
  expect(all.flat().filter(({ how }) => how !== undefined)).toEqual([]);
  for (const faults of all)
    for (const [i, { atUs }] of faults.slice(1).entries())
      expect(atUs).toBeGreaterThanOrEqual(faults[i].atUs + faults[i].forUs);
});

test("a rollback follows the upgrade of its hosts", () => {
  const all = plans(["upgrade"], true).filter((faults) => faults.some(({ to }) => to === "old"));
  expect(all.length).toBeGreaterThan(20);
  for (const faults of all) {
    const upgraded = new Set();
    for (const { hosts, to } of faults)
      for (const host of hosts) expect(to === "old" ? upgraded.delete(host) : upgraded.add(host)).toBeTruthy();
  }
});

test("upgrades move no other fault, and EVERY_KIND has none", () => {
  const without = plans(EVERY_KIND, false);
  expect(without.flat().map(({ kind }) => kind)).not.toContain("upgrade");
  for (const [i, faults] of plans([...EVERY_KIND, "upgrade"], false).entries())
    expect(faults).toEqual(expect.arrayContaining(without[i]));
});
