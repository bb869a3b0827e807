import { expect, test } from "vitest";
import { remarksOf } from "../../cli/report/kinds.ts";
import { withHigherShares } from "./known-shares.ts";

test.each([
  [18, 60, ["its share rose from 5.0% at keep to 30%"]],
  [6, 60, []],
  [1, 1, []],
])("%i of %i runs against 3 of 60", (count, runs, remarks) => {
  const failureKinds = [{ scenario: "s", known: "why", count, corpusCount: 0, share: count / runs }];
  const report = { failureKinds, scenarios: [{ name: "s", runs }] };
  const [kind] = withHigherShares(report, "shareAtKeep", () => ({ count: 3, runs: 60 })).failureKinds;
  expect(remarksOf(kind).slice(1)).toEqual(remarks);
});
