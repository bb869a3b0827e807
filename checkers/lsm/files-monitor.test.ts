import { expect, test } from "vitest";
import { encodeManifest } from "../../systems/lsm/manifest.ts";
import { settingsOf } from "../../systems/lsm/options.ts";
import type { FileSize } from "../disk-view.ts";
import { FilesMonitor, type QuietRecord } from "./files-monitor.ts";

const MOMENT = { timeUs: 0, host: "n1", incarnation: 1, isQuarantined: false };
const file = (name: string, durableBytes = 100): FileSize => ({ path: `/db/${name}`, bytes: 100, durableBytes });
const RECEIPTS = [file("000001.receipt"), file("000002.receipt")];
const FILES = [file("MANIFEST"), file("000001.table"), file("000002.log"), ...RECEIPTS];
const levelsWith = (level: number) =>
  [0, 1, 2, 3].map((each) => (each === level ? { tables: 1, bytes: 100 } : { tables: 0, bytes: 0 }));
const STATISTICS = {
  levels: levelsWith(2),
  memtables: 1,
  rangeDeletes: 0,
  openTables: 1,
  indexBytes: 50,
  isBusy: false,
  hasStopped: false,
};
const QUIET: QuietRecord = { directory: "/db", statistics: STATISTICS, sizeOnDisk: 200, openFiles: 2 };

function monitorOf(files: FileSize[], manifest: Uint8Array | null = null): FilesMonitor {
  const tuning = settingsOf({ level0Tables: 1, level1Bytes: 64, indexBytes: 50, rangeDeletes: 1 });
  return new FilesMonitor(
    { fileSizes: () => files, durableFile: () => manifest, hasFalseClaims: false, lastingHarm: [] },
    tuning,
  );
}

test.each([
  [undefined, FILES, {}, {}],
  ["tables in use", [...FILES, file("000003.table")], {}, {}],
  ["2 logs", [...FILES, file("000003.new")], { sizeOnDisk: 300 }, {}],
  ["files besides", [...FILES, file("MANIFEST.tmp")], {}, {}],
  ["1 receipts", FILES.slice(0, -1), {}, {}],
  ["bytes on the disk", FILES, { sizeOnDisk: 201 }, {}],
  ["open files", FILES, { openFiles: 3 }, {}],
  ["open tables", FILES, { openFiles: 3 }, { openTables: 2 }],
  ["bytes of indexes", FILES, {}, { indexBytes: 51 }],
  ["memtables", FILES, {}, { memtables: 2 }],
  ["range deletes", FILES, {}, { rangeDeletes: 100 }],
  ["level 0", FILES, {}, { levels: levelsWith(0) }],
  ["level 1", FILES, {}, { levels: levelsWith(1) }],
])("a quiet database: %s", (problem, files, record, statistics) => {
  const monitor = monitorOf(files);
  monitor.listens["lsm-quiet"]!({ ...QUIET, ...record, statistics: { ...STATISTICS, ...statistics } }, MOMENT);
  expect(monitor.violations.map(({ message }) => message)).toEqual(problem ? [expect.stringContaining(problem)] : []);
});

test("every file of a checkpoint must be durable", () => {
  const monitors = [monitorOf(FILES), monitorOf([...FILES, file("000003.table", 99)])];
  for (const monitor of monitors) monitor.listens["lsm-checkpoint"]!("/db", MOMENT);
  expect(monitors.map(({ violations }) => violations.length)).toEqual([0, 1]);
});

const [A, B, C] = [1, 2, 3].map((byte) => Uint8Array.of(byte));
const TABLE = {
  number: 1,
  bytes: 100,
  indexStart: 50,
  indexChecksum: 0,
  firstKey: A,
  lastKey: B,
  sequenceMin: 1,
  sequenceMax: 2,
  sweptSequence: 0,
};

test.each([
  [undefined, [TABLE], [{ start: A, end: B, sequence: 3 }]],
  ["hides completely", [TABLE], [{ start: A, end: C, sequence: 3 }]],
  ["overlapping", [TABLE, { ...TABLE, firstKey: B, lastKey: C }], []],
  ["in its manifest", [TABLE], [3, 4].map((sequence) => ({ start: A, end: B, sequence }))],
])("the manifest of a quiet database: %s", (problem, tables, rangeDeletes) => {
  const levels = [[], [], tables, [], [], [], []];
  const monitor = monitorOf(
    FILES,
    encodeManifest({ flushedSequence: 4, logNumber: 2, families: [], levels, rangeDeletes }),
  );
  monitor.listens["lsm-quiet"]!(QUIET, MOMENT);
  expect(monitor.violations.map(({ message }) => message)).toEqual(problem ? [expect.stringContaining(problem)] : []);
});
