import fc from "fast-check";
import { expect, test } from "vitest";
import { FaultBudget } from "./budget.ts";
import { FAULT_KINDS, harmOf } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";

const NODES = ["n1", "n2", "n3", "n4", "n5"];

function faultOf(kind: string): Fault {
  return { kind, atUs: 0, forUs: 1, hosts: ["n1"] } as unknown as Fault;
}

test("whatever strikes whom in whatever order, at most f nodes ever suffer lasting harm", () => {
  const strikes = fc.array(fc.tuple(fc.constantFrom(...FAULT_KINDS), fc.subarray(NODES, { minLength: 1 })));
  fc.assert(
    fc.property(strikes, fc.integer({ min: 0, max: 3 }), (sequence, lastingHarmMax) => {
      const budget = new FaultBudget({ lastingHarmMax, selfQuarantined: [], downMax: 5 });
      const damaged = new Set<string>();
      for (const [kind, nodes] of sequence) {
        const fault = faultOf(kind);
        const allowed = nodes.filter((node) => budget.allows(fault, node));
        const charged = budget.charge(fault, nodes);
        for (const node of charged) expect(allowed).toContain(node);
        if (harmOf(fault) === "passing") expect(charged).toEqual(nodes);
        else for (const node of charged) damaged.add(node);
      }
      expect(damaged.size).toBeLessThanOrEqual(lastingHarmMax);
      expect([...budget.damaged].sort()).toEqual([...damaged].sort());
    }),
  );
});

test("a torn write is part of a crash, garbage next to it is harm", () => {
  expect(harmOf({ kind: "disk-torn" })).toBe("passing");
  expect(harmOf({ kind: "disk-torn", reach: "sector" })).toBe("detectable");
});

test("undetectable harm needs quarantine, unless the system sees to it itself", () => {
  const budget = new FaultBudget({ lastingHarmMax: 1, selfQuarantined: ["wipe"], downMax: 5 });
  expect(budget.needsQuarantine(faultOf("disk-lost-sync"))).toBe(true);
  expect(budget.needsQuarantine(faultOf("wipe"))).toBe(false);
  expect(budget.needsQuarantine(faultOf("disk-rot"))).toBe(false);
});
