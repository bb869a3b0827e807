import { expect, test } from "vitest";
import type { HistoryEvent } from "../../checkers/history.ts";
import { invalidVerdict, unknownVerdict, validVerdict, violatedVerdict } from "../../run/checks.ts";
import { linearizable } from "../../run/named-checks.ts";
import { contextOf } from "../../run/resolve.ts";
import { resolveSettings } from "../../run/settings.ts";
import { summarizeStack, withErrors } from "../../run/verdict/errors.ts";
import {
  describeKinds,
  describeSignature,
  formerKindsOf,
  isSameSignature,
  type JudgedRun,
  signaturesOf,
} from "./signature.ts";

/** A run in which the named properties came to these verdicts. */
function judged(
  found: readonly { readonly name: string; readonly lines: readonly string[] | null; readonly monitor?: boolean }[],
  history: readonly HistoryEvent[] = [],
): JudgedRun {
  const verdicts = found.map(({ name, lines }) => ({
    name,
    verdict: lines === null ? validVerdict(name, 1) : invalidVerdict(name, 1, lines),
  }));
  const properties = found.map(({ name, lines, monitor = false }) => ({
    name,
    verdict: lines === null ? ("valid" as const) : ("invalid" as const),
    reason: "",
    monitor,
  }));
  return { result: { properties }, verdicts, history };
}

const ofCheck = (line: string, history?: readonly HistoryEvent[]): string =>
  describeSignature(signaturesOf(judged([{ name: "sane", lines: [line] }], history))[0]!);

test("a kind omits the colon that introduces the evidence's further lines, and keeps its former name", () => {
  const run = judged([{ name: "kept", lines: ["2 entries are lost:", "e1", "e2"] }]);
  expect(formerKindsOf(run).formerKinds).toEqual({ "kept: … entries are lost": "kept: … entries are lost:" });
  expect(describeKinds(run)).toEqual(["kept: … entries are lost"]);
  expect(describeKinds(judged([{ name: "kept", lines: ["see [a][b]"] }]))).toEqual(["kept: see …"]);
});

const event = (
  index: number,
  process: number,
  type: HistoryEvent["type"],
  f: string,
  value: string | null,
): HistoryEvent => ({ index, timeUs: index * 1000, process, type, f, value });

test.each([
  ['n1 lost "v7" at event 12, 33.5 ms', 'n3 lost "v19 \\" x" at event 7, 1 ms'],
  ["the lease was held by c1 and c2", "the lease was held by c1, c2 and c3"],
  ["read null at position 3", "read 17 at position 4"],
  ['wrote {"a":1,"b":[2]} twice', "wrote [] twice"],
  ['key "a" was lost, log [1,2,...', 'key "b" was lost, log [1]'],
  ["showed [[1],[2],[3]] and [[1]].", "showed [1] and []."],
  ['showed ["a","b... and ["b","a",....', 'showed ["a"] and ["b"].'],
  ['"a" before "b" before "c" before "a"', '"a" before "b" before "a"'],
  ["the run is stuck (n1 up, n2 down, n3 up).", "the run is stuck (n1 up)."],
])("names, values, times and counts make no other anomaly: %s", (one, other) => {
  expect(ofCheck(one)).toBe(ofCheck(other));
});

test("keys of the history make no other anomaly, words that are no keys do", () => {
  const history = [
    { ...event(0, 0, "invoke", "put", "x"), key: "alpha" },
    { ...event(1, 0, "ok", "put", "x"), key: "beta" },
  ];
  expect(ofCheck("alpha was lost", history)).toBe(ofCheck("beta was lost", history));
  expect(ofCheck("alpha was lost", history)).not.toBe(ofCheck("alpha was doubled", history));
});

test("a monitor is an invariant whatever it says; another invariant is another signature", () => {
  const [one] = signaturesOf(judged([{ name: "raft.log", lines: ["n1 cut its log"], monitor: true }]));
  const [same] = signaturesOf(judged([{ name: "raft.log", lines: ["n2 and n3 differ"], monitor: true }]));
  const [other] = signaturesOf(judged([{ name: "raft.vote", lines: ["n1 cut its log"], monitor: true }]));
  expect(isSameSignature(one!, same!)).toBe(true);
  expect(isSameSignature(one!, other!)).toBe(false);
});

test("a monitor that can be violated in several ways has a signature for each, whatever the hosts and details", () => {
  const signatureOf = (sentence: string): string => {
    const verdicts = [{ name: "whole", verdict: violatedVerdict("whole", 1, sentence, [`12 ms: ${sentence}`]) }];
    const properties = [{ name: "whole", verdict: "invalid" as const, reason: "", monitor: true }];
    return describeSignature(signaturesOf({ result: { properties }, verdicts, history: [] })[0]!);
  };
  const apart = signatureOf("n1 reaches 6 of 13 nodes, not n2, n3 and 5 more");
  expect(apart).toBe("whole: … reaches … of … nodes, not …");
  expect(signatureOf("n4 reaches 1 of 2 nodes, not n3")).toBe(apart);
  expect(signatureOf("n1 took an old record back: alive at 3")).toBe(
    signatureOf("n2 took an old record back: dead at 4"),
  );
  expect(signatureOf("n1 has neighbour n2, but the link is one-way")).not.toBe(apart);
});

