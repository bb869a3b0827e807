import { expect, test } from "vitest";
import { leadingWith } from "./leading-kind.ts";

const properties = [
  { name: "linearizable", verdict: "invalid", monitor: false },
  { name: "one-leader", verdict: "invalid", monitor: true },
  { name: "durable", verdict: "invalid", monitor: false },
  { name: "liveness", verdict: "valid", monitor: false },
];

test.each([
  ["durable: lost write", "durable"],
  ["linearizable", "linearizable"],
  ["liveness", "one-leader"],
  [undefined, "one-leader"],
])("a run of the kind %s is described by %s", (kind, name) => {
  const { result, verdicts } = leadingWith({ result: { properties }, verdicts: properties }, kind);
  expect(result.properties[0].name).toBe(name);
  expect(verdicts).toEqual(result.properties);
});
