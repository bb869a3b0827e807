/** Advice about a failure needs a control run that supports it. */
import { Chalk } from "chalk";
import { afterEach, expect, test, vi } from "vitest";
import { failureLines } from "../../cli/report/failure.ts";
import { execute } from "../../run/execute.ts";
import { resolveSettings } from "../../run/settings.ts";
import { scenario } from "../../run/scenario.ts";
import { Controls } from "./controls.ts";

afterEach(() => vi.restoreAllMocks());

const roles = scenario({
  name: "roles",
  title: "needs all of its nodes",
  nodeNames: ["db", "web", "mail"],
  node: () => () => {},
  faults: { kinds: ["kill"] },
  watch: (control, { nodes }) => {
    const pending = () => nodes.find((node) => control.stateOf(node) !== "up") ?? null;
    return { eventually: [{ name: "all-up", withinUs: 100_000, pending }] };
  },
});
const keptDown = () => execute(roles, { seed: "1", settings: { healing: "core" }, plan: { format: 1, faults: [] } });

async function findingsOf(details, marks, summaryOf) {
  const run = vi.fn(async (as, inputs) => {
    const summaries = await Promise.all(inputs.map((input) => summaryOf(as, input)));
    return summaries.map((summary) => (summary ? { type: "done", summary } : { type: "killed" }));
  });
  const controls = new Controls([{ ref: { name: "roles", file: "roles.ts" }, scenario: roles }], () => {}, {
    batchRunner: () => ({ run, close: () => {} }),
  });
  controls.onEvent({ type: "failure", line: { ...details.result, marks }, details });
  await controls.settled();
  return controls.findings;
}

test("named nodes all heal by default", () => {
  for (const seed of "12345678") expect(resolveSettings(roles, seed, {}).healing).toBe("all");
});

test("a node that healing keeps down is a fault of the failure, and not of its control run", async () => {
  const outcome = await keptDown();
  expect(failureLines(outcome, [], new Chalk({ level: 0 })).at(-1)).toMatch(
    /faults: kept down by healing=core \(\w+\)/,
  );
  expect(await findingsOf(outcome, {}, async (_, input) => (await execute(roles, input)).result)).toEqual([]);
});

test.each([
  ["failed", "held", 1],
  ["held", "held", 0],
  ["failed", "killed", 0],
  ["failed", "unknown", 0],
])(
  "if other seeds are %s on the strict disk and %s on the lenient one, it is blamed %i times",
  async (strict, lenient, count) => {
    const outcome = await keptDown();
    const [held, unknown] = ["held", "unknown"].map((verdict) => ({ verdict, properties: [] }));
    const summaries = { failed: outcome.result, held, unknown };
    const summaryOf = ({ disk }, { seed }) => (seed === "1" ? held : summaries[disk ? lenient : strict]);
    expect(await findingsOf(outcome, { "disk.torn-sector": 1 }, summaryOf)).toHaveLength(count);
  },
);
