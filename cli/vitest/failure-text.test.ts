import { expect, test } from "vitest";
import { failureText, withinOneScreen } from "./failure-text.ts";

const HEAD = ["linearizable fails: stale", "This run needs the kill on n1.", "Steps that led to it:"];
const steps = (count) =>
  Array.from({ length: count }, (_, i) => [`    ${i}.000 ms  n1 acts`, "        at length"]).flat();

test("a long explanation keeps its beginning and its last whole steps, and says how to see the rest", () => {
  const lines = withinOneScreen([...HEAD, ...steps(12)].join("\n"), "a.json").split("\n");
  expect(lines).toEqual([...HEAD, "  … all steps: npx seedbed explain a.json", ...steps(12).slice(-8)]);
});

test("long steps after a long beginning are whole, and there are at least three", () => {
  const needs = [1, 2, 3, 4].flatMap((i) => [`Needs fault ${i}, and`, "  more."]);
  const long = [1, 2, 3, 4].flatMap((i) => [`    ${i}.000 ms  n1 acts`, ...Array(4).fill("        at length")]);
  const text = [HEAD[0], ...needs, HEAD[2], ...long, "Left out: 3 other steps."].join("\n");
  expect(withinOneScreen(text, "a.json").split("\n")).toEqual([
    HEAD[0],
    ...needs.slice(0, 6),
    "  … all steps: npx seedbed explain a.json",
    ...long.slice(5),
  ]);
});

test("a short one stays whole", () => {
  const text = [...HEAD, ...steps(5)].join("\n");
  expect(withinOneScreen(text, "a.json")).toBe(text);
});

test("a campaign whose runs held and tested nothing gives that reason", async () => {
  const scenarios = [{ runs: 1, corpusRuns: 0, notRun: 0, failed: 0, failures: [], unknowns: [] }];
  const document = { determinism: { differed: 0 }, scenarios, vacuous: ["no write succeeded"] };
  expect(await failureText(document, {})).toBe("unknown: no write succeeded");
});
