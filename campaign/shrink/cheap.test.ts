/** What makes shrinking cheap: attempts without a proof, a model's keys, and small runs of the same kind. */
import { expect, test } from "vitest";
import { execute, run } from "../../run/execute.ts";
import { kindsOf } from "../failures/signature.ts";
import { CALM, totals } from "../hard-histories.fixture.ts";
import { inTurn, untilNothingChanges } from "./attempts.ts";
import { ownKey } from "./evidence.ts";
import { calledIn, failingOf } from "./failing.ts";
import { detailsOf, localBatchRunner } from "./local-batch-runner.fixture.ts";
import { shrink } from "./shrink.ts";
import { firstFailing, smallInputs } from "./small-runs.ts";
import { untilFailure } from "./time.ts";

async function failureOf(scenario, runSize) {
  const details = await detailsOf(execute, scenario, { seed: "1", settings: { ...CALM, runSize } });
  expect(details.result.verdict).toBe("failed");
  return { failing: failingOf(details), kept: kindsOf(details), batchRunner: localBatchRunner(execute, scenario) };
}

test("attempts need no proof, and the result is one that is proved", async () => {
  const scenario = totals({
    wrongFromUs: 2_000_000,
    lostEach: 3,
    keys: ["a", "b"],
    limits: { checkerStepsMax: 400_000 },
  });
  const { failing, kept, batchRunner } = await failureOf(scenario, 27);
  const limits = { pass: inTurn([untilFailure, ownKey]) };
  const asked = [];
  const watched = (isAnswered) => ({
    workers: 1,
    run: async (as, inputs) => {
      const results = as.stepsShare !== undefined || isAnswered ? await batchRunner.run(as, inputs) : [undefined];
      asked.push(`${as.stepsShare === undefined ? "whole" : "brief"} ${results[0]?.summary.verdict}`);
      return results;
    },
  });
  const { smallest } = await shrink(watched(true), {}, failing, kept, limits);
  expect(asked).toEqual(["brief unknown", "brief unknown", "whole failed"]);
  expect(new Set(calledIn(smallest).map(({ planned }) => planned.value.value[0]))).toEqual(new Set(["a"]));
  expect((await run(scenario, smallest.input)).verdict).toBe("failed");
  const unproved = await shrink(watched(false), {}, failing, kept, limits);
  expect(unproved).toMatchObject({ smallest: { input: failing.input }, record: { isComplete: false } });
});

test("a round whose attempts succeed with an equal input is not repeated", () => {
  const failing = { input: { seed: "1", settings: { clients: 3 } } };
  const pass = (from, then) => ({ part: "clients", input: from.input, next: (found) => then(found ?? from) });
  const first = untilNothingChanges(pass)(failing, () => null);
  expect(first.next(structuredClone(failing))).toBeNull();
  expect(first.next({ input: { seed: "1", settings: { clients: 2 } } })).not.toBeNull();
});

test("a large failure is looked for among small runs, unless it is small", async () => {
  const scenario = totals({ wrongFromUs: 2_000_000, lostEach: Infinity });
  const { failing, kept, batchRunner } = await failureOf(scenario, 100);
  const search = { kept, hasTime: () => true };
  const small = await firstFailing(batchRunner, {}, smallInputs(scenario, failing), search);
  expect(small.input).toMatchObject({ seed: "1~small-0", settings: { runSize: 7, hasFaults: false } });
  expect(smallInputs(scenario, small)).toEqual([]);
  const other = [{ property: "liveness", anomaly: "" }];
  expect(
    await firstFailing(batchRunner, {}, smallInputs(scenario, failing).slice(0, 2), { ...search, kept: other }),
  ).toBeNull();
});
