import { expect, test } from "vitest";
import { KvStoreMonitor } from "./store-monitor.ts";

const PUT = { f: "put", key: "k", value: "1" } as const;
const CAS = { f: "cas", key: "k", value: ["1", "2"] } as const;
const APPLIED = { isSwapped: true, isRepeated: false };
const REPEATED = { isSwapped: true, isRepeated: true };
const MISMATCH = { isSwapped: false, isRepeated: false };

/** Returns the violations of one session's writes, each given as its sequence number, its write and its result. */
function violationsOf(...entries): string[] {
  const monitor = new KvStoreMonitor();
  for (const [i, [sequence, write, result]] of entries.entries())
    monitor.applied("n1", { index: i + 1, session: 7, sequence, write, result });
  return monitor.violations.map(({ message }) => message);
}

test("accepts a retry with its first result, and an old request that is ignored", () => {
  expect(
    violationsOf([1, PUT, APPLIED], [2, CAS, APPLIED], [2, CAS, REPEATED], [1, PUT, null], [3, CAS, MISMATCH]),
  ).toEqual([]);
});

test.each([
  ["a retry that takes effect again", [1, PUT, APPLIED], [1, PUT, APPLIED]],
  ["a retry that is not recognized", [1, PUT, APPLIED], [1, PUT, null]],
  ["a new write that is ignored", [1, PUT, APPLIED], [2, PUT, null]],
  ["a cas that misses its value", [1, PUT, APPLIED], [2, CAS, MISMATCH]],
  ["an old request that takes effect again", [1, PUT, APPLIED], [2, CAS, APPLIED], [1, PUT, APPLIED]],
])("rejects %s", (_, ...entries) => {
  expect(violationsOf(...entries)).toEqual([expect.stringContaining(`n1 applied entry ${entries.length} `)]);
});

test("names the store's error, and the earlier request that it compared the entry with", () => {
  const monitor = new KvStoreMonitor();
  const record = { index: 1, session: 7, sequence: 1, write: PUT, result: APPLIED };
  monitor.applied("n1", record);
  monitor.applied("n1", { ...record, index: 4, result: null, error: "another command had this number" });
  expect(monitor.violations[0].message).toMatch(/result refused; .*was request 1, in entry 1\. .*another command had/);
  expect(monitor.violations[0].about).toContain("entry 1");
});

test("rejects a replica whose result differs from that of the first", () => {
  const monitor = new KvStoreMonitor();
  const record = { index: 1, session: 7, sequence: 1, write: PUT, result: APPLIED };
  monitor.applied("n1", record);
  monitor.applied("n2", { ...record, result: REPEATED });
  expect(monitor.violations).toMatchObject([{ message: expect.stringContaining("n2 applied entry 1") }]);
});
