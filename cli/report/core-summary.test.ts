import { Chalk } from "chalk";
import { expect, test } from "vitest";
import { coreReporter } from "./core-summary.ts";
import { line, reportOf } from "./report.fixture.ts";

function printed(lines, verdict: string, hasOwnSeeds = false): string {
  let text = "";
  const terminal = {
    out: (more: string) => {
      text += more;
    },
    style: new Chalk({ level: 0 }),
    isQuiet: true,
    command: (words: string) => `seedbed ${words}`,
    replayCommand: (_repro, scenario: string, seed: string) => `seedbed replay ${scenario} --seed ${seed}`,
  };
  const reporter = coreReporter(terminal, undefined, hasOwnSeeds);
  for (const each of lines) reporter.onEvent({ type: "run", line: each, properties: [{ name: "linearizable" }] });
  const corpus = { entries: 0, known: 0, nearRuns: 0, refused: [], skipped: { entries: 2, by: "--seeds 1..8" } };
  reporter.onSummary({ ...reportOf(lines), verdict, base: null, aimedSkipped: ["kv"], corpus }, terminal);
  return text;
}

test("a system's row adds up its scenarios, and names only what was checked", () => {
  const work = { operations: { ok: 10, fail: 1, info: 1 }, faults: { kill: { injected: 3, effective: 2 } } };
  const lines = ["crdt-sets", "crdt-counters", "stack"].map((name) => ({ ...line(name, "7", "held"), ...work }));
  const text = printed(lines, "held");
  expect(text).toMatch(/^CRDTs +2 +20 +0 +4 +0 +0 +0 +1$/m);
  expect(text).toMatch(/^stack +1 +10 +0 +2 +0 +0 +0 +1 +linearizable$/m);
  expect(text).toContain("seedbed replay stack --seed 7\n");
});

test("a failure gets the summary by scenario", () => {
  expect(printed([line("kv", "3", "failed")], "failed")).toContain("tested kv: 1 run, 1 failed");
});

test("only seeds that the user chose get remarks about the corpus and aimed runs", () => {
  const lines = [line("kv", "1", "held")];
  expect(printed(lines, "held")).not.toMatch(/aimed|corpus/);
  expect(printed(lines, "held", true)).toMatch(
    /2 entries skipped because of --seeds.*\na range of seeds has no aimed runs/,
  );
});
