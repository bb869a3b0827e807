import { expect, test } from "vitest";
import { corpusReport, outdatedKnown } from "../../campaign/corpus/report.ts";
import { kindGroups } from "../../campaign/failures/numbered-failures.ts";
import { Aggregate } from "../../campaign/summary/aggregate.ts";
import { departureText } from "../../checkers/design-rule.ts";
import { corpusConcerns } from "./corpus.ts";
import { gapLines } from "./summary.ts";

const TEXTS = {
  a: departureText("x.ts:1", "n1 waited"),
  b: departureText("x.ts:1", "n2 waited"),
  c: departureText("x.ts:2", "n1 sent"),
};
const scenarios = new Aggregate(Object.keys(TEXTS))
  .scenarios()
  .map((each) => ({ ...each, warnings: [TEXTS[each.name]] }));

test("a design rule has one warning for all scenarios", () => {
  const lines = gapLines({ scenarios, unreached: [], totals: { notRun: 0 } }, { isVerbose: false });
  expect(lines.join("\n").match(/x\.ts:\d/g)).toEqual(["x.ts:1", "x.ts:2"]);
});

test("the failures of a design rule have one example for all scenarios", () => {
  const failureKinds = Object.entries(TEXTS).map(([scenario, text]) => ({
    scenario,
    seed: "1",
    reason: `rules: ${text}`,
  }));
  const groups = kindGroups({ scenarios, failureKinds });
  expect(groups.map((group) => group.map(({ scenario }) => scenario))).toEqual([["a", "b"], ["c"]]);
});

test("a known entry of a deleted rule gets a note, and does not make the campaign unknown", () => {
  const line = { scenario: "a", seed: "1", corpusId: "abc", verdict: "held", properties: [], entry: { known: "gone" } };
  const reportOf = (kind) =>
    corpusReport([line], undefined, [{ corpusId: "abc", kept: { scenario: "a", kinds: [kind] } }]);
  const corpus = reportOf("membership-protocol: membership-entropy");
  expect(outdatedKnown(corpus)).toEqual([]);
  expect(corpusConcerns({ corpus }, String)).toEqual([expect.stringContaining("design rule that has been deleted")]);
  expect(outdatedKnown(reportOf("membership-protocol: membership-map"))).toHaveLength(1);
});
