/** A client that reports `ok` and nothing else has reported no result: the argument is not taken for one. */
import { expect, it } from "vitest";
import { checkHistory } from "../../checkers/check.ts";
import { writeHistoryJsonl } from "../../checkers/formats/history-jsonl.ts";
import { readHistory } from "../../checkers/formats/read-history.ts";
import type { PlainJson } from "../../checkers/history.ts";
import { SOUND } from "../../tests/broken/sound.ts";
import { satisfies } from "../named-checks.ts";
import { execute } from "../execute.ts";
import type { RunOutcome } from "../result.ts";
import type { Outcome } from "../scenario.ts";

type Step = readonly [f: string, value: PlainJson, outcome?: Omit<Extract<Outcome, { type: "ok" }>, "type">];

/** One process runs the steps; each completes with `ok` and the fields of its outcome. */
function runSteps(model: string, steps: readonly Step[]): Promise<RunOutcome> {
  const { finalOperations: _final, ...base } = SOUND;
  const planned = steps.map(([f, value]) => ({ process: 0, afterUs: 1_000, f, value }));
  let next = 0;
  return execute(
    {
      ...base,
      client: () => ({ invoke: async () => ({ type: "ok", ...steps[next++]?.[2] }) }),
      operations: () => planned,
      livenessOperations: () => [],
      checks: [satisfies(model)],
    },
    { seed: "1" },
  );
}

const verdictOf = ({ verdicts }: RunOutcome, model: string): string | undefined =>
  verdicts.find(({ name }) => name === model)?.verdict.kind;
const twice = (step: Step): Step[] => [step, step];

it.each<readonly [string, readonly Step[], string]>([
  ["counter", [...twice(["inc", 1]), ["read", null, { value: 2 }]], "valid"],
  ["counter", [...twice(["inc", 1]), ["read", null, { value: 1 }]], "invalid"],
  ["counter", twice(["inc", 1, { value: 1 }]), "invalid"],
  ["counter", [...twice(["faa", 3]), ["faa", 3, { value: 6 }]], "valid"],
  ["log", [...twice(["append", 7]), ["read", null, { value: [7, 7] }]], "valid"],
  ["set", twice(["add", true]), "valid"],
  ["lease", twice(["acquire", 5_000_000]), "unknown"],
  ["monotonic-ids", twice(["generate", 1]), "unknown"],
  ["unique-ids", twice(["generate", null]), "unknown"],
  ["unique-ids", [1, 2].map((result) => ["generate", null, { result }]), "valid"],
  ["unique-ids", twice(["generate", null, { result: 1 }]), "invalid"],
  ["queue", [["deq", "worker-1"]], "valid"],
  [
    "bank",
    [
      [6, 4],
      [6, 3],
    ].map((result) => ["read", null, { result }]),
    "invalid",
  ],
])("%s with %j is %s, also when its history is exported and checked again", async (model, steps, expected) => {
  const outcome = await runSteps(model, steps);
  expect(verdictOf(outcome, model)).toBe(expected);
  if (expected === "unknown") return;
  expect(checkHistory(readHistory([writeHistoryJsonl(outcome.history)]), { model }).kind).toBe(expected);
});

it("keeps the digest of a run, and the argument in the completion", async () => {
  const [silent, echoing] = [
    await runSteps("counter", [["inc", 1]]),
    await runSteps("counter", [["inc", 1, { value: 1 }]]),
  ];
  expect(silent.history[1]).toEqual({ ...echoing.history[1], result: null });
  expect(silent.result.digest).toBe(echoing.result.digest);
});
