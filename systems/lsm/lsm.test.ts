/** The interface of the LSM tree. Concurrency and disk faults are in scenarios/lsm, and the real disk in tests/engines. */
import { describe, expect, test } from "vitest";
import { DiskError } from "../../sim/host.ts";
import { openLsm } from "./lsm.ts";
import { append, entriesOf, MemoryDisk, settle, textOf } from "./memory-disk.fixture.ts";
import { KEY_BYTES_MAX, type LsmOptions, RANGE_DELETES_MAX, VALUE_BYTES_MAX } from "./options.ts";

const open = (options: LsmOptions = {}, disk = new MemoryDisk()) => openLsm(disk.host, "/db", options);
const refused = (message: RegExp) => ({ code: "INVALID_ARGUMENT", message: expect.stringMatching(message) });
const LARGE = "x".repeat(64);

describe("arguments", () => {
  test.each([
    [{ cacheSize: 1 }, /no option "cacheSize"/],
    [{ blockBytes: 15 }, /blockBytes must be an integer from 16/],
    [{ levelRatio: 2.5 }, /levelRatio must be an integer/],
    [{ paranoid: "yes" }, /paranoid must be a boolean/],
    [{ families: ["a"] }, /families must be an object/],
    [{ families: { "": {} } }, /name of a family/],
    [{ families: { a: { ttl: 1 } } }, /no option "ttl"/],
    [{ families: { a: { merge: "append" } } }, /must be a function/],
    [{ families: Object.fromEntries(Array.from({ length: 255 }, (_, i) => [i, {}])) }, /at most 255 families/],
  ])("the options %j are refused before a file is created", async (options, message) => {
    const disk = new MemoryDisk();
    await expect(open(options as LsmOptions, disk)).rejects.toMatchObject(refused(message));
    expect(disk.files.size).toBe(0);
  });

  test("a bad change refuses its whole batch, and the database goes on", async () => {
    const lsm = await open();
    const value = new Uint8Array(VALUE_BYTES_MAX);
    const cases: [unknown[], RegExp][] = [
      [[null], /must be an object/],
      [[{ key: 1, value: "" }], /key must be a string or a Uint8Array/],
      [[{ key: "k" }], /value must be a string or a Uint8Array/],
      [[{ key: "é".repeat(KEY_BYTES_MAX / 2 + 1), value: "" }], /at most 8192 bytes/],
      [[{ key: "k", value: new Uint8Array(VALUE_BYTES_MAX + 1) }], /at most 16777216 bytes/],
      [Array(4).fill({ key: "k", value }), /batch may have at most/],
      [[{ family: "toString", key: "k", value: "" }], /no family "toString"/],
      [[{ type: "merge", key: "k", value: "" }], /no merge operator/],
      [[{ type: "delete-range", key: "b", end: "a" }], /before its start/],
      [[{ type: "put", key: "k", value: "" }], /type of a change/],
      [Array(RANGE_DELETES_MAX + 1).fill({ type: "delete-range", key: "a" }), /range deletes may be pending/],
    ];
    for (const [changes, message] of cases)
      await expect(lsm.write([{ key: "a", value: "1" }, ...changes] as never)).rejects.toMatchObject(refused(message));
    await lsm.put("k".repeat(KEY_BYTES_MAX), "1");
    expect(await entriesOf(lsm.iterator())).toEqual([`${"k".repeat(KEY_BYTES_MAX)}=1`]);
  });

  test("a snapshot that is released, or foreign, is refused", async () => {
    const [lsm, other] = [await open(), await open()];
    const snapshot = lsm.snapshot();
    await expect(other.get("a", { snapshot })).rejects.toMatchObject(refused(/snapshot/));
    snapshot.release();
    expect(() => lsm.iterator({}, { snapshot })).toThrow(/snapshot is released/);
  });
});

