/**
 * Whole explanations, as the terminal shows them. `npx vitest run tests/explanations -u` rewrites the .txt files;
 * read their difference before you commit it. To add a case, put the field `input` of its shrunk.json into inputs/.
 */
import * as fs from "node:fs";
import { expect, test } from "vitest";
import { localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { explainIn } from "../../explain/explain-run.ts";
import { debugLine, explanationLines } from "../../cli/report/explanation.ts";
import { failedIn } from "../../explain/story/focus/violation.ts";
import type { RunOutcome } from "../../run/result.ts";
import { CASES } from "./cases.fixture.ts";
import { brokenRules } from "./rules.fixture.ts";

test.each(Object.keys(CASES))("the explanation of %s shows its cause, and is unchanged", async (name) => {
  const { subject, cause } = CASES[name]!;
  const { scenario, execute } = await subject();
  const input = JSON.parse(fs.readFileSync(new URL(`inputs/${name}.json`, import.meta.url), "utf8"));
  const outcome = await execute(scenario, input, { isTracing: true });
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const { signal } = new AbortController();
  const traced: RunOutcome[] = [];
  const onTraced = (each: RunOutcome) => traced.push(each);
  const explanation = (await explainIn(localBatchRunner(execute, scenario), run, { signal, onTraced }))!;
  expect(traced[0]!.result.digest).toBe(outcome.result.digest);
  expect.soft(brokenRules(explanation.story!, traced[0]!)).toEqual([]);
  expect.soft(explanation.story!.filter(({ step }) => step !== null).length).toBeLessThanOrEqual(35);
  // Without line numbers, which any edit of a system would change.
  const story = explanation.story!.map(({ step, ...line }) => ({
    ...line,
    step: step?.source === undefined ? step : { ...step, source: step.source.replace(/(?<=\.ts):\d+$/, "") },
  }));
  const lines = [
    ...explanationLines({ ...explanation, story }, outcome),
    debugLine(explanation, "seedbed replay shrunk.json", failedIn(outcome).evidence),
  ];
  await expect.soft(`${lines.join("\n")}\n`).toMatchFileSnapshot(`${name}.txt`);

  let rest = story.map(({ text, step }) => (step?.mark ? `${text} <- ${step.mark}` : text));
  expect(cause).not.toEqual([]);
  for (const wanted of cause) {
    const at = rest.findIndex((text) => (typeof wanted === "string" ? text.includes(wanted) : wanted.test(text)));
    expect(at, `the step ${wanted}, after those before it in cases.fixture.ts`).toBeGreaterThanOrEqual(0);
    rest = rest.slice(at + 1);
  }
});
