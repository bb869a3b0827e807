/** Steps that look up their renamed dots late get the same dots as if each renaming had been applied to all at once. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DotContext } from "../causal/dot-context.ts";
import { RenamedDots } from "./renamed-dots.ts";
import type { Step } from "./step.ts";

type Plain = { readonly step: Step; readonly dots: Set<number>; readonly cell: Set<string>; readonly sum: Set<string> };

const names = fc.array(fc.constantFrom("", "a", "b", "c", "d", "e"), { minLength: 1, maxLength: 2 });
const action = fc.record({
  kind: fc.constantFrom("step", "range", "range", "writes", "writes", "update", "settle"),
  at: fc.nat(),
  length: fc.integer({ min: 1, max: 6 }),
  from: names,
  to: names,
});

function expectEqual({ step, dots, cell, sum }: Plain): void {
  const inserted: number[] = [];
  step.get("list").inserted.forEachRange((_actor, low, high) => {
    for (let counter = low; counter <= high; counter++) inserted.push(counter);
  });
  expect([new Set(inserted), step.get("cell").own, step.get("sum").parts[0].own]).toEqual([dots, cell, sum]);
}

test("late lookups equal renaming every step at once", () => {
  fc.assert(
    fc.property(fc.array(action, { maxLength: 40, size: "max" }), (actions) => {
      const renamed = new RenamedDots();
      const plains: Plain[] = [];
      let next = 10;
      for (const { kind, at, length, from, to } of actions) {
        if (kind === "step") {
          const step = renamed.beginStep();
          const inserted = new DotContext();
          inserted.addRange("me", next, next + length - 1);
          step.set("list", { aspect: "list", inserted });
          step.set("cell", { aspect: "register", own: new Set(from) });
          step.set("sum", { aspect: "counter", parts: [{ own: new Set(from) }] });
          const dots = new Set(Array.from({ length }, (_, i) => next + i));
          plains.push({ step, dots, cell: new Set(from), sum: new Set(from) });
          next += length;
        } else if (kind === "range") {
          const counter = 1 + (at % (next - length));
          renamed.add({ part: "list", range: { actor: "me", counter, length }, counter: next }, "me");
          for (const { dots } of plains) for (let i = 0; i < length; i++) if (dots.has(counter + i)) dots.add(next + i);
          next += length;
        } else if (kind === "writes") {
          for (const part of ["cell", "sum"]) renamed.add({ part, from, to }, "me");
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
