import { expect, test } from "vitest";
import type { Operation } from "../../checkers/history.ts";
import type { PropertyResult, RunResult } from "../../run/result.ts";
import { invalidVerdict } from "../../run/checks.ts";
import { signaturesOf } from "../../campaign/failures/signature.ts";
import { type FailureText, formatFailure } from "./failure.ts";
import { makeStyle } from "./style.ts";

const plain = makeStyle(false, false, {});

const broken = (name: string, reason: string, monitor = false): PropertyResult => ({
  name,
  verdict: "invalid",
  reason,
  monitor,
});

function textOf(properties: readonly PropertyResult[], change: Partial<FailureText> = {}): readonly string[] {
  const result = {
    scenario: "kv",
    seed: "b/7",
    verdict: "failed",
    digest: "d2753817abacd69d",
    virtualUs: 5_120_000,
    properties,
    input: { choices: [] },
    operations: { ok: 10, fail: 2, info: 1 },
  } as unknown as RunResult;
  return formatFailure({ result, verdicts: [], faultWindows: [], replay: "replay x.json", ...change }, plain);
}

const operation = (process: number): Operation =>
  ({
    id: process,
    return: process,
    process,
    f: "read",
    key: "k",
    input: null,
    output: 3,
    isPending: false,
    callUs: 1000,
    returnUs: 2500,
  }) as never;

test("differences are printed whole after a long first line, and stay out of the signature", () => {
  const failureWith = (actual) => {
    const differences = [{ about: "the log", actual: ["x".repeat(900), actual], expected: ["x".repeat(900), {}] }];
    const verdict = invalidVerdict("sane", 1, ["wrong ".repeat(200)], [], { differences });
    const properties = [broken("sane", verdict.evidence.lines.join("\n"))];
    return { result: { properties }, verdicts: [{ name: "sane", verdict }], history: [] };
  };
  const { result, verdicts } = failureWith({ term: 2 });
  expect(textOf(result.properties, { verdicts })).toContain("      the log: [1].term is 2, expected absent");
  expect(signaturesOf(failureWith({ term: 2 }))).toEqual(signaturesOf(failureWith({ vote: "none" })));
});

test("names the first broken property, the others next to it, and ends with the command that replays it", () => {
  const lines = textOf([broken("linearizable", "it is not"), broken("one-leader", "two", true)]);
  expect(lines).toEqual([
    'FAIL  kv  seed "b/7"',
    "  linearizable; also one-leader",
    "    it is not",
    "  faults: none",
    "  ops: 10 ok, 2 fail (no effect), 1 info (outcome unknown) in 5.12 virtual s; trace digest d2753817abacd69d",
    "  replay: replay x.json",
  ]);
});

test("however long the reason, there are fifteen lines, and the last one is whole", () => {
  const reason = Array.from({ length: 40 }, (_, i) => `${i} ${"x".repeat(300)}`).join("\n");
  const replay = `replay ${"long/".repeat(60)}repro.json`;
  const lines = textOf([broken("sane", reason)], { replay });
  expect(lines).toHaveLength(15);
  expect(lines[11]).toBe("    … 32 more lines in verdict.json");
  expect(Math.max(...lines.slice(0, -1).map((line) => line.length))).toBe(160);
  expect(lines.at(-1)).toBe(`  replay: ${replay}`);
});

test("the sentences precede the operations that prove it, and what does not fit is counted", () => {
  const verdict = invalidVerdict("sane", 9, ["one", "two", "three"]);
  if (verdict.kind !== "invalid") throw new Error("unreachable");
  const proof = Array.from({ length: 8 }, (_, i) => operation(i));
  const verdicts = [{ name: "sane", verdict: { ...verdict, evidence: { ...verdict.evidence, proof } } }];
  const lines = textOf([broken("sane", "one\ntwo\nthree")], { verdicts });
  expect(lines.slice(2, 6)).toEqual([
    "    one",
    "    two",
    "    three",
    `    process 2   ${"read k -> 3".padEnd(36)} 1.0 - 2.5 ms`,
  ]);
  const long = textOf([broken("sane", "1\n2\n3\n4\n5")], { verdicts, clients: new Map([[3, "c1"]]) });
  expect(long.slice(5, 7)).toEqual([
    "    … 2 more lines in verdict.json",
    expect.stringMatching(/^ {4}client c1 {3}read/),
  ]);
  expect(long).toHaveLength(15);
  expect(lines.slice(-5, -3)).toEqual([
    expect.stringMatching(/^ {4}process 7 .* {2}<- violation$/),
    "    … and 2 more operations in verdict.json",
  ]);
});

test("of many faults the last four before the failure are listed", () => {
  const faultWindows = [1, 2, 3, 4, 5, 6].map((i) => ({
    kind: "kill" as const,
    startUs: i * 1e6,
    endUs: i * 1e6 + 5e5,
  }));
  const [faults] = textOf([broken("sane", "no")], { faultWindows } as Partial<FailureText>).slice(-3);
  expect(faults).toBe(
    "  faults: 2 earlier, kill 3000-3500 ms, kill 4000-4500 ms, kill 5000-5500 ms, kill 6000-6500 ms",
  );
});

test("of one kind, a long fault is named before short ones, and a killed child has its name and its instant", () => {
  const pause = (startMs: number, forMs: number) => ({
    kind: "pause",
    startUs: startMs * 1000,
    endUs: (startMs + forMs) * 1000,
  });
  const child = { kind: "kill-child", hosts: ["c2"], children: ["c2.1002"], startUs: 9e6, endUs: 12e6 };
  const faultWindows = [pause(100, 1107), ...[2, 3, 4, 5, 6].map((second) => pause(second * 1000, 1)), child];
  expect(textOf([broken("sane", "no")], { faultWindows })).toContain(
    "  faults: pause 100-1207 ms, pause 5000-5001 ms, pause 6000-6001 ms, kill-child (c2.1002) at 9000 ms, 3 more",
  );
});

test("faults are listed in order, and those that began after the proving operations are only counted", () => {
  const verdict = invalidVerdict("sane", 9, ["one"]);
  if (verdict.kind !== "invalid") throw new Error("unreachable");
  const verdicts = [
    { name: "sane", verdict: { ...verdict, evidence: { ...verdict.evidence, proof: [operation(0)] } } },
  ];
  const faultWindows = [9, 2, 8, 1, 7, 6].map((ms) => ({ kind: "kill", startUs: ms * 1000, endUs: 10_000 }));
  expect(textOf([broken("sane", "one")], { verdicts, faultWindows })).toContain(
    "  faults: kill 1-10 ms, kill 2-10 ms, 4 later",
  );
});
