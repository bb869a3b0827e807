import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../tests/sweep.ts";
import { DEFAULT_BUDGET, Meter } from "../budget.ts";
import { isLinearizable } from "./brute-force.ts";
import { checkPartition } from "./check.ts";
import { decideWithHints } from "./hinted.ts";
import { CASES } from "./random-cases.fixture.ts";
import { randomHistory } from "./random-history.fixture.ts";
import { findFault } from "./witness.ts";

const meter = () => new Meter(DEFAULT_BUDGET);
const ranks = fc.array(fc.oneof(fc.nat(9), fc.constantFrom(Infinity, Number.NaN)), { minLength: 16, maxLength: 16 });

test.each(CASES)("right, wrong and random hints give the verdict of brute force: $name", ({ model, call, options }) => {
  const seen = { valid: 0, invalid: 0 };
  const property = fc.property(randomHistory(model, call, options), ranks, (operations, drawn) => {
    const expected = isLinearizable(operations, model) ? "valid" : "invalid";
    // Some models rarely have an invalid history, so all are drawn, and only the first of each verdict are checked.
    if (++seen[expected] > sweep(20, Infinity)) return;
    const { linearization = operations.map(({ id }) => id) } = checkPartition(operations, model, meter(), false);
    const right = ({ id }) => (linearization.includes(id) ? linearization.indexOf(id) : Infinity);
    const wrong = ({ id, isPending }) => (isPending && linearization.includes(id) ? Number.NaN : -right({ id }));
    for (const hint of [right, wrong, ({ id }) => drawn[id % drawn.length]]) {
      const decision = decideWithHints(operations, model, [hint], meter());
      expect(decision.kind).toBe(expected);
      const order = decision.linearization?.map((id) => operations.find((each) => each.id === id));
      if (order) expect(findFault(order, operations, model, meter())).toBeUndefined();
    }
  });
  fc.assert(property, { numRuns: sweep(150, 2000) });
  expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(0);
});
