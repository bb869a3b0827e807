/** The terminal prints the first two lines of an invalid verdict, so these must explain the anomaly. */
import { expect, it } from "vitest";
import { checkHistory } from "./check.ts";
import type { HistoryEvent, PlainJson } from "./history.ts";

type Step = readonly [f: string, argument: PlainJson, result: PlainJson];

/** The explanation of a history in which one process runs these operations in order. */
function explain(model: string, steps: readonly Step[], options = {}): readonly string[] {
  const events = steps.flatMap(([f, value, result], i): HistoryEvent[] => [
    { index: 2 * i, timeUs: 2 * i, process: 0, type: "invoke", f, value },
    { index: 2 * i + 1, timeUs: 2 * i + 1, process: 0, type: "ok", f, value: result },
  ]);
  const history = { format: "history-jsonl", events, operations: undefined, model, init: undefined } as const;
  const verdict = checkHistory(history, { options });
  if (verdict.kind !== "invalid") throw new Error(`expected invalid, found ${verdict.kind}`);
  return verdict.evidence.lines;
}

const inc = (total: number): Step => ["inc", 1, total];
const add = (element: number): Step => ["add", element, element];
const read = (...elements: number[]): Step => ["read", null, elements];

it.each([
  [
    [inc(1), inc(1)],
    "but operation 0, process 0 raised the counter from 0 to 1: the two increments overlap, as in a lost update",
  ],
  [[inc(1), inc(5)], "but no increment produced 4; the closest lower value is 1 (operation 0, process 0)"],
  [[inc(3)], "but the counter started at 0, and no increment produced 2"],
])("a counter distinguishes a lost update from a gap (%#)", (steps, expected) => {
  expect(explain("counter", steps)[1]).toBe(expected);
});

it("a set explains a lost element in one line", () => {
  expect(explain("set-full", [add(7), read()])).toEqual([
    "lost element: 7 was in the set (its add was acknowledged at entry 1), but the read that started at entry 2 did not return it, and neither did any later read.",
  ]);
});

it("a set blames the first of the reads that never return an element again", () => {
  const [line] = explain("set-full", [add(7), read(), read(7), read(), read()]);
  expect(line).toContain("the read that started at entry 6 did not return it");
});

it("a set distinguishes a stale read from a lost element", () => {
  expect(explain("set-full", [add(7), read(), read(7)], { linearizable: true })[0]).toMatch(/^stale read: 7 was in/);
});

it("an explanation has at most ten lines", () => {
  const lines = explain("set-full", [...Array.from({ length: 11 }, (_, i) => add(i)), read()]);
  expect(lines).toHaveLength(10);
  expect(lines.at(-1)).toBe("... and 2 more.");
});
