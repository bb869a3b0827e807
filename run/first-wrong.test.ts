import { expect, test } from "vitest";
import { invalidVerdict, validVerdict } from "./checks.ts";
import { execute } from "./execute.ts";
import { firstWrong } from "./first-wrong.ts";
import { pairOperations } from "../checkers/history.ts";
import { scenario } from "./scenario.ts";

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
