import { expect, test } from "vitest";
import { choiceOf, demandSameChoice, minScoreOf } from "./mutate-arguments.ts";

const NONE = { scenarios: [], files: [], only: [], set: [], all: false, corpus: true };
const GIVEN = { ...NONE, scenarios: ["kv"], files: ["src"] };

test("flags become a choice", () => {
  expect(choiceOf({ ...GIVEN, budget: "30", sample: "all", sampleSeed: "s" })).toMatchObject({
    budgetMs: 30_000,
    sample: null,
    base: "s",
  });
  expect(choiceOf({ ...GIVEN, only: ["a,b", "c"] }).only).toEqual(["a", "b", "c"]);
  expect([undefined, "85", "0%"].map(minScoreOf)).toEqual([100, 85, 0]);
});

test.each([
  [{ scenarios: [] }, "needs the scenarios"],
  [{ sample: "0" }, "--sample: expected"],
  [{ budget: "0" }, "--budget: expected"],
  [{ seeds: "1..5" }, "--seeds: expected"],
  [{ only: ["a"], sample: "3" }, "cannot be given together"],
])("%j is refused", (flags, message) => {
  expect(() => choiceOf({ ...GIVEN, ...flags })).toThrow(message);
});

test("a score is a percentage", () => {
  for (const text of ["101", "-1", "high"]) expect(() => minScoreOf(text)).toThrow("--min-score");
});

test("--resume accepts the stored flags and no others", () => {
  const stored = choiceOf(GIVEN);
  for (const same of [NONE, { ...GIVEN, budget: "10s" }]) expect(() => demandSameChoice(same, stored)).not.toThrow();
  expect(() => demandSameChoice({ ...NONE, budget: "5s" }, stored)).toThrow("cannot change --budget");
  expect(() => demandSameChoice({ ...NONE, out: "x" }, stored)).toThrow("--out cannot be given");
});
