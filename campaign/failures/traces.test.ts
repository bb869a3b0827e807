import { expect, test } from "vitest";
import { TRACES_MAX, Traces } from "./traces.ts";

function traced(limits, failures, traces = new Traces()) {
  for (const [index, kind, events = 1] of failures) {
    const task = { index, run: { entry: { scenario: { limits } } }, job: {} };
    const line = {
      scenario: "s",
      seed: `b/${index}`,
      verdict: "failed",
      kinds: [kind],
      properties: [],
      events,
      repro: "",
    };
    if (traces.wants(task, line)) traces.add(task, {}, line);
  }
  return traces.tasks.map(({ index }) => index);
}

test("the first failures of the plan are traced, in whatever order they end", () => {
  const failures = Array.from({ length: 30 }, (_, i) => [29 - i, "a"]);
  expect(traced(undefined, failures)).toEqual([...Array(TRACES_MAX).keys()]);
});

test("with hasBriefFollowUp or in a watch, only the example of each kind is traced", () => {
  const failures = [
    [0, "a", 100_000],
    [3, "a"],
    [2, "a"],
    [40, "b"],
    [41, "b"],
  ];
  for (const order of [failures, failures.toReversed()]) {
    expect(traced({ hasBriefFollowUp: true }, order)).toEqual([2, 40]);
    expect(traced(undefined, order, new Traces(true))).toEqual([2, 40]);
  }
});
