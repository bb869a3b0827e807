/** The witness of each bug of the LSM tree, and what it breaks. */
import { DiskError } from "../../../sim/host.ts";
import { append, entriesOf, MemoryDisk, settle, textOf } from "../../../systems/lsm/memory-disk.fixture.ts";
import type { LsmOptions } from "../../../systems/lsm/options.ts";
import type { Lsm } from "../../../systems/lsm/types.ts";
import { type Case, expectStep, load } from "../../witness.fixture.ts";

type Open = (disk: MemoryDisk, options?: LsmOptions) => Promise<Lsm>;

/** A script returns the entries that it found at the end. */
function witness(breaks: string, expected: string, script: (open: Open, disk: MemoryDisk) => Promise<string[]>): Case {
  return {
    breaks: [breaks],
    witness: async (root) => {
      const { openLsm } = await load<typeof import("../../../systems/lsm/lsm.ts")>(root, "systems/lsm/lsm.ts");
      const open: Open = (disk, options) => openLsm(disk.host, "/db", options);
      const found = await script(open, new MemoryDisk()).then(
        (entries) => entries.join(),
        (error) => {
          if (error.code !== "CORRUPTION") throw error;
          return error.message;
        },
      );
      return { violated: found === expected ? [] : [breaks], told: `Expected "${expected}", and found "${found}".` };
    },
  };
}

/** One such value fills a memtable of 64 bytes. */
const LARGE = "x".repeat(64);
const SYNC = { sync: true };
const NEVER = new Promise(() => {});

const contentsOf = async (opening: Promise<Lsm>): Promise<string[]> => entriesOf((await opening).iterator());
const keysOf = async (opening: Promise<Lsm>): Promise<string[]> => (await contentsOf(opening)).map(([key]) => key!);

/** The first memtable is never flushed, so "a" and "b" are in two logs. */
async function withTwoLogs(open: Open, disk: MemoryDisk): Promise<Lsm> {
  const lsm = await open(disk, { memtableBytes: 64 });
  disk.before = (_, path) => path.endsWith(".table") && NEVER;
  await lsm.put("a", LARGE);
  await lsm.put("b", "1");
  expectStep(lsm.statistics().memtables === 2, "a second log");
  return lsm;
}

/** A synced write is flushed to a table, and then the power fails. */
const flushed: (open: Open, disk: MemoryDisk) => Promise<string[]> = async (open, disk) => {
  const lsm = await open(disk);
  await lsm.put("a", "1", SYNC);
  await lsm.close();
  return contentsOf(open(disk.afterPowerLoss({ name: (path) => path.endsWith(".log") })));
};

export const CASES: { readonly [id: string]: Case } = {
  "PUB-29": witness("synced-writes-survive", "a=1", async (open, disk) => {
    await (await open(disk)).put("a", "1", SYNC);
    return contentsOf(open(disk.afterPowerLoss()));
  }),
  "PUB-30": witness("reads-are-current", "", async (open, disk) => {
    const options = { level0Tables: 1, level1Bytes: 64 };
    const lsm = await open(disk, options);
    await lsm.put("a", LARGE);
    await lsm.compact();
    await settle();
    expectStep(lsm.statistics().levels[2]!.tables === 1, "the move of the value to level 2");
    await lsm.close();
    const reopened = await open(disk, { level0Tables: 32 });
    await reopened.delete("a");
    await reopened.compact();
    return entriesOf(reopened.iterator());
  }),
  "PUB-31": witness("snapshots-are-stable", "a=1", async (open, disk) => {
    const lsm = await open(disk);
    await lsm.put("a", "1");
    const snapshot = lsm.snapshot();
    await lsm.delete("a");
    await lsm.compact();
    return entriesOf(lsm.iterator({}, { snapshot }));
  }),
  "PUB-32": witness("recovers-a-prefix", "", async (open, disk) => {
    await withTwoLogs(open, disk);
    const newest = [...disk.files.keys()].filter((path) => path.endsWith(".new")).at(-1);
    return keysOf(open(disk.afterPowerLoss({ name: () => true, data: (path) => path === newest })));
  }),
  "PUB-33": witness("synced-writes-survive", "", async (open, disk) => {
    const lsm = await open(disk);
    disk.before = (operation) => {
      if (operation !== "sync") return;
      disk.before = () => {};
      throw new DiskError("EIO", "the sync failed");
    };
    const isAcknowledged = await lsm.put("a", "1", SYNC).then(
      () => true,
      () => false,
    );
    const found = await contentsOf(open(disk.afterPowerLoss()));
    return isAcknowledged && found.length === 0 ? ["an acknowledged write is missing"] : [];
  }),
  "LSM-1": witness("synced-writes-survive", "a=1", flushed),
  "LSM-2": witness("synced-writes-survive", "a=1", flushed),
  "LSM-3": witness("synced-writes-survive", "a=1", async (open, disk) => {
    const lsm = await open(disk);
    await lsm.put("a", "1", SYNC);
    let isRenamed = false;
    disk.before = (operation) => (isRenamed ? NEVER : (isRenamed = operation === "rename"));
    void lsm.close();
    await settle();
    expectStep(isRenamed, "the rename of the manifest");
    return contentsOf(open(disk.afterPowerLoss({ name: (path) => path.includes("MANIFEST") })));
  }),
  "LSM-4": witness("synced-writes-survive", "a=1", flushed),
  "LSM-5": witness("synced-writes-survive", "a,b", async (open, disk) => {
    await (await withTwoLogs(open, disk)).flush();
    return keysOf(open(disk.afterPowerLoss()));
  }),
  "LSM-6": witness("synced-writes-survive", "a=1", async (open, disk) => {
    const lsm = await open(disk);
    await lsm.put("a", "1");
    await lsm.close();
    return contentsOf(open(disk.afterPowerLoss()));
  }),
  "LSM-7": witness("reads-are-current", "a=12", async (open, disk) => {
    const lsm = await open(disk, { families: { default: { merge: append } } });
    await lsm.merge("a", "1");
    await lsm.merge("a", "2");
    await lsm.compact();
    return entriesOf(lsm.iterator());
  }),
  "LSM-8": witness("filters-spare-snapshots", "a=old", async (open, disk) => {
    const lsm = await open(disk, { families: { default: { filter: (_, value) => textOf(value) !== "old" } } });
    await lsm.put("a", "old");
    const snapshot = lsm.snapshot();
    await lsm.compact();
    return entriesOf(lsm.iterator({}, { snapshot }));
  }),
  "LSM-9": witness("reads-are-current", "", async (open, disk) => {
    const lsm = await open(disk);
    await lsm.put("a", "1");
    lsm.snapshot();
    await lsm.deleteRange("a", "b");
    await lsm.compact();
    return entriesOf(lsm.iterator());
  }),
};