test("families are separate key spaces that outlast their declaration", async () => {
  const disk = new MemoryDisk();
  await (await open({ families: { b: {} } }, disk)).close();
  const first = await open({ families: { a: {} } }, disk);
  await first.write(["default", "a", "b"].map((family) => ({ family, key: "", value: family })));
  await first.family("b").deleteRange("", undefined, { sync: true });
  const lsm = await open({}, disk.afterPowerLoss());
  expect(lsm.familyNames()).toEqual(["default", "b", "a"]);
  const contents = lsm.familyNames().map((name) => entriesOf(lsm.family(name).iterator({ reverse: true })));
  expect(await Promise.all(contents)).toEqual([["=default"], [], ["=a"]]);
});

test("operands survive a merge operator that is missing or throws", async () => {
  const disk = new MemoryDisk();
  const withOperator = (merge?: typeof append) => open({ families: { default: merge ? { merge } : {} } }, disk);
  const failing = await withOperator(() => {
    throw new Error("broken");
  });
  await failing.put("a", "1");
  await failing.merge("a", "2");
  await failing.compact();
  await expect(failing.get("a")).rejects.toMatchObject(refused(/merge operator.*broken/));
  await failing.close();
  const missing = await withOperator();
  await missing.compact();
  await expect(entriesOf(missing.iterator())).rejects.toMatchObject(refused(/no merge operator/));
  await missing.close();
  expect(textOf(await (await withOperator(append)).get("a"))).toBe("12");
});

test("a filter keeps, deletes and replaces values, except for a snapshot taken while it runs", async () => {
  const disk = new MemoryDisk();
  const filter = (key: Uint8Array) => ({ a: true, b: false })[textOf(key)!] ?? key;
  const lsm = await open({ families: { default: { filter } } }, disk);
  for (const key of "abc") await lsm.put(key, "1");
  let snapshot = undefined as ReturnType<typeof lsm.snapshot> | undefined;
  disk.before = (operation) => operation === "read" && (snapshot ??= lsm.snapshot());
  await lsm.compact();
  expect(await entriesOf(lsm.iterator())).toEqual(["a=1", "c=c"]);
  expect(await entriesOf(lsm.iterator({}, { snapshot }))).toEqual(["a=1", "b=1", "c=1"]);
});

test("getCached returns null until a read has cached the block, and a Bloom filter spares the reads of absent keys", async () => {
  const disk = new MemoryDisk();
  const lsm = await open({ blockBytes: 64 }, disk);
  await lsm.write(Array.from({ length: 500 }, (_, i) => ({ key: `${2 * i}`, value: "v" })));
  await lsm.compact();
  expect(lsm.getCached("10")).toBeNull();
  await lsm.get("10");
  expect(textOf(lsm.getCached("10")!)).toBe("v");
  const needDisk = Array.from({ length: 500 }, (_, i) => lsm.getCached(`${2 * i + 1}`)).filter((each) => each === null);
  expect(needDisk.length).toBeLessThan(15);
});

test("writes stall while two memtables wait for their flush, and those that waited share one sync", async () => {
  const disk = new MemoryDisk();
  const lsm = await open({ memtableBytes: 64 }, disk);
  let resume = (): void => {};
  const held = new Promise<void>((resolve) => (resume = resolve));
  let syncs = 0;
  disk.before = (operation, path) =>
    path.endsWith(".table") ? held : operation === "sync" && path.endsWith(".new") && syncs++;
  for (const key of "abc") await lsm.put(key, LARGE);
  let written = 0;
  const writes = [..."def"].map((key) => lsm.put(key, "", { sync: key !== "d" }).then(() => written++));
  await settle();
  expect([written, syncs, lsm.statistics().memtables]).toEqual([0, 0, 3]);
  resume();
  await Promise.all(writes);
  // One for each log that is not yet flushed.
  expect(syncs).toBeLessThanOrEqual(3);
  expect(await entriesOf((await open({}, disk.afterPowerLoss())).iterator())).toHaveLength(6);
});

