import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { CorpusSearch } from "../corpus/search.ts";
import { RunOrder } from "./run-order.ts";
import { numberedSeeds, planRuns } from "./run-plan.ts";
import { TimeLimit } from "./time-limit.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const entry = { ref: { name: "s", file: null }, scenario: { name: "s" } };
const repro = { scenario: "s", input: { seed: "old" }, verdict: "failed", property: "p" };
const HELD = { type: "done", summary: { verdict: "held", events: 10 }, details: null, wallMs: 0 };

/** One entry, and seeds of 10 ms. `runs` has a letter for each run: Replay, Near or Seed. */
function campaign({ seeds, neighboursMax, nearMs = 10, limitMs }) {
  const run = { entry, input: repro.input, origin: "corpus", corpusId: "x", kept: repro };
  const inputOf = (_entry, seed) => ({ seed });
  const plan = planRuns({ first: [run], seeds: numberedSeeds("", 0, seeds), scenarios: [entry], inputOf });
  const ended = { runs: "", stop: null, entry: undefined };
  let id = 0;
  const taskOf = (index, run) => ({ index, run, job: { id: id++ } });
  const search = new CorpusSearch([{ index: 0, run }], {
    ...{ neighboursMax, workers: 1, taskOf, stopReason: () => ended.stop },
    onEntry: ({ run }) => Object.assign(ended, { entry: run.entryResult }),
  });
  const stop = () => Object.assign(ended, { stop: "time" });
  const order = new RunOrder({
    ...{ plan, search, timeLimit: new TimeLimit(limitMs, () => search.cut(), stop) },
    ...{ isStopped: () => ended.stop !== null, isBacklogged: () => false, withoutFault: () => [] },
    hasResult: (index) => index === 0,
    taskAt: (index) => taskOf(index, plan.at(index)),
  });
  for (const round of order.rounds())
    for (const task of round) {
      const letter = !search.take(task, HELD) ? "S" : task.run.origin === "variation" ? "N" : "R";
      ended.runs += letter;
      vi.advanceTimersByTime(letter === "N" ? nearMs : 10);
      if (ended.stop !== null) break;
    }
  return { ...ended, count: (letter) => ended.runs.split(letter).length - 1 };
}

test("the replay comes first, and the search near it takes turns with the seeds", () => {
  expect(campaign({ seeds: 6, neighboursMax: 13 }).runs).toBe("RSSSSSSNNNNNNNNNNNNN");
  expect(campaign({ seeds: 26, neighboursMax: 5 }).runs).toBe(`R${"S".repeat(12)}NNNN${"S".repeat(12)}NSS`);
});

test.each([1, 10, 50])("near runs of %d ms get a quarter of a time limit, and their entry gets a result", (nearMs) => {
  const { count, entry } = campaign({ seeds: 1e9, neighboursMax: 1e9, nearMs, limitMs: 10_000 });
  expect((count("N") * nearMs) / 10_000).toBeCloseTo(0.25, 1);
  expect((count("S") * 10) / 10_000).toBeCloseTo(0.75, 1);
  expect(entry).toEqual({ nearRuns: count("N"), isCut: true });
});

test("the search takes no more than its quarter after the seeds have ended", () => {
  const { count, stop } = campaign({ seeds: 100, neighboursMax: 1e9, limitMs: 10_000 });
  expect([count("S"), count("R") + count("N"), stop]).toEqual([100, 250, null]);
});
