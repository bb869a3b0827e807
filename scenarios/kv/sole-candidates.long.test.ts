import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { kv } from "./kv.ts";

const SETTINGS = { hasSoleCandidates: true, hasFaults: false, chaosUs: 1_000_000, nodes: 5, isReplica: false };
const INPUT = { seed: "sole/1", settings: { ...SETTINGS, hasMembershipChanges: false } };

test("each voter wins an election", async () => {
  const { result } = await execute(kv, INPUT);
  expect(result.verdict).toBe("held");
  expect(result.marks["kv.sole-candidate-won"]).toBe(5);
});

test("a voter whose requests for votes never arrive is reported, although the others keep the group alive", async () => {
  const watch = (control, context, options) => {
    const delay = { type: "pre-vote", shape: "constant", minUs: 100_000_000, meanUs: 100_000_000 };
    control.network.addRule({ from: ["n2"], to: context.nodes, props: { delay }, fault: null });
    return kv.watch(control, context, options);
  };
  const { result } = await execute({ ...kv, watch }, INPUT);
  const invalid = result.properties.filter(({ verdict }) => verdict === "invalid");
  expect(invalid.map(({ name }) => name)).toEqual(["each-voter-can-lead"]);
  expect(JSON.stringify(invalid)).toContain("n2 alone campaigns");
});
