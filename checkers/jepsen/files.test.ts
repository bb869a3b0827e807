import { describe, expect, it } from "vitest";
import { hasPublicData } from "../../tests/public-data.ts";
import { DEFAULT_BUDGET } from "../budget.ts";
import { readHistory } from "../formats/read-history.ts";
import type { CheckerOptions } from "../named-checker.ts";
import { publicText } from "../public-histories.fixture.ts";
import { jepsenCheckers } from "./registry.ts";

type Case = readonly [file: string, model: string, options: CheckerOptions, kind: string];

/** Models, options and verdicts as elle-cli's tests have them. */
const CASES: readonly Case[] = [
  ["custom/comments.edn", "comments", {}, "invalid"],
  ["jepsen/long-fork.edn", "long-fork", { "group-size": 3 }, "invalid"],
  ["jepsen/bank-neg.edn", "bank", {}, "valid"],
  ["jepsen/bank-negative-balances.json", "bank", {}, "invalid"],
  ["jepsen/bank-negative-balances.json", "bank", { "negative-balances": true }, "valid"],
  ["jepsen/set.edn", "final-set", {}, "valid"],
  ["jepsen/set.edn", "set-full", {}, "valid"],
  ["jepsen/bank.edn", "bank", {}, "valid"],
  ["jepsen/bank.json", "bank", {}, "valid"],
  ["jepsen/bank-tidb.edn", "bank", {}, "invalid"],
  ["jepsen/counter.edn", "counter-bounds", {}, "valid"],
  ["jepsen/counter.json", "counter-bounds", {}, "valid"],
  // The adds carry [key, element] pairs and the read bare elements, so every element counts as lost.
  ["jepsen/set_full.edn", "set-full", {}, "invalid"],
  ["jepsen/set_full.json", "set-full", {}, "invalid"],
];

describe.runIf(hasPublicData("histories/elle-cli"))("elle-cli's histories", () => {
  it.each(CASES)("%s as %s %j is %s", (file, model, options, kind) => {
    const { events } = readHistory([publicText(`elle-cli/${file}`)]);
    expect(jepsenCheckers.get(model)!.check(events, options, DEFAULT_BUDGET).kind).toBe(kind);
  });
});
