import { expect, test } from "vitest";
import type { Explanation } from "../../campaign/explain/explain.ts";
import { STALE_READ } from "../../campaign/explain/stale-read.fixture.ts";
import { execute } from "../../run/execute.ts";
import { firstWrong } from "../../run/first-wrong.ts";
import type { RunOutcome } from "../../run/result.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { explanationLines } from "./explanation.ts";

const share = (failed: number) => ({ failed, of: 12 });
const part = (index: number, without: number) => ({
  index,
  kind: "partition",
  with: share(12),
  without: share(without),
  withDummy: share(without),
  isNeeded: without === 0,
});

async function staleRead(): Promise<{ readonly outcome: RunOutcome; readonly explanation: Explanation }> {
  const outcome = await execute(lessonStaleRead, STALE_READ, { isTracing: true, isTracingContents: true });
  const sent = outcome.trace.findLast(({ action, data }) => action === "net.send" && data!["to"] === "n3")!;
  return {
    outcome,
    explanation: {
      whole: share(3),
      curve: [],
      faults: [part(0, 0), part(1, 12)],
      redundant: null,
      decision: { event: sent.event, timeUs: sent.timeUs, before: share(3), after: share(12) },
      wrong: firstWrong(lessonStaleRead, outcome),
    },
  };
}

test("a stale read: what is violated, the fault, what led to the wrong answer, and what decided", async () => {
  const { outcome, explanation } = await staleRead();
  expect(explanationLines(explanation, outcome)).toEqual([
    "linearizable fails: the register would have to hold two values at once",
    '  process 0   write "v70" ok                       1032.8 - 1087.6 ms',
    '  process 0   read -> "v70"                        2089.0 - 2093.8 ms',
    "  process 1   read -> null                         2089.0 - 2093.8 ms",
    "needs 1 of 2 faults, partition: 12 of 12 randomized reruns fail with it, 0",
    "  without",
    "   1037.570 ms  n1 loses its copy message to n3 (partition)",
    "   2089.000 ms  c2 invokes read",
    "   2089.000 ms  c2 sends read to n3  <- turning point",
    "   2091.387 ms  n3 sends value to c2",
    "   2093.774 ms  c2 completes read -> null  <- violation",
    "turning point at 2089.000 ms (event 18): 12 of 12 reruns fail, up from 3",
  ]);
});

test("is at most 15 lines of 80 columns, whatever is in the run", async () => {
  const { outcome, explanation } = await staleRead();
  const long = "x".repeat(500);
  const trace = outcome.trace.map((record) =>
    record.action === "client.ok" ? { ...record, data: { ...record.data, value: long } } : record,
  );
  const proof = Array.from({ length: 30 }, (_, id) => ({ id, process: id, f: long, key: long }) as never);
  const evidence = { property: "p", lines: [`${long} ${"word ".repeat(200)}`], proof };
  const wrong = { ...explanation.wrong!, evidence };
  const lines = explanationLines({ ...explanation, wrong }, { ...outcome, trace });
  expect(lines.length).toBeLessThanOrEqual(15);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect(lines.filter((line) => line.includes("<- violation"))).toHaveLength(1);
});

test.each([
  ["needs no fault", { faults: [], redundant: null }],
  [
    "needs none of 2 faults: 12 of 12 randomized reruns fail with them, 11 without",
    { faults: [part(0, 11), part(1, 11)] },
  ],
  [
    "needs any one of partition (2x): 12 of 12 randomized reruns fail with all of",
    {
      faults: [part(0, 11), part(1, 11)],
      redundant: { faults: [0, 1], without: share(0), alone: [share(12), share(11)] },
    },
  ],
])("says %s", async (line, answers) => {
  const { outcome, explanation } = await staleRead();
  expect(explanationLines({ ...explanation, ...answers }, outcome)).toContain(line);
});
