import { expect, test } from "vitest";
import type { EtcdAppliedRecord } from "./record.ts";
import { EtcdReplicasMonitor } from "./replicas-monitor.ts";

const put = (host: string, index: number, fields: Partial<EtcdAppliedRecord> = {}): EtcdAppliedRecord => ({
  host,
  index,
  kind: "put",
  request: {},
  refused: null,
  revision: index + 1,
  compacted: -1,
  hash: null,
  ...fields,
});

function judge(...records: readonly EtcdAppliedRecord[]): readonly string[] {
  const monitor = new EtcdReplicasMonitor();
  for (const record of records) monitor.applied(record, { isQuarantined: record.host === "n9" });
  return monitor.violations.map(({ message }) => message);
}

test("accepts replicas that come to the same store at different times, and what a quarantined one does", () => {
  expect(judge(put("n1", 1), put("n1", 2), put("n2", 1), put("n1", 3), put("n2", 2))).toEqual([]);
  expect(judge(put("n1", 1), put("n9", 1, { revision: 7 }), put("n9", 2, { kind: "txn" }))).toEqual([]);
});

test("rejects a replica with another revision, outcome or hash at the same entry", () => {
  expect(judge(put("n1", 1), put("n2", 1, { revision: 3 }))).toEqual([
    "n2 has revision 3 after entry 1, but n1 had 2.",
  ]);
  expect(judge(put("n1", 1), put("n2", 1, { refused: "too late" }))).toHaveLength(1);
  expect(judge(put("n1", 10, { hash: 5 }), put("n2", 10, { hash: 6 }))).toHaveLength(1);
});

test("rejects a revision that goes back", () => {
  expect(judge(put("n1", 1), put("n1", 2), put("n1", 3, { revision: 2 }))).toEqual([
    "The revision went back from 3 to 2 at entry 3.",
  ]);
});

test("rejects a snapshot that restores another store than it was taken of", () => {
  const monitor = new EtcdReplicasMonitor();
  monitor.imaged({ checksum: 1, state: "revision 3" }, "n1");
  monitor.imaged({ checksum: 2, state: "revision 4" }, "n1");
  monitor.imaged({ checksum: 1, state: "revision 3" }, "n2");
  monitor.imaged({ checksum: 2, state: "revision 3" }, "n3");
  expect(monitor.violations.map(({ host }) => host)).toEqual(["n3"]);
});
