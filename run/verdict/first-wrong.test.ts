import { expect, test } from "vitest";
import { invalidVerdict, validVerdict } from "../checks.ts";
import { execute } from "../execute.ts";
import { firstWrong } from "./first-wrong.ts";
import { pairOperations } from "../../checkers/history.ts";
import { scenario } from "../scenario.ts";

test("a check of final reads blames the final read, and not an earlier one that was allowed", async () => {
  const read = { process: 0, afterUs: 1000, f: "read", value: null };
  const check = ({ history }) => {
    const last = pairOperations(history).findLast(({ isPending }) => !isPending);
    return last === undefined ? validVerdict("final", 1) : invalidVerdict("final", 1, ["it lacks a value."], [last]);
  };
  const subject = scenario({
    name: "final",
    title: "every read lacks a value",
    node: () => () => {},
    client: () => ({ invoke: async () => ({ type: "ok", value: [] }) }),
    operations: () => [read],
    finalOperations: () => [read],
    faults: { kinds: ["pause"] },
    checks: [{ name: "final", needsFinal: true, check }],
  });
  const outcome = await execute(subject, { seed: "1", settings: { hasFaults: false } });
  expect(firstWrong(subject, outcome)?.entry).toBe(outcome.history.at(-1).index);
});

test.each([true, false])(
  "an earlier violation does not replace the reported one (with a proof: %s)",
  async (hasProof) => {
    const check = ({ history }) => {
      const reads = pairOperations(history).filter(({ isPending }) => !isPending);
      const wrong = reads.find(({ key }) => key === "late") ?? reads[0];
      if (wrong === undefined) return validVerdict("keys", 1);
      return invalidVerdict("keys", 1, [`${wrong.key} is wrong.`], hasProof ? [wrong] : []);
    };
    const subject = scenario({
      name: "keys",
      title: "every key is wrong",
      node: () => () => {},
      client: () => ({ invoke: async () => ({ type: "ok", value: 1 }) }),
      operations: () =>
        ["early", "late", "last"].map((key) => ({ process: 0, afterUs: 1000, f: "read", key, value: null })),
      faults: { kinds: ["pause"] },
      checks: [{ name: "keys", check }],
    });
    const outcome = await execute(subject, { seed: "1", settings: { hasFaults: false } });
    expect(firstWrong(subject, outcome)).toMatchObject({ entry: 3, evidence: { lines: ["late is wrong."] } });
  },
);
