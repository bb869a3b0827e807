import { expect, test } from "vitest";
import { DEFAULT_BUDGET } from "../budget.ts";
import { checkHistory } from "../check.ts";
import { asKafkaHistory, checkLogOffsets } from "./logs.ts";
import { checkScannedKeys } from "./scans.ts";

/** One operation after the other, each as [f, key, argument, result]. */
function historyOf(operations) {
  return operations
    .flatMap(([f, key, value, result]) => [
      { process: 0, type: "invoke", f, key, value },
      { process: 0, type: "ok", f, key, value, result },
    ])
    .map((event, index) => ({ ...event, index, timeUs: index }));
}

const pairs = (keys) => [...keys].map((key) => [key, key.toUpperCase()]);

test.each([
  ["valid", { start: "", end: null, limit: 9 }, "abc"],
  ["valid", { start: "b", end: "c", limit: 9 }, "b"],
  ["valid", { start: "", end: null, limit: 2 }, "ab"],
  ["invalid", { start: "", end: null, limit: 9 }, "ab"],
  ["invalid", { start: "", end: null, limit: 2 }, "ac"],
  ["invalid", { start: "", end: null, limit: 2 }, "abc"],
  ["invalid", { start: "", end: null, limit: 9 }, "acb"],
  ["invalid", { start: "", end: null, limit: 9 }, "abcd"],
  ["invalid", { start: "", end: "c", limit: 9 }, "abc"],
])("%s: a scan of %j over the keys abc returns %s", (kind, scan, keys) => {
  const puts = pairs("abc").map(([key, value]) => ["put", key, value]);
  const history = historyOf([...puts, ["scan", undefined, scan, pairs(keys)]]);
  expect(checkScannedKeys(history, DEFAULT_BUDGET).kind).toBe(kind);
});

const entries = (...offsets) => offsets.map((offset) => [offset, `v${offset}`]);
const LOG = [
  ...[0, 1, 2].map((offset) => ["append", "l", `v${offset}`, offset]),
  ["poll", "l", null, { from: 0, entries: entries(0, 1) }],
  ["trim", "l", null, { before: 1, first: 1 }],
];
const READ = { from: 0, limit: 1 };

test.each([
  ["valid", "valid", "read", READ, { from: 0, first: 1, next: 3, entries: entries(1) }],
  ["valid", "valid", "poll", null, { from: 2, entries: entries(2) }],
  ["valid", "valid", "poll", null, { from: 0, first: 1, entries: [] }],
  ["invalid", "valid", "read", READ, { from: 0, first: 0, next: 3, entries: entries(0) }],
  ["invalid", "valid", "read", READ, { from: 0, first: 1, next: 3, entries: entries(1, 2) }],
  ["invalid", "valid", "drain", null, { from: 0, first: 1, next: 3, entries: entries(1) }],
  ["invalid", "valid", "poll", null, { from: 2, entries: [] }],
  ["invalid", "valid", "append", "v4", 4],
  ["invalid", "valid", "trim", null, { before: 0, first: 0 }],
  ["valid", "invalid", "poll", null, { from: 1, entries: entries(1) }],
  ["valid", "invalid", "poll", null, { from: 2, entries: [[2, "v0"]] }],
])("offsets %s and values %s: %s %j returns %j", (offsets, values, f, argument, result) => {
  const history = historyOf([...LOG, [f, "l", argument, result]]);
  const asKafka = { format: "history-jsonl", events: asKafkaHistory(history, 1) };
  expect([checkLogOffsets(history, DEFAULT_BUDGET).kind, checkHistory(asKafka, { model: "kafka" }).kind]).toEqual([
    offsets,
    values,
  ]);
});
