import fc from "fast-check";
import { expect, test } from "vitest";
import { linearizable } from "../named-checks.ts";
import { resolveInput } from "../resolve.ts";
import type { RunData } from "../scenario.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { type HistoriesOptions, histories, plans, workloads } from "./index.ts";

test("plans and workloads fit the input that they are for, and shrink", () => {
  const input = { seed: "1" };
  const isIdle = fc.property(plans(lessonStaleRead, input), workloads(lessonStaleRead, input), (plan, workload) => {
    return plan.faults.length === 0 || workload.length === 0;
  });
  const [plan, workload] = fc.check(isIdle, { seed: 1 }).counterexample!;
  expect(resolveInput(lessonStaleRead, { ...input, plan, workload })).toMatchObject({
    plan: { faults: [{}] },
    workload: [{}],
  });
});

test("histories of a register are linearizable, and those of one that forgets are not", () => {
  const invocations = fc.oneof(
    fc.constant({ f: "read", value: null }),
    fc.nat(5).map((value) => ({ f: "write", value })),
  );
  const verdictsOf = (apply: HistoriesOptions<number | null>["apply"]): string[] =>
    fc
      .sample(histories({ invocations, initial: null, apply }), { seed: 1, numRuns: 100 })
      .map((history) => linearizable("register").check({ history, stepsMax: 100_000 } as unknown as RunData).kind);
  const verdicts = verdictsOf((state, { f, value }) =>
    f === "read" ? { state, value: state } : { state: Number(value), value },
  );
  expect(verdicts).not.toContain("invalid");
  expect(verdicts.filter((kind) => kind === "valid").length).toBeGreaterThan(80);
  expect(verdictsOf((state, { value }) => ({ state, value }))).toContain("invalid");
});
