import * as fs from "node:fs";
import { expect, test } from "vitest";
import type { Explanation } from "../../explain/reruns/explain.ts";
import { STALE_READ } from "../../explain/reruns/stale-read.fixture.ts";
import { localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { execute } from "../../run/execute.ts";
import type { RunInput, RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { explainIn, failingIn } from "../../explain/explain-run.ts";
import { debugLine, explanationLines } from "./explanation.ts";
import { explanationPart } from "./html/explanation-data.ts";
import { runPage } from "./html/run-data.ts";
import { warningsOf } from "./run.ts";
import { counterScenario, judgedLate } from "../../explain/story/counter.fixture.ts";
import { noticeOf } from "../../explain/story/state/steps.ts";

type Explained = { outcome: RunOutcome; explanation: Explanation; lines: readonly string[]; progress: string[] };

async function explained(scenario: Scenario, input: RunInput): Promise<Explained> {
  const outcome = await execute(scenario, input, { isTracing: true });
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const progress: string[] = [];
  const options = { signal: new AbortController().signal, onProgress: (text: string) => progress.push(text) };
  const explanation = (await explainIn(localBatchRunner(execute, scenario), run, options))!;
  return { outcome, explanation, lines: explanationLines(explanation, outcome), progress };
}

function counterInput(...faults: readonly object[]): RunInput {
  const settings = { nodes: 2, clients: 1, chaosUs: 200_000, latencyUs: 1000, isSteady: true, healing: "all" };
  return { seed: "1", settings, plan: { format: 1, faults }, workload: [] };
}

const KILL = { kind: "kill", hosts: ["n2"], atUs: 460_000, forUs: 10_000 };

test("a crash that loses state: the fault, the state before and after it, and the step that fails", async () => {
  const { lines, progress } = await explained(counterScenario(true), counterInput(KILL));
  expect(lines.join("\n")).toMatchInlineSnapshot(`
    "follows fails: n2 at 501.007 ms (event 18): follows is violated.
    This run needs the kill on n2 at 460.000 ms for 10.000 ms. It fails in 20 of 20 reruns with this
      fault, and in 0 without it.
    Steps that led to it:
          0.000 ms  #3   n2: counter (count 0)
        250.004 ms  #4   n1: counter (count 1)
        250.004 ms  #4   n1 sends {"type":"copy","count":1} to n2
        251.004 ms  #5   n2 gets copy from n1: counter (count 0→1)
        300.004 ms  #6   n1: counter (count 1→2)
        300.004 ms  #6   n1 sends {"type":"copy","count":2} to n2
        301.004 ms  #7   n2 gets copy from n1: counter (count 1→2)
        350.005 ms  #8   n1: counter (count 2→3)
        350.005 ms  #8   n1 sends {"type":"copy","count":3} to n2
        351.005 ms  #9   n2 gets copy from n1: counter (count 2→3)
        400.005 ms  #10  n1: counter (count 3→4)
        400.005 ms  #10  n1 sends {"type":"copy","count":4} to n2
        401.005 ms  #11  n2 gets copy from n1: counter (count 3→4)
        450.006 ms  #12  n1: counter (count 4→5)
        450.006 ms  #12  n1 sends {"type":"copy","count":5} to n2
        451.006 ms  #13  n2 gets copy from n1: counter (count 4→5)
        460.000 ms  #14  kill of n2 until 470.000 ms  <- fault
        470.000 ms  #15  n2 restarts (boot 2)
        470.000 ms  #16  n2 after its restart: counter (count 5→0)
        500.007 ms  #17  n1: counter (count 5→6)
        500.007 ms  #17  n1 sends {"type":"copy","count":6} to n2
        501.007 ms  #18  n2 gets copy from n1: copy-out-of-order
        501.007 ms  #18  n2 violates follows: {"sent":6,"count":0}  <- violation"
  `);
  expect(progress).toContainEqual(expect.stringMatching(/^explaining: 20 reruns, \d+% of the budget$/));
});

test("a stall: what is repeated, and where each node stands", async () => {
  const partition = { kind: "partition", shape: "isolate", hosts: ["n2"], atUs: 390_000, forUs: 20_000 };
  const { lines, explanation } = await explained(counterScenario(false), counterInput(partition));
  expect(lines.join("\n")).toMatchInlineSnapshot(`
    "catches-up fails: After 1000 ms without faults, the property still does not hold: n2 has count 3
    This run needs the partition (isolate) on n2 at 390.000 ms for 20.000 ms, which dropped 1 packet
      (copy) on n1→n2. It fails in 20 of 20 reruns with this fault, and in 0 without it.
    Steps that led to it:
          0.000 ms  #3   n2: counter (count 0)
        250.004 ms  #4   n1: counter (count 1)
        250.004 ms  #4   n1 sends {"type":"copy","count":1} to n2
        251.004 ms  #5   n2 gets copy from n1: counter (count 0→1)
        300.004 ms  #6   n1: counter (count 1→2)
        300.004 ms  #6   n1 sends {"type":"copy","count":2} to n2
        301.004 ms  #7   n2 gets copy from n1: counter (count 1→2)
        350.005 ms  #8   n1: counter (count 2→3)
        350.005 ms  #8   n1 sends {"type":"copy","count":3} to n2
        351.005 ms  #9   n2 gets copy from n1: counter (count 2→3)  <- last progress of n2
        390.000 ms  #10  partition of n2 until 410.000 ms  <- fault
        400.005 ms  #11  n1: counter (count 3→4)
        400.005 ms  #11  n1 sends {"type":"copy","count":4} to n2 (never arrives: partition)
        450.006 ms  #13  n1: counter (count 4→5)
        450.006 ms  #13  n1 sends {"type":"copy","count":5} to n2
        451.006 ms  #14  n2 gets copy from n1: copy-out-of-order
        500.007 ms  #15  n1: counter (count 5→6)
        500.007 ms  #15  n1 sends {"type":"copy","count":6} to n2
        550.007 ms  #17  n1: counter (count 6→7)
        550.007 ms  #17  n1 sends {"type":"copy","count":7} to n2
        600.008 ms  #19  n1: counter (count 7→8)
    Steps that repeat until the end:
       1700.021 ms  #63  n1 sends {"type":"copy","count":8} to n2 (24 times since 600.008 ms; n2 sends
                           nothing on receiving them)
       1701.021 ms  #64  n2 gets copy from n1: copy-out-of-order (27 times since 451.006 ms)
    At the end of the run:
      n2: count 3
      n1: count 8"
  `);
  const page = explanationPart(explanation);
  expect(page.lines.filter(({ isHeading }) => isHeading !== true).map(({ text }) => text)).toEqual(
    explanation.story!.map(({ text }) => text),
  );
  expect(debugLine(explanation, "replay")).toBe("Debug: replay --inspect");
  const evidence = { property: "p", lines: ["n2 fell behind at 451 ms"], proof: [] };
  expect(debugLine(explanation, "replay", evidence)).toBe("Debug: replay --break-at 14");
});

test("a fault that replay calls ineffective is never called needed", async () => {
  const idle = { kind: "partition", shape: "isolate", hosts: ["n2"], atUs: 310_000, forUs: 1000 };
  const { lines, outcome } = await explained(counterScenario(true), counterInput(idle, KILL));
  expect(warningsOf(outcome.result)).toContain("partition was injected 1 time and had no observable effect");
  expect(lines.filter((line) => line.includes("partition"))).toEqual([
    "1 other fault (partition on n2) had no observable effect before the failure.",
  ]);
});

test("a fault after the violation is no suspect, and is the first thing that shrinking removes", async () => {
  const scenario = judgedLate(300_000);
  const { lines, outcome } = await explained(scenario, counterInput({ ...KILL, atUs: 400_000 }));
  expect(lines[1]).toBe("This run needs no fault: it happened at 300.000 ms, before the first fault.");
  expect(runPage(outcome, { replay: "" }).page.properties).toContainEqual(
    expect.objectContaining({ name: "late", timeUs: 300_000 }),
  );
  const both = await execute(scenario, counterInput({ ...KILL, atUs: 280_000 }, { ...KILL, atUs: 400_000 }));
  const attempt = everyPass(scenario)(failingIn(both)!, () => null);
  expect(attempt!.input.plan.faults).toMatchObject([{ atUs: 280_000 }]);
});

test("a system that reports nothing is explained by its messages", async () => {
  const { lines, explanation } = await explained(lessonStaleRead, STALE_READ);
  expect(lines.join("\n").replaceAll(/\.ts:\d+/g, ".ts:NN")).toMatchInlineSnapshot(`
    "linearizable fails: stale read: client c2 read null, although client c1's write of "v70" had
      completed 1,001 ms earlier
      client c1   write "v70" ok                       1032.8 - 1087.6 ms
      client c1   read -> "v70"                        2089.0 - 2093.8 ms
      client c2   read -> null                         2089.0 - 2093.8 ms
    This run needs the partition (halves) on n3 at 1035.254 ms for 5.000 ms, which dropped 1 packet
      (copy) on n1→n3. It fails in 12 of 20 reruns with this fault, and in 0 without it.
    1 other fault (partition on n2) had no observable effect before the failure.
    Steps that led to it:
       1032.796 ms  #8   c1 invokes write "v70"  at systems/lessons/stale-read.ts:NN
       1032.796 ms  #8   c1 sends {"type":"write","value":"v70","id":1} to n1
       1035.183 ms  #9   n1 gets write from c1, and changes: value null→"v70", version 0→1
       1035.183 ms  #9   n1 sends {"type":"copy","value":"v70","version":1,"id":1} to n2
                           at systems/lessons/stale-read.ts:NN
       1035.183 ms  #9   n1 sends {"type":"copy","value":"v70","version":1,"id":2} to n3 (never arrives:
                           partition)
       1035.254 ms  #10  partition of n3 until 1040.254 ms  <- fault
       1037.570 ms  #11  n2 gets copy from n1, and changes: value null→"v70", version 0→1
       1037.570 ms  #11  n2 sends {"type":"copied","id":-1} to n1  at systems/lessons/stale-read.ts:NN
       1085.180 ms  #15  n1 sends {"type":"written","id":-1} to c1  at systems/lessons/stale-read.ts:NN
       1087.567 ms  #16  c1 completes write "v70"
       2089.000 ms  #17  c1 invokes read  at systems/lessons/stale-read.ts:NN
       2089.000 ms  #17  c1 sends {"type":"read","id":2} to n2
       2089.000 ms  #18  c2 invokes read
       2089.000 ms  #18  c2 sends {"type":"read","id":1} to n3
       2091.387 ms  #19  n2 sends {"type":"value","value":"v70","id":-2} to c1
                           at systems/lessons/stale-read.ts:NN
       2091.387 ms  #20  n3 sends {"type":"value","value":null,"id":-1} to c2
       2093.774 ms  #21  c1 completes read "v70"
       2093.774 ms  #22  c2 completes read -> null  <- violation"
  `);
  const [file, line] = explanation.story!.findLast(({ step }) => step?.source)!.step!.source!.split(":");
  expect(fs.readFileSync(file!, "utf8").split("\n")[Number(line) - 1]).toContain('type: "value"');
  expect(debugLine(explanation, "replay r.json")).toBe("Debug: replay r.json --break-at violation");
});

test("a heading that ends with a colon is followed by its details", async () => {
  const outcome = await execute(lessonStaleRead, STALE_READ);
  const verdict = { kind: "invalid", evidence: { property: "kept", lines: ["1 entry is lost:", "e76"], proof: [] } };
  const lines = explanationLines({ wrong: null }, { ...outcome, verdicts: [{ name: "kept", verdict }] });
  expect(lines).toEqual(["kept fails: 1 entry is lost:", "  e76"]);
});

test("the writes of one event are joined into lines", async () => {
  const node = async () => {
    for (const text of ["goroutine ", "1", "\n", "\n", "exit\n"]) process.stderr.write(text);
  };
  const { trace } = await execute({ ...counterScenario(true), node: () => node }, counterInput(), { isTracing: true });
  const said = trace.flatMap(({ host }, at) => (host === "n1" ? (noticeOf(trace, at, () => true)?.head ?? []) : []));
  expect(said).toEqual(["prints: goroutine 1", "prints: exit"]);
});

test("no line is wider than 100 columns, whatever is in the run", async () => {
  const outcome = await execute(lessonStaleRead, STALE_READ);
  const long = "x".repeat(500);
  const proof = [{ id: 0, process: 0, f: long, key: long, input: 1, output: 1 }];
  const verdict = { kind: "invalid", evidence: { property: "p", lines: [`${long} ${"word ".repeat(200)}`], proof } };
  const story = [{ part: "step", text: `${long} ${long}`, step: { event: 1, timeUs: 1, mark: "violation" } }];
  const lines = explanationLines({ story }, { ...outcome, verdicts: [{ name: "p", verdict }] });
  expect(lines.length).toBeLessThanOrEqual(15);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(100);
  expect(lines.at(-1)).toContain("<- violation");
});

test("of many faults in a run that is not shrunk, the steps mark the one that lost the write", async () => {
  const { lines } = await explained(lessonStaleRead, { seed: "demo/14" });
  expect(lines.join("\n")).toMatch(
    /^linearizable fails: lost write: .*partition of n3 [^\n]*<- fault.*"copy","value":"v35"[^#]*n3\s+\(never\s+arrives/s,
  );
});

test("if no rerun fails, none is spent on faults, and the same run answers for each", async () => {
  const scenario = counterScenario(true);
  const spare = { kind: "duplicate", perMillion: 1_000_000, atUs: 260_000, forUs: 60_000 };
  const outcome = await execute(scenario, counterInput(spare, KILL), { isTracing: true });
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const correct = localBatchRunner(execute, counterScenario(false));
  const explanation = (await explainIn(correct, run, { signal: new AbortController().signal }))!;
  expect(explanation.faults).toMatchObject([true, false].map((failsWithout) => ({ failsWithout, without: { of: 0 } })));
  expect(explanationLines(explanation, outcome).join(" ")).toMatch(
    /does not fail in this way without this fault, which may only shift.*the kill.*also fails without the 1 other/,
  );
});
