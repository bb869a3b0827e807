import { expect, test } from "vitest";
import { linearizable } from "./named-checks.ts";

/** Thirty increments have no answer, so the complete search meets a sum of subsets. */
function verdictOf(excess) {
  const amounts = Array.from({ length: 30 }, (_, i) => 2 ** i);
  const history = [
    ...amounts.map((value, process) => ({ process, type: "invoke", f: "inc", value })),
    { process: 30, type: "invoke", f: "read", value: null },
    { process: 30, type: "ok", f: "read", value: 2 ** 30 - 1 + excess },
  ].map((event, index) => ({ ...event, index, timeUs: index }));
  return linearizable("counter").check({ history, stepsMax: 20_000 }).kind;
}

test("a run's checker tries likely orders when its search runs out, and passes only a legal one", () => {
  expect([verdictOf(0), verdictOf(1)]).toEqual(["valid", "unknown"]);
});
