import { expect, test } from "vitest";
import { kv } from "../../scenarios/kv/kv.ts";
import { planWarnings } from "./given-plan.ts";

const warningsAt = (atUs) =>
  planWarnings(
    kv,
    { file: "p.json", value: { format: 1, faults: [{ kind: "kill", hosts: ["n1"], atUs, forUs: 500 }] } },
    {},
  );

test("a fault outside the chaos phase gets a warning with its remedy", () => {
  expect(warningsAt(1_000)).toEqual([expect.stringContaining("microseconds")]);
  expect(warningsAt(1_000_000)).toEqual([]);
  expect(warningsAt(60_000_000)).toEqual([expect.stringContaining("--set chaosUs=61000000")]);
});
