import { expect, test } from "vitest";
import { corpusReport, outdatedKnown } from "../../campaign/corpus/report.ts";
import { deletedRulesOf } from "../../campaign/failures/deleted-rules.ts";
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
    corpusReport([line], undefined, [
      { corpusId: "abc", kept: { tool: "0.7.0", scenario: "a", kinds: [kind], input: OF_0_10 } },
    ]);
  const corpus = reportOf("membership-protocol: membership-entropy");
  expect(outdatedKnown(corpus)).toEqual([]);
  expect(corpusConcerns({ corpus }, String)).toEqual([expect.stringContaining("design rule that has been deleted")]);
  expect(outdatedKnown(reportOf("membership-protocol: membership-map"))).toHaveLength(1);
});

const SHARED = "raft.turns: raft.replication";
const OF_0_7 = { settings: {} };
const OF_0_8 = { settings: { hasFixes08: true } };
const OF_0_9 = { settings: { hasFixes08: true, hasFixes09: true } };
const WITH_RULES = { ...OF_0_9, designRules: "current" };
const OF_0_10 = { ...WITH_RULES, settings: { ...OF_0_9.settings, hasFixes010: true } };

test.each([
  ["the same events hold now", WITH_RULES, [], "same", [true]],
  ["the same events fail again", WITH_RULES, [SHARED], "same", []],
  ["other events hold", WITH_RULES, [], "other", [false]],
  ["other events fail alike", OF_0_8, [SHARED], "other", []],
  ["the run of 0.7.0 may have ended at a rule", OF_0_7, [SHARED], "other", [false]],
  ["the run of 0.7.0 fails as recorded", OF_0_7, [SHARED], "same", []],
  ["rules only warned", OF_0_9, [], "other", []],
  ["rules were off", { ...OF_0_8, designRules: "off" }, [], "other", []],
  ["the rules were already gone", OF_0_10, [], "other", []],
])("a kind that rules shared with obligations gets the right note if %s", (_what, input, kinds, digest, expected) => {
  for (const kind of [SHARED, "raft.turns"]) {
    const rules = deletedRulesOf({ tool: "0.7.0", kinds: [kind], input, digest: "same" }, { kinds, digest });
    expect(rules.map(({ isCertain }) => isCertain)).toEqual(expected);
  }
});

test("the deleted rules of Raft's files get a note whatever the path, and their obligations get none", () => {
  const rulesOf = (flaw) =>
    deletedRulesOf({ kinds: [`raft.files: … reports snapshot …, but ${flaw}`], input: OF_0_8 }, { kinds: [] });
  expect(rulesOf("it keeps /ranges/…/raft/…, which that covers.")).toMatchObject([{ isCertain: true }]);
  expect(rulesOf("its file is not durable.")).toEqual([]);
});

test("a known entry of a shared kind is outdated if it violated a correctness property, and otherwise gets a note", () => {
  const line = { scenario: "a", corpusId: "abc", verdict: "held", properties: [], entry: { known: "gone" } };
  const reportOf = (input) =>
    corpusReport([line], undefined, [
      { corpusId: "abc", kept: { tool: "0.7.0", scenario: "a", kinds: [SHARED], input, digest: "1" } },
    ]);
  expect(outdatedKnown(reportOf(OF_0_9))).toHaveLength(1);
  const corpus = reportOf(WITH_RULES);
  expect(outdatedKnown(corpus)).toEqual([]);
  expect(corpusConcerns({ corpus }, String)).toEqual([expect.stringMatching(/deleted, unless the failure violated a/)]);
});

test("one message names all known entries that no longer reproduce", () => {
  const gone = ["a", "b"].map((id) => ({ id, scenario: "kv" }));
  expect(outdatedKnown({ gone, failed: [] })).toEqual([
    expect.stringMatching(/^known entries a of kv, b of kv no longer reproduce\. .* corpus fixed a b$/),
  ]);
});
