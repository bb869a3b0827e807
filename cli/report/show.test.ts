import { expect, test } from "vitest";
import type { RunOutcome } from "../../run/result.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { diffLines, showLines } from "./show.ts";

const record = (event: number, host: string | null, action: string, data: object, cause: number): TraceRecord =>
  ({ event, timeUs: event * 1000, host, action, data, cause }) as TraceRecord;

/** A read that n1 answers after it was told of another write. */
const TRACE: readonly TraceRecord[] = [
  record(1, "n1", "net.deliver", { from: "n2", ordinal: 0, type: "append" }, 0),
  record(2, "c1", "client.invoke", { process: 0, f: "read", value: null }, 0),
  record(2, "c1", "net.send", { to: "n1", ordinal: 0, type: "read" }, 0),
  record(3, "n1", "net.deliver", { from: "c1", ordinal: 0, type: "read" }, 2),
  record(3, "n1", "net.send", { to: "c1", ordinal: 0, type: "value" }, 2),
  record(4, null, "nemesis.strike", { kind: "kill", hosts: ["n1"], links: [] }, 0),
  record(5, "c1", "net.deliver", { from: "n1", ordinal: 0, type: "value" }, 3),
  record(5, "c1", "client.ok", { process: 0, f: "read", value: 7 }, 3),
];
const proof = [{ process: 0, callUs: 2000, returnUs: 5000 }];
const outcome = {
  trace: TRACE,
  verdicts: [{ name: "linearizable", verdict: { kind: "invalid", evidence: { proof } } }],
} as unknown as RunOutcome;
const NONE = { hosts: [], types: [], only: [] };
const words = (lines: readonly string[] | null): string[] =>
  (lines ?? []).map((line) => line.replace(/^.*?#\d+ +/, ""));

test("shows what led to the answer that proves a failure, and nothing else", () => {
  expect(words(showLines(outcome, NONE))).toEqual([
    "causes of #5",
    "c1       invokes read",
    "c1       sends read to n1",
    "n1       receives read from c1",
    "n1       sends value to c1",
    "c1       receives value from n1",
    "c1       completes read 7",
  ]);
});

test("shows the records that are asked for; null when there is none", () => {
  expect(words(showLines(outcome, { ...NONE, hosts: ["n1"], types: ["append"] }))).toEqual([
    "n1       receives append from n2",
  ]);
  expect(words(showLines(outcome, { ...NONE, only: ["nemesis"] }))).toEqual(["nemesis  injects kill on n1"]);
  expect(showLines(outcome, { ...NONE, hosts: ["n9"] })).toBeNull();
  expect(showLines(outcome, { ...NONE, around: 99 })).toBeNull();
});

test("around an event stands what is nearest to it, also behind the last record that fits and where it left none", () => {
  const nearest = (around: number, hosts: readonly string[], trace = TRACE): string[] =>
    words(showLines({ ...outcome, trace }, { ...NONE, around, hosts }));
  const boots = Array.from({ length: 20 }, (_, i) => record(1, "n9", "host.boot", { incarnation: i + 2 }, 0));
  expect(nearest(4, ["n9"], [...boots, ...TRACE]).at(-1)).toBe("n9       restarts (boot 21)");
  expect(nearest(4, [], TRACE.toSpliced(5, 1))[0]).toBe("event 4 has no trace record");
  expect(showLines(outcome, { ...NONE, around: 4, hosts: ["n9"] })).toBeNull();
});

test("two runs part at the first record that differs, or where one of them ends", () => {
  expect(diffLines(TRACE, TRACE)).toBeNull();
  const other = TRACE.with(7, record(5, "c1", "client.ok", { process: 0, f: "read", value: 8 }, 3));
  expect(words(diffLines(TRACE, other)).slice(-2)).toEqual(["c1       completes read 7", "c1       completes read 8"]);
  expect(diffLines(TRACE, TRACE.slice(0, 7))!.at(-1)).toBe("2 (end of trace)");
});
