import fc from "fast-check";
import { expect, test } from "vitest";
import { line, reportOf } from "../../cli/report/report.fixture.ts";
import { runsNeeded, withBaseline } from "../summary/baseline.ts";
import { FailureKinds, isKnown } from "./kinds.ts";
import { shrinkMs } from "../runs/time-limit.ts";

const failed = (seed, kinds, more = {}) => line("s", `${seed}`, "failed", { kinds, repro: `${seed}.json`, ...more });
const held = (count, more = {}) => Array.from({ length: count }, (_, i) => line("s", `held/${i}`, "held", more));

function grouped(lines) {
  const kinds = new FailureKinds();
  for (const each of lines) kinds.add(each);
  return kinds;
}

test("a run with two anomalies counts under both, and the example of a kind is a run without the other", () => {
  const kinds = grouped([failed(1, ["a", "b"]), failed(2, ["a"]), failed(3, ["a"]), failed(4, ["b"])]);
  expect(kinds.list().map(({ kind, runs, first }) => [kind, runs, first.seed])).toEqual([
    ["a", 3, "2"],
    ["b", 2, "4"],
  ]);
  expect([kinds.wants(failed(5, ["a"])), kinds.wants(failed(5, ["a", "c"]))]).toEqual([false, true]);
});

test("the groups do not depend on the order of the runs", () => {
  const runs = fc.array(fc.subarray(["a", "b", "c"], { minLength: 1 })).map((all) => all.map((k, i) => failed(i, k)));
  const property = fc.property(runs, (lines) => {
    expect(grouped(lines.toReversed()).list()).toEqual(grouped(lines).list());
  });
  fc.assert(property, { seed: 76 });
});

test("a run is known only if all its kinds are, and only the other kinds are shrunk", () => {
  const known = { known: { a: "why" } };
  const lines = [failed(1, ["a"], known), failed(2, ["a", "constructor"], known)];
  expect(lines.map(isKnown)).toEqual([true, false]);
  expect(grouped(lines).open()).toMatchObject([{ kind: "constructor" }]);
  expect(reportOf(lines).scenarios[0]).toMatchObject({ failed: 1, known: 1, failures: [{ seed: "2" }] });
});

const compared = (before, now, flags = {}) =>
  withBaseline(reportOf(now), flags, { folder: "before", flags: {}, report: reportOf(before) });

test("a kind is gone only after enough runs have held", () => {
  const before = [
    ...held(94, { marks: { rare: 1 } }),
    ...[1, 2, 3, 4, 5].map((i) => failed(i, ["a"])),
    failed(6, ["b"]),
  ];
  const needed = runsNeeded({ count: 5, runs: 100 });
  expect((100 / (100 + needed)) ** 5).toBeCloseTo(0.05, 2);
  const statuses = (...args) => compared(before, ...args).baseline.absentKinds.map(({ status }) => status);
  expect(statuses(held(needed - 1))).toEqual(["not seen", "not seen"]);
  expect(statuses(held(needed))).toEqual(["gone", "not seen"]);
  expect(statuses(held(needed), { nemesis: "kill" })).toEqual(["not seen", "not seen"]);
  expect(compared(before, [failed(1, ["b", "c"])])).toMatchObject({
    failureKinds: [{ status: "persisting" }, { status: "new" }],
  });
});

test("a mark is lost only if chance hardly explains its absence, however often one run reached it", () => {
  const report = reportOf(held(100, { marks: { usual: 1, rare: 1 } }));
  const runsWith = (_scenario, mark) => (mark === "rare" ? 2 : 100);
  const lost = (runs) => withBaseline(reportOf(held(runs)), {}, { flags: {}, report, runsWith }).baseline.lostMarks;
  expect([1, 100, 400].map((runs) => lost(runs).map(({ mark }) => mark))).toEqual([[], ["usual"], ["rare", "usual"]]);
});

test("a baseline may have the former name of a kind", () => {
  const { failureKinds, baseline } = compared([failed(1, ["old"])], [failed(1, ["a"], { formerKinds: { a: "old" } })]);
  expect([failureKinds[0].status, baseline.absentKinds]).toEqual(["persisting", []]);
});

test("the signatures in the baseline of an earlier release stand for the kinds of today's runs", () => {
  const { failureKinds: _, ...report } = reportOf([line("s", "1", "failed", { signature: "p: old words" })]);
  const now = reportOf([failed(1, ["p: a"], { signature: "p: old words" })]);
  expect(withBaseline(now, {}, { folder: "before", flags: {}, report })).toMatchObject({
    failureKinds: [{ kind: "p: a", status: "persisting" }],
    baseline: { absentKinds: [] },
  });
});

test("a campaign that has used its whole time limit still shrinks, within its budget", () => {
  expect(shrinkMs(3_600_000, 30_000, 3_600_000)).toBe(30_000);
  expect(shrinkMs(4_000, 30_000, 4_000)).toBe(5_000);
  expect(shrinkMs(60_000, 30_000, 1_000)).toBe(30_000);
  expect(shrinkMs(4_000, 0, 1_000)).toBe(0);
});

test("the example of a kind is its cheapest run, and among cheap ones the first", () => {
  const lines = [50_000, 9000, 3000, 100].map((events, seed) => failed(seed, ["a"], { events }));
  expect([2, 4].map((count) => grouped(lines.slice(0, count)).list()[0].first.seed)).toEqual(["1", "2"]);
});
