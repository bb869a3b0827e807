import { expect, test } from "vitest";
import { formatJunit } from "../../cli/report/junit.ts";
import { gapRemarks } from "../../cli/report/untested.ts";
import { run } from "../../run/execute.ts";
import { satisfies } from "../../run/named-checks.ts";
import { scenario } from "../../run/scenario.ts";
import { numberedSeeds, planRuns } from "../runs/run-plan.ts";
import { Aggregate } from "./aggregate.ts";
import { conclude } from "./campaign-report.ts";

const steps = (...names) => names.map((f) => ({ process: 0, afterUs: 300_000, f, value: f === "add" ? 0 : null }));
const answering = (outcome) => () => ({ invoke: async ({ f }) => (f === "cas" ? outcome : { type: "ok", value: 0 }) });
const BASE = {
  ...{ name: "s", title: "s", node: () => () => {}, faults: { kinds: [] }, client: answering({ type: "fail" }) },
  operations: () => steps("add", "read"),
  checks: [satisfies("counter-bounds")],
};

/** A campaign with a run for each change of the scenario. Its report must not depend on their order. */
async function campaign(changes) {
  const all = changes.map((change) => scenario({ ...BASE, ...change }));
  const lines = [];
  for (const [i, each] of all.entries())
    lines.push({ ...(await run(each, { seed: `${i}` })), unstruck: {}, wallMs: 1, repro: null });
  const scenarios = [{ ref: { name: "s", file: "s.mjs" }, scenario: all[0] }];
  const plan = planRuns({ first: [], seeds: numberedSeeds("", 0, all.length), scenarios, inputOf: () => ({}) });
  const [report, reversed] = [lines, lines.toReversed()].map((ordered) => {
    const aggregate = new Aggregate(["s"]);
    for (const line of ordered) aggregate.add(line);
    return conclude({ plan, aggregate, stopReason: null, wallMs: 1 }).report;
  });
  expect(JSON.stringify(reversed)).toBe(JSON.stringify(report));
  expect(formatJunit(report).includes("<error")).toBe(report.verdict === "unknown");
  return [report.verdict, ...(report.vacuous ?? []), ...gapRemarks(report.scenarios)].join("\n");
}

const times = (count, change) => Array(count).fill(change);
const readOnly = { operations: () => steps("read") };
const withCas = { operations: () => steps("add", "read", "cas") };
const caught = { ...withCas, client: answering({ type: "info", error: "TypeError: x" }) };
const thin = { floors: { operationsMin: 3 } };
const undecided = {
  checks: [{ name: "c", check: () => ({ kind: "unknown", checker: "c", operations: 0, reason: "budget" }) }],
};

test.each([
  ["reads alone", times(8, readOnly), /^unknown\n.*no successful write/],
  ["reads alone in a few runs", times(2, readOnly), /^held\n.*no successful write/],
  ["an accepted gap", times(8, { ...readOnly, acceptedGaps: ["writes"] }), /^held$/],
  ["a caught error in every call", times(8, caught), /^unknown\nno "cas".*TypeError: x.*\n.*threw 8 times .*seed "0"/],
  ["a refusal in every call", times(8, withCas), /^held\n.*no "cas" of s succeeded/],
  ["one thin run in ten", [...times(9, {}), thin], /^held\n.*in 1 run, enough-operations.*seed "9"/],
  ["more thin runs", [...times(9, {}), thin, thin], /^unknown\n.*finalOperations/],
  ["one undecided run in ten", [...times(9, {}), undecided], /^unknown$/],
])("the account of %s", async (_, changes, expected) => {
  expect(await campaign(changes)).toMatch(expected);
});

test("a misspelt gap is refused", () => {
  expect(() => scenario({ ...BASE, acceptedGaps: ["crash"] })).toThrow(/acceptedGaps\[0\].*crashes/);
});
