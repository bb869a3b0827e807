import { beforeAll, expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import type { RunInput, RunOutcome } from "../../run/result.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { type Comparison, nearestHolding } from "./comparison.ts";
import { runPage } from "./html/run-data.ts";

const run = (input: RunInput): Promise<RunOutcome> => execute(lessonStaleRead, input, { isTracing: true });
let failing: RunOutcome;
let comparison: Comparison;

beforeAll(async () => {
  failing = await run({ seed: "13" });
  comparison = (await nearestHolding(failing, run))!;
}, 60_000);

test("the nearest run that holds has fewer faults, and goes the same way until that makes a difference", () => {
  const { faults, holding, here, there } = comparison;
  const all = failing.result.input.plan!.faults;
  expect(holding.result.verdict).toBe("held");
  expect(holding.result.input.plan!.faults).toEqual(all.filter((fault) => !faults.includes(fault)));
  expect(here[0]!.timeUs).toBeGreaterThanOrEqual(Math.min(...faults.map(({ struck }) => struck!.timeUs)));
  expect(here[0]).not.toEqual(there[0]);
});

test("the page says where they part, and how the operations that prove the failure end in the other run", () => {
  const { page } = runPage(failing, { replay: "", comparison });
  const { event, without, answers } = page.comparison!;
  expect(event).toBe(comparison.here[0]!.event);
  expect(without).toMatch(/^the last \d+ faults$/);
  expect(answers.map(({ operation }) => operation)).toEqual(page.properties[0]!.proof);
  expect(answers.some(({ operation, there }) => there !== page.operations[operation]!.text)).toBe(true);
});

test("a run without faults has no such neighbour", async () => {
  const alone = { ...failing.result.input, plan: { format: 1, faults: [] } };
  expect(await nearestHolding(await run(alone), run)).toBeNull();
});

test("of several that hold, the one that goes the same way for longest is taken, also when it proves too little", async () => {
  const faults = [2, 4].map((atUs) => ({ kind: "loss", atUs, forUs: 1 }));
  /** What happens at a time depends on the faults before it. */
  const outcomeOf = (plan: unknown): RunOutcome => {
    const struck = (plan as { faults: readonly { atUs: number }[] }).faults;
    const verdict = struck.length === 2 ? "invalid" : "valid";
    return {
      result: {
        verdict: struck.length === 2 ? "failed" : "unknown",
        events: 6,
        properties: [{ name: "linearizable", verdict, reason: "", monitor: false }],
        input: { seed: "1", plan, settings: {}, choices: [], reseeds: [] },
      },
      trace: Array.from({ length: 6 }, (_, timeUs) => ({
        event: timeUs,
        timeUs,
        host: "n1",
        action: "host.log",
        data: { before: struck.filter(({ atUs }) => atUs <= timeUs).length },
        cause: 0,
      })),
    } as unknown as RunOutcome;
  };
  const found = await nearestHolding(outcomeOf({ format: 1, faults }), async ({ plan }) => outcomeOf(plan));
  expect(found!.faults).toEqual([faults[1]]);
  expect([found!.here[0]!.timeUs, found!.there[0]!.data]).toEqual([4, { before: 1 }]);
});
