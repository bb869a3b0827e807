import { expect, test } from "vitest";
import { record } from "../../explain/reruns/recording.ts";
import { execute } from "../../run/execute.ts";
import { SCENARIOS } from "./index.ts";
import { differences } from "./states.ts";
import { callText } from "./words.ts";

const TYPES = await Promise.all(
  SCENARIOS.filter(({ name }) => !["crdt-document", "crdt-editors"].includes(name)).map(async ({ load }) => {
    const scenario = await load();
    return [...new Set(scenario.settings["type"].of)].map((type) => [type, scenario] as const);
  }),
);

test.each(TYPES.flat())("a correct %s has sentences under faults, and no wrong step", async (type, scenario) => {
  const input = { seed: `${type}/0`, settings: { type, nodes: 3, clients: 2, chaosUs: 300_000 } };
  const kinds = new Set(Object.keys(await scenario.sentences!()));
  const { outcome, reports } = await record((each) => execute(each, input), scenario, kinds);
  expect(outcome.result.verdict).not.toBe("failed");
  const sentences = reports.flatMap((report) => report.sentences);
  expect(sentences.filter(({ text }) => / from n\d/.test(text) && text.startsWith("merges"))).not.toEqual([]);
  const isOdd = /undefined|NaN|\[object|sentence failed|no replica made/;
  expect(sentences.filter(({ text, isWrong }) => isWrong || isOdd.test(text)).map(({ text }) => text)).toEqual([]);
});

test.each([
  ["insert", null, { elements: [6, 7], place: 5 }, { left: null, right: 0 }, "insert 6 7 between the start and 0"],
  ["delete", null, { count: 2, place: 0 }, { gone: [6] }, "delete 6"],
  ["delete", null, { count: 2, place: 505 }, null, "delete 2 elements at 50.5% of the list"],
  ["delete", "k0", null, null, "delete the key k0"],
  ["drop", "k0", ["j1", "m2"], null, "delete the key j1 of k0"],
  ["add", "m1", null, null, "add m1"],
  ["add", "k0", "m1", null, "add m1 to k0"],
  ["remove", "k0", ["j1", "m2"], null, "remove m2 from k0.j1"],
  ["remove", "t1", null, [4, "n1#1", "trash", "v1"], "remove t1 at time 4"],
  ["move", "t1", ["t2", "v3"], [4, "n1#1", "t2", "v3"], "move t1 under t2 with the label v3 at time 4"],
  ["put", null, "v1", [17, "n1#1"], "set the register to v1 at time 17"],
  ["put", null, ["v1", 1000], { hash: "c", children: ["a", "b"] }, "write v1 as node c, replacing a and b"],
  ["enable", null, null, null, "enable the flag"],
  ["decrement", "k0", 3, null, "decrement k0 by 3"],
  ["transfer", null, 3, { to: "n2#1" }, "transfer the right to decrement 3 to n2#1"],
])("a call to %s %s %j has words", (f, key, value, told, words) => {
  expect(callText({ f, key, value }, told)).toBe(words);
});

test("states differ by their fields, by the items that only one has, or by their order", () => {
  const state = (runs, seen) => new Map(Object.entries({ runs, m1: new Map([["seen", seen]]) }));
  const of = (other) => differences(state(["a", "b"], 1), other, ["here", "there"]);
  expect(of(state(["a", "b"], 1))).toBe("");
  expect(of(state(["a", "c"], 2))).toBe("runs has [b] only here, and [c] only there; m1.seen is 1 here, but 2 there");
  expect(of(state(["b", "a"], 1))).toBe("runs[0] is a here, but b there");
});
