import { expect, test } from "vitest";
import { DEFAULT_BUDGET, Meter } from "../budget.ts";
import { drawer, longHistory } from "./long-history.fixture.ts";
import { registerModel } from "./models/register.ts";
import { Frontiers, prepareProblem } from "./problem.ts";

test("frontiers in any order have their open operations, for work that does not grow with the history", () => {
  const call = () => ({ f: "write", input: 1 });
  const history = longHistory({ seed: 1, operations: 5000, clients: 10, crashedPercent: 0.2, call, apply: () => 1 });
  const meter = new Meter(DEFAULT_BUDGET);
  const problem = prepareProblem(history, registerModel({ init: null }), meter);
  let reads = 0;
  const returnsAt = new Proxy(problem.returnsAt, { get: (all, at) => ++reads && all[at] });
  const frontiers = new Frontiers({ ...problem, returnsAt }, meter);
  const draw = drawer(2);
  for (const at of [problem.returns, 0, ...Array.from({ length: 300 }, () => Math.floor(draw() * problem.returns))]) {
    const open = [...problem.operations.keys()].filter((i) => problem.opensAt[i] <= at && problem.returnsAt[i] >= at);
    expect(new Set(frontiers.at(at).candidates)).toEqual(new Set(open));
  }
  expect(reads).toBeLessThan(300 * 250);
});
