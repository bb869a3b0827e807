import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../tests/sweep.ts";
import { DEFAULT_BUDGET, Meter } from "../budget.ts";
import { isLinearizable } from "./brute-force.ts";
import { checkPartition } from "./check.ts";
import { followHint } from "./guided.ts";
import { decideWithHints } from "./hinted.ts";
import { prepareProblem } from "./problem.ts";
import { CASES } from "./random-cases.fixture.ts";
import { randomHistory } from "./random-history.fixture.ts";
import { StateTable } from "./states.ts";
import { findOrderError } from "./witness.ts";

const meter = () => new Meter(DEFAULT_BUDGET);
const rank = fc.oneof(fc.nat(9), fc.double(), fc.constantFrom(Infinity, -Infinity, Number.NaN));
const ranks = fc.array(rank, { minLength: 16, maxLength: 16 });
const distances = fc.array(fc.nat(5), { minLength: 1, maxLength: 7 });

/** A distance is a hint too. These have nothing to do with the states. */
function withDistances({ isPure: _, isBlind: __, ...model }, drawn) {
  let asked = 0;
  return { ...model, distance: () => drawn[asked++ % drawn.length] };
}

test.each(CASES)("right, wrong and random hints give the verdict of brute force: $name", ({ model, call, options }) => {
  const seen = { valid: 0, invalid: 0 };
  const property = fc.property(randomHistory(model, call, options), ranks, distances, (operations, drawn, far) => {
    const expected = isLinearizable(operations, model) ? "valid" : "invalid";
    // Some models rarely have an invalid history, so all are drawn, and only the first of each verdict are checked.
    if (++seen[expected] > sweep(20, Infinity)) return;
    const { linearization = operations.map(({ id }) => id) } = checkPartition(operations, model, meter(), false);
    const right = ({ id }) => (linearization.includes(id) ? linearization.indexOf(id) : Infinity);
    const wrong = ({ id, isPending }) => (isPending && linearization.includes(id) ? Number.NaN : -right({ id }));
    for (const hint of [right, wrong, ({ id }) => drawn[id % drawn.length]]) {
      const decision = decideWithHints(operations, withDistances(model, far), [hint], meter());
      expect(decision.kind).toBe(expected);
      const order = decision.linearization?.map((id) => operations.find((each) => each.id === id));
      if (order) expect(findOrderError(order, operations, model, meter())).toBeUndefined();
    }
  });
  fc.assert(property, { numRuns: sweep(150, 2000) });
  expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(0);
});

// With little patience, short histories reach the steps that otherwise only long ones need.
test.each(CASES)("any hint, distance and patience give a legal order: $name", ({ model: given, call, options }) => {
  const histories = randomHistory(given, call, options);
  const property = fc.property(histories, ranks, distances, fc.nat(3), (operations, drawn, far, patience) => {
    const model = withDistances(given, far);
    const problem = prepareProblem(operations, model, meter());
    const states = new StateTable(model, problem.classes, meter());
    const end = followHint({ problem, model, states, meter: meter() }, ({ id }) => drawn[id % drawn.length], patience);
    const order = [];
    for (let each = end; each.parent !== null; each = each.parent) order.unshift(problem.operations[each.operation]);
    expect(findOrderError(order, end.at === problem.returns ? operations : [], given, meter())).toBeUndefined();
  });
  fc.assert(property, { numRuns: sweep(60, 2000) });
});
