import { expect, test } from "vitest";
import { CallOrder } from "./call-order.ts";

test.each([
  ["agree", (order, text) => order.agreed(text)],
  ["a journal", (order, json) => order.journaled({ verb: "apply", json })],
])("%s puts a call where it took effect, and not where its retry was answered", (_, log) => {
  const order = new CallOrder();
  const calls = ["v1", "v2", "v3", "v4"].map((item, i) => ({ callUs: i, input: ["q", item], isPending: i > 1 }));
  for (const [process, { callUs, input }] of calls.entries())
    order.recorded("c1", { type: "invoke", process, timeUs: callUs, value: input });
  expect(order.hints()).toHaveLength(2);
  for (const item of ["v3", "v2", "v1", "v3"]) log(order, JSON.stringify({ queue: "q", item }));
  const ranks = calls.map(order.hints()[2]);
  expect(calls.toSorted((x, y) => ranks[x.callUs] - ranks[y.callUs]).map(({ input }) => input[1])).toEqual([
    "v3",
    "v2",
    "v1",
    "v4",
  ]);
  expect(ranks[3]).toBe(Infinity);
});
