import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { isHistoryFile } from "../../history-file.ts";
import { pageOfHistory } from "./history.fixture.ts";
import type { RunPage } from "./page-data.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-history-"));
afterAll(() => fs.rmSync(folder, { recursive: true }));

function write(name: string, lines: readonly string[]): string {
  fs.writeFileSync(path.join(folder, name), `${lines.join("\n")}\n`);
  return path.join(folder, name);
}

type Row = readonly [process: number | ":nemesis", type: string, f: string, value: string];

const call = (process: number, f: string, value: string, result = value): Row[] => [
  [process, "invoke", f, value],
  [process, "ok", f, result],
];
const nemesis = (f: string): Row[] => [
  [":nemesis", "info", f, "nil"],
  [":nemesis", "info", f, ":n1"],
];
const edn = (rows: readonly Row[]): string[] =>
  rows.map(
    ([process, type, f, value], i) =>
      `{:process ${process}, :type :${type}, :f :${f}, :value ${value}, :time ${(i + 7) * 2e6}}`,
  );
const stepsOf = ({ explanation }: RunPage): string[] =>
  explanation!.lines.map(({ text, step }) => `${text} ${step!.mark}`.trim());

const STALE = [
  ...call(0, "write", "1"),
  ...nemesis("kill"),
  ...call(1, "write", "2"),
  ...nemesis("start"),
  ...call(2, "read", "nil", "1"),
  ...nemesis("bump-clock"),
];

test.each([
  ["jepsen-edn", edn(STALE), true],
  ["jepsen-log", STALE.map(([process, type, f, value]) => `${process}\t:${type}\t:${f}\t${value}`), false],
])("a history in %s shows its faults, its longest valid order and the model's states", (format, lines, hasTimes) => {
  const { page } = pageOfHistory(write(format, lines), { model: "cas-register" });
  expect(page.history).toMatchObject({ hasTimes, heading: "Longest valid order: 2 operations" });
  expect(stepsOf(page)).toEqual([
    "process 0 write 1 ok; state: 1",
    "process 1 write 2 ok; state: 2",
    "process 2 read -> 1; cannot follow the state: 2 violation",
  ]);
  const during = page.faults.map(({ kind, details, startUs, endUs }) => {
    const calls = page.operations.filter(({ callUs }) => startUs < callUs && callUs < endUs!);
    return [kind, details, calls.map(({ text }) => text)];
  });
  expect(during).toEqual([
    ["kill", ":n1", ["write 2 ok"]],
    ["bump-clock", ":n1", []],
  ]);
});

test("the longest valid order is that of the key that fails", () => {
  const rows = [...call(0, "write", "[1 5]"), ...call(0, "write", "[2 6]"), ...call(1, "read", "[2 nil]", "[2 5]")];
  const { page } = pageOfHistory(write("keys.edn", edn(rows)), { model: "register" });
  expect(page.history!.heading).toBe("Longest valid order of key 2: 1 operation");
  expect(page.operations.map(({ pointUs }) => pointUs !== null)).toEqual([false, true, false]);
});

test("a cycle of transactions names each dependency, also if the file has only completions", () => {
  const rows: Row[] = [
    [0, "ok", "txn", "[[:r :x []] [:append :y 1]]"],
    [1, "ok", "txn", "[[:r :y []] [:append :x 1]]"],
    [2, "ok", "txn", "[[:r :x [1]] [:r :y [1]]]"],
  ];
  const { page } = pageOfHistory(write("skew.edn", edn(rows)), {
    model: "list-append",
    options: { "consistency-models": "serializable" },
  });
  expect(page.history).toMatchObject({ isCycle: true, heading: expect.stringMatching(/^G2-item: a cycle of 2 /) });
  expect(stepsOf(page).sort()).toEqual([
    expect.stringMatching(/^process 0 .*; step \d overwrites what it read \(rw, key :x\)$/),
    expect.stringMatching(/^process 1 .*; step \d overwrites what it read \(rw, key :y\) violation$/),
  ]);
});

test("many short processes share lanes, and never overlap in one", () => {
  const starts = (first: number): Row[] => [first, first + 1].map((process) => [process, "invoke", "write", "1"]);
  const rows = Array.from({ length: 50 }, (_, i) => starts(2 * i)).flatMap((pair) => [
    ...pair,
    ...pair.map(([process]): Row => [process, "ok", "write", "1"]),
  ]);
  const { page } = pageOfHistory(write("many.edn", edn(rows)), { model: "register" });
  expect([page.verdict, page.hosts.length]).toEqual(["held", 10]);
  for (const host of page.hosts.keys()) {
    const times = page.operations.flatMap((each) => (each.host === host ? [each.callUs, each.untilUs] : []));
    expect(times).toEqual(times.toSorted((x, y) => x - y));
  }
});

test.each([
  ["a.edn", edn(STALE)[0]!, true],
  ["a.json", '[{"process":0,"type":"invoke","f":"read"}]', true],
  ["a.jsonl", '{"model":"register"}', true],
  ["repro.json", '{"scenario":"kv","input":{"workload":[{"process":0,"f":"get"}]}}', false],
  ["cut.json", '{"version":', false],
  ["scenario.ts", "({})", false],
])("%s is told from a repro and a scenario", (name, text, isHistory) => {
  expect(isHistoryFile(write(name, [text]))).toBe(isHistory);
});