test("a range delete frees whole tables without reading them", async () => {
  const disk = new MemoryDisk();
  const lsm = await open({ memtableBytes: 64, tableBytes: 64 }, disk);
  for (const key of "abcdef") await lsm.put(key, LARGE);
  await lsm.compact();
  const reads: string[] = [];
  disk.before = (operation, path) => operation === "read" && reads.push(path);
  await lsm.write([
    { type: "delete-range", key: "b" },
    { key: "a", value: LARGE },
  ]);
  await lsm.put("a", "1");
  await settle();
  expect(reads).toEqual([]);
  expect(lsm.statistics()).toMatchObject({ rangeDeletes: 0, levels: { 0: { tables: 1 }, 1: { tables: 1 } } });
});

test("a cursor keeps its memtable and tables while they are replaced", async () => {
  const lsm = await open({ memtableBytes: 200 });
  await lsm.put("a", "1");
  await lsm.compact();
  await lsm.put("b", "1");
  const cursor = lsm.iterator();
  for (let i = 0; i < 30; i++) await lsm.put("abc"[i % 3]!, LARGE);
  await lsm.compact();
  const size = lsm.sizeOnDisk();
  expect(await entriesOf(cursor)).toEqual(["a=1", "b=1"]);
  await settle();
  expect(lsm.sizeOnDisk()).toBeLessThan(size);
});

test("a long scan reads ahead, and leaves only its first block in the cache", async () => {
  const disk = new MemoryDisk();
  const lsm = await open({ blockBytes: 64 }, disk);
  const keys = Array.from({ length: 200 }, (_, i) => `${100 + i}`);
  await lsm.write(keys.map((key) => ({ key, value: LARGE })));
  await lsm.compact();
  let reads = 0;
  disk.before = (operation) => operation === "read" && reads++;
  expect(await entriesOf(lsm.iterator())).toHaveLength(200);
  expect(reads).toBeLessThan(12);
  expect(keys.filter((key) => lsm.getCached(key) !== null)).toEqual(["100"]);
});

test.each(["is refused", "would take the reserve"])(
  "a compaction that %s is postponed, and writes go on",
  async (kind) => {
    const disk = new MemoryDisk();
    const options = { memtableBytes: 2_000, blockBytes: 64, sliceBytes: 500, level0Tables: 2 };
    const tablesOf = (): string[] => [...disk.files.keys()].filter((path) => path.endsWith(".table"));
    // No table may be much larger than a memtable, so only flushes fit.
    if (kind === "is refused")
      disk.before = (operation, path) => {
        if (operation === "write" && path.endsWith(".table") && disk.files.get(path)!.bytes.length > 2_500)
          throw new DiskError("ENOSPC", "full");
      };
    else disk.freeBytes = () => 100_000;
    const lsm = await open(options, disk);
    for (let i = 0; i < 300; i++) await lsm.put(`${(i * 37) % 300}`, LARGE);
    await expect(lsm.compact()).rejects.toMatchObject({ code: "IO_ERROR" });
    await settle();
    const { hasStopped, levels } = lsm.statistics();
    expect([hasStopped, levels[0]!.tables > 6, levels[1]!.tables]).toEqual([false, true, 0]);
    expect(lsm.statistics().isBusy).toBe(true);
    expect(tablesOf()).toHaveLength(levels[0]!.tables);
    Object.assign(disk, { before: () => {}, freeBytes: undefined });
    for (let i = 0; i < 40; i++) await lsm.put(`${i}`, LARGE);
    await settle();
    expect(lsm.statistics().levels[0]!.tables).toBeLessThan(6);
    expect(await entriesOf(lsm.iterator())).toHaveLength(300);
  },
);

test("a compaction keeps the entries of its last key in one table", async () => {
  const lsm = await open({ tableBytes: 64, families: { default: { merge: append } } });
  await lsm.merge("k", "old");
  const snapshot = lsm.snapshot();
  await lsm.put("k", LARGE);
  await lsm.compact();
  expect(lsm.statistics().levels[1]!.tables).toBe(1);
  expect(await entriesOf(lsm.iterator({}, { snapshot }))).toEqual(["k=old"]);
  expect(await entriesOf(lsm.iterator())).toEqual([`k=${LARGE}`]);
});
