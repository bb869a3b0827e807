import fc from "fast-check";
import { expect, test } from "vitest";
import { run } from "../execute.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { inputs } from "./inputs.ts";

test("a property over simulations fails with few faults and operations, and its input fails again", async () => {
  const isRight = fc.asyncProperty(
    inputs(lessonStaleRead, { settings: { nodes: 3 } }),
    async (input) => (await run(lessonStaleRead, input)).verdict !== "failed",
  );
  const { failed, counterexample } = await fc.check(isRight, { seed: 7, numRuns: 100, endOnFailure: false });
  expect(failed).toBe(true);
  const [input] = counterexample!;
  expect(input.settings["nodes"]).toBe(3);
  expect(input.workload.length).toBeLessThan(60);
  expect(input.plan.faults.length).toBeLessThan(4);
  expect((await run(lessonStaleRead, input)).verdict).toBe("failed");
});