test("a monitor of several invariants has one signature for each", () => {
  const signatureOf = (property: string): string => {
    const verdicts = [{ name: "raft", verdict: invalidVerdict(property, 1, ["n1 did it"]) }];
    const properties = [{ name: "raft", verdict: "invalid" as const, reason: "", monitor: true }];
    return describeSignature(signaturesOf({ result: { properties }, verdicts, history: [] })[0]!);
  };
  expect(signatureOf("raft.one-leader")).toBe("raft: raft.one-leader");
  expect(signatureOf("raft.one-vote")).toBe("raft: raft.one-vote");
});

test("an uncaught error goes by its text and its function, not by the folder and the line", () => {
  const thrown = (host: string, at: string): string =>
    describeSignature(
      signaturesOf(
        judged([
          {
            name: "no-uncaught-error",
            lines: [`${host} did not catch`, "TypeError: x is null", `    at ${at}`],
            monitor: true,
          },
        ]),
      )[0]!,
    );
  const here = thrown("n1", "Node.step (file:///one/systems/raft/node.ts:12:9)");
  expect(here).toBe("no-uncaught-error: TypeError: x is … at Node.step (node.ts)");
  expect(thrown("n2", "Node.step (/elsewhere/raft/node.ts:14:2)")).toBe(here);
  expect(thrown("n1", "Node.vote (file:///one/systems/raft/node.ts:12:9)")).not.toBe(here);
});

test("a run has a signature for each property that failed, the first one first, and none when it did not fail", () => {
  const run = judged([
    { name: "a", lines: null },
    { name: "b", lines: ["wrong"] },
    { name: "c", lines: ["late"] },
  ]);
  expect(signaturesOf(run).map(({ property }) => property)).toEqual(["b", "c"]);
  const unknown = { name: "d", verdict: unknownVerdict("d", 1, "budget") };
  const properties = [{ name: "d", verdict: "unknown" as const, reason: "budget", monitor: false }];
  expect(signaturesOf({ result: { properties }, verdicts: [unknown], history: [] })).toEqual([]);
});

test("a stale read and a read of what nobody wrote are two anomalies of one check", () => {
  const check = linearizable("register");
  const context = contextOf(resolveSettings({ name: "x" }, "1", {}));
  const signatureOf = (history: readonly HistoryEvent[]): string => {
    const verdict = check.check({ ...context, history, stepsMax: 10_000 });
    const properties = [{ name: check.name, verdict: verdict.kind, reason: "", monitor: false }];
    return describeSignature(
      signaturesOf({ result: { properties }, verdicts: [{ name: check.name, verdict }], history })[0]!,
    );
  };
  const write = (from: number, value: string): HistoryEvent[] => [
    event(from, 0, "invoke", "write", value),
    event(from + 1, 0, "ok", "write", value),
  ];
  const read = (from: number, value: string): HistoryEvent[] => [
    event(from, 1, "invoke", "read", null),
    event(from + 1, 1, "ok", "read", value),
  ];
  const stale = signatureOf([...write(0, "a"), ...write(2, "b"), ...read(4, "a")]);
  const later = signatureOf([...write(0, "p"), ...read(2, "p"), ...write(4, "q"), ...write(6, "r"), ...read(8, "p")]);
  expect(later).toBe(stale);
  expect(signatureOf([...write(0, "a"), ...read(2, "z")])).not.toBe(stale);
});

test("a sentence of a proof that begins with 'at' is no frame of a stack", () => {
  const [signature] = signaturesOf(judged([{ name: "sane", lines: ["it is wrong", "at revision 7, too"] }]));
  expect(signature).toEqual({ property: "sane", anomaly: "it is wrong" });
});

test("the monitor that has stopped a run comes before what clients had seen by then", () => {
  const run = judged([
    { name: "check", lines: ["x"] },
    { name: "monitor", lines: ["y"], monitor: true },
  ]);
  expect(signaturesOf(run).map(({ property }) => property)).toEqual(["monitor", "check"]);
});

const TORN = ["", '{"a', '{"a":', '{"a":1', "{}x", "\0\0", "x\ny", "[-", '"\\x', "undefined"];
const recover = (text: string) => JSON.parse(text);
const torn = await Promise.all(
  TORN.map((text) =>
    Promise.resolve(text)
      .then(recover)
      .catch((error) => error),
  ),
);

test.each([
  ["SyntaxError at recover (signature.test.ts)", torn.map(({ stack }) => stack)],
  ["cannot load: invalid JSON", torn.map(({ message }) => `cannot load: ${message}`)],
  ["ENOENT: can't open …", ["'/a/b c'", "/data/log", "wal-7.tmp"].map((path) => `ENOENT: can't open ${path}`)],
  ["session … is gone", ["9f-e1", "fedcab", "undefined", "`x`", "-1.5"].map((id) => `session ${id} is gone`)],
  ["bad record", ["", '{"k":"ab', "[1,2]", "x\0y z"].map((data) => `bad record: ${data}`)],
])("errors whose words vary have the one kind %s", (kind, stacks) => {
  const verdict = withErrors(invalidVerdict("p", 0, []), stacks.map(summarizeStack));
  const run = { ...judged([{ name: "p", lines: [] }]), verdicts: [{ name: "p", verdict }] };
  expect(describeKinds(run)).toEqual([`p: ${kind}`]);
});
