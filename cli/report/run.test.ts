import { expect, test } from "vitest";
import { shownWarnings } from "./run.ts";

test("a replay that holds has one line for faults without effect, and names a recorded fault that is now missing", () => {
  const result = {
    verdict: "held",
    input: {},
    counts: {},
    marks: {},
    thrown: [],
    faults: { loss: { injected: 2, effective: 0 }, delay: { injected: 1, effective: 0 } },
    unstruck: [0, 1].map((index) => ({ index, kind: "kill", reason: "its trigger never occurred" })),
  };
  const recorded = { faults: [{ kind: "kill" }, { kind: "kill", struck: { timeUs: 5, hosts: ["n1"] } }] };
  expect(shownWarnings(result, { isVerbose: false }, recorded)).toEqual([
    "faults[1] (kill) was not injected: its trigger never occurred",
    "some faults were not injected or had no effect: --verbose lists them",
  ]);
  expect(shownWarnings({ ...result, faults: {}, unstruck: [] }, { isVerbose: false }, recorded)).toEqual([]);
  expect(shownWarnings({ ...result, verdict: "failed" }, { isVerbose: false }, recorded)).toEqual([]);
  expect(shownWarnings(result, { isVerbose: true }, recorded)).toHaveLength(4);
});
