/** The stored formats: what they encode, and that damage to any byte is an error or has no effect. */
import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { sealChecksum } from "../kit/checksum.ts";
import { compareKeys, GrowableBuffer, NO_BYTES } from "./bytes.ts";
import { LOG_HEADER, SLOT_BYTES } from "./log/header.ts";
import { openLsm } from "./lsm.ts";
import { entriesOf, MemoryDisk } from "./memory-disk.fixture.ts";
import { RangeDeletes } from "./range-deletes.ts";
import { appendEntryHead, BlockReader } from "./table/block.ts";

const contentsOf = async (disk: MemoryDisk) =>
  entriesOf((await openLsm(disk.host, "/db", { cacheBytes: 0, memtableBytes: 500 })).iterator());
const pathOf = (disk: MemoryDisk, ending: string) => [...disk.files.keys()].find((path) => path.endsWith(ending))!;

/** One key in a table, and two synced ones in a log. */
async function stored(paranoid: boolean): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const lsm = await openLsm(disk.host, "/db", { paranoid, cacheBytes: 0 });
  await lsm.put("a", "1");
  await lsm.compact();
  await lsm.put("b", "2", { sync: true });
  await lsm.put("c", "3", { sync: true });
  return disk;
}

test.each([
  ["a power loss, if paranoid", true, false],
  ["a kill", false, true],
])("after %s, no damaged byte loses a synced write silently", async (_, paranoid, keepsCache) => {
  const disk = await stored(paranoid);
  const outcomes = new Set<string>();
  for (const [path, { bytes }] of disk.files)
    for (let at = 0; at < bytes.length; at++) {
      if (path.endsWith(".log") && at === 2 * SLOT_BYTES) at = LOG_HEADER;
      const damaged = disk.afterPowerLoss({ data: () => keepsCache });
      damaged.files.get(path)!.bytes[at]! ^= 1 << (at % 8);
      outcomes.add(await contentsOf(damaged).then(String, (error) => error.code));
    }
  expect(outcomes).toEqual(new Set(["CORRUPTION", "a=1,b=2,c=3"]));
});

test.each(["MANIFEST", ".table"])("a database without its %s is refused, and left as it is", async (ending) => {
  const disk = await stored(false);
  disk.files.delete(pathOf(disk, ending));
  const before = structuredClone(disk.files);
  await expect(contentsOf(disk)).rejects.toMatchObject({ code: "CORRUPTION" });
  expect(disk.files).toEqual(before);
});

test.each([
  ["MANIFEST", 8, undefined],
  [".log", 4, SLOT_BYTES],
])("a %s of a later version is refused", async (ending, at, end) => {
  const disk = await stored(false);
  const { bytes } = disk.files.get(pathOf(disk, ending))!;
  bytes[at] = 2;
  sealChecksum(bytes, end);
  await expect(contentsOf(disk)).rejects.toMatchObject({ code: "UNSUPPORTED_VERSION" });
});

const drawKey = (random: Random) => Uint8Array.from({ length: random.between(1, 4) }, () => random.pick([0, 1, 255]));

test("a block finds exactly its keys, with sequence numbers of up to 48 bits", () => {
  const random = new Random("lsm", "blocks");
  for (let round = 0; round < 100; round++) {
    const keys = Array.from({ length: 12 }, () => drawKey(random)).sort(compareKeys);
    const sequences = keys.map(() => 2 ** random.between(0, 48) - 1);
    const [block, key] = [new GrowableBuffer(), new GrowableBuffer()];
    for (const [i, bytes] of keys.entries()) {
      const shared = [...bytes, -1].findIndex((byte, at) => byte !== (keys[i - 1] ?? NO_BYTES)[at]);
      key.assign(bytes, 0, bytes.length);
      appendEntryHead(block, key, shared, 0, sequences[i]!, i % 3);
    }
    for (let probe = 0; probe < 20; probe++) {
      const [wanted, reader, found] = [drawKey(random), new BlockReader(), [] as number[][]];
      reader.open(block.bytes, 0, block.length);
      for (let has = reader.find(wanted); has; has = reader.nextOfKey(wanted.length))
        found.push([reader.sequence, reader.kind]);
      expect(found).toEqual(
        keys.flatMap((each, i) => (compareKeys(each, wanted) === 0 ? [[sequences[i], i % 3]] : [])),
      );
    }
  }
});

test("the index of range deletes agrees with a search of all of them", () => {
  const random = new Random("lsm", "ranges");
  const index = new RangeDeletes();
  for (let sequence = 1; sequence <= 40; sequence++) {
    const [start, end] = [drawKey(random), drawKey(random)].sort(compareKeys) as [Uint8Array, Uint8Array];
    index.add({ start, end, sequence });
    for (let probe = 0; probe < 20; probe++) {
      const [key, limit] = [drawKey(random), random.between(0, sequence)];
      const covering = index.all.findLast(
        (range) => range.sequence <= limit && compareKeys(range.start, key) <= 0 && compareKeys(key, range.end) < 0,
      );
      expect(index.covering(key, 0, key.length, limit)).toBe(covering?.sequence ?? 0);
    }
  }
});
