/** Steps that look up their renamed dots late get the same dots as if each renaming had been applied to all at once. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RenamedDots } from "./renamed-dots.ts";
import type { Step } from "./step.ts";

type Plain = { readonly step: Step; readonly cell: Set<string>; readonly sum: Set<string> };

const names = fc.array(fc.constantFrom("", "a", "b", "c", "d", "e"), { minLength: 1, maxLength: 2 });
const action = fc.record({
  kind: fc.constantFrom("step", "writes", "writes", "update", "settle"),
  at: fc.nat(),
  from: names,
  to: names,
});

function expectEqual({ step, cell, sum }: Plain): void {
  expect([step.get("cell").own, step.get("sum").parts[0].own]).toEqual([cell, sum]);
}

test("late lookups equal renaming every step at once", () => {
  fc.assert(
    fc.property(fc.array(action, { maxLength: 40, size: "max" }), (actions) => {
      const renamed = new RenamedDots();
      const plains: Plain[] = [];
      for (const { kind, at, from, to } of actions) {
        if (kind === "step") {
          const step = renamed.beginStep();
          step.set("cell", { aspect: "register", own: new Set(from) });
          step.set("sum", { aspect: "counter", parts: [{ own: new Set(from) }] });
          plains.push({ step, cell: new Set(from), sum: new Set(from) });
        } else if (kind === "writes") {
          for (const part of ["cell", "sum"]) renamed.add({ part, from, to });
          for (const { cell, sum } of plains) {
            if (from.every((name) => cell.has(name))) for (const name of to) cell.add(name);
            if (from.some((name) => sum.has(name))) for (const name of to) sum.add(name);
          }
        } else if (kind === "settle") renamed.settle(plains.map(({ step }) => step));
        else if (plains.length > 0) renamed.update(plains[at % plains.length].step);
      }
      for (const plain of plains) {
        renamed.update(plain.step);
        expectEqual(plain);
      }
    }),
  );
});
