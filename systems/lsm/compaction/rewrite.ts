/** Flushes and compactions: both merge sources, reduce their entries, write tables and install them. */
import { DiskError } from "../../../sim/host.ts";
import { hasRoom, isDiskFull, RESERVE_BYTES } from "../../kit/files.ts";
import { compareKeys, type GrowableBuffer } from "../bytes.ts";
import type { Memtable } from "../memtable.ts";
import { MemtableSource } from "../read/memtable-source.ts";
import { Merger } from "../read/merger.ts";
import { ALL_KEYS, type Source, type Wait } from "../read/run.ts";
import { TableSource } from "../read/table-source.ts";
import type { Table } from "../table/table.ts";
import type { Tree } from "../tree.ts";
import { firstReaching, type Levels } from "../version.ts";
import { Output } from "./output.ts";
import type { Compaction } from "./picker.ts";
import { Reducer, type Rules } from "./reducer.ts";

/**
 * The fixed cost of an entry, in addition to its key and value, that counts towards `sliceBytes` between two yields.
 */
const ENTRY_COST = 16;

type Job = Pick<Rules, "rangeDeletes" | "appliesFilters" | "hasOlder"> & {
  readonly sources: readonly Source[];
  readonly level: number;
  /** Every range delete up to this sequence number is either in `rangeDeletes`, or hides nothing in the sources. */
  readonly knownSequence: number;
  /** The job fails with ENOSPC if less than this is free, on a disk that reports its free space. */
  readonly reserveBytes: number;
};

/** Replaces the oldest memtable with a table in level 0. */
export async function flush(tree: Tree, memtable: Memtable): Promise<void> {
  const added = await rewrite(tree, {
    sources: [new MemtableSource(memtable, ALL_KEYS)],
    level: 0,
    rangeDeletes: memtable.rangeDeletes,
    knownSequence: memtable.lastSequence,
    reserveBytes: 0,
    appliesFilters: false,
    hasOlder: () => true,
  });
  await tree.install({ removed: [], added, level: 0, flushed: memtable });
}

/**
 * Runs one compaction, and installs its result. Only one may run at a time, so that its input stays in the tree. If its
 * tables do not fit on the disk, it removes them and rejects with ENOSPC, and the tree is unchanged.
 */
export async function compact(tree: Tree, { action, runs, level }: Compaction): Promise<void> {
  const { host } = tree.context;
  const { version } = tree.view;
  const removed = runs.flat();
  host.mark("lsm.compaction-started");
  host.sometimes(action === "move", "lsm: a table moves down without being rewritten");
  host.sometimes(action === "drop", "lsm: a range delete removes a whole table");
  host.sometimes(level >= 3, "lsm: a compaction reaches level 3");
  let added = action === "move" ? removed : [];
  if (action === "rewrite") {
    const deeper = version.levels.slice(level + 1);
    added = await rewrite(tree, {
      sources: runs.map((run) => new TableSource(tree.files, run, ALL_KEYS, true)),
      level,
      rangeDeletes: version.rangeDeletes,
      knownSequence: tree.manifest.flushedSequence,
      // Leave space for the log and for flushes, whose failure stops all writes.
      reserveBytes: RESERVE_BYTES / 2,
      appliesFilters: tree.families.hasFilters,
      hasOlder: (key) => level === 0 || mayHold(deeper, key),
    });
  }
  await tree.install({ removed, added, level });
}

function mayHold(levels: Levels, wanted: GrowableBuffer): boolean {
  const key = wanted.view();
  return levels.some((tables) => {
    const table = tables[firstReaching(tables, key)];
    return table !== undefined && compareKeys(table.info.firstKey, key) <= 0;
  });
}

async function rewrite(tree: Tree, job: Job): Promise<Table[]> {
  const { host, settings } = tree.context;
  const { rangeDeletes, appliesFilters, hasOlder } = job;
  const snapshots = tree.snapshots.sequences();
  const output = new Output(tree, Math.min(job.knownSequence, tree.snapshots.oldestSequence()));
  const reducer = new Reducer({ families: tree.families, snapshots, rangeDeletes, appliesFilters, hasOlder }, output);
  // Level 0 is ordered by age, so output to that level is never split into several tables.
  const tableBytes = job.level === 0 ? Number.POSITIVE_INFINITY : settings.tableBytes;
  const merger = await Merger.open(job.sources, false);
  const slice = { bytesLeft: settings.sliceBytes, tableBytes };
  try {
    while (merger.top !== null) {
      const wait = reduceSome(merger, reducer, output, slice);
      if (wait !== null) await wait;
      else if (!hasRoom(host.disk, job.reserveBytes)) throw new DiskError("ENOSPC", "the disk has no room to compact");
      else if (output.builder.bytes >= tableBytes) await output.endTable();
      else if (merger.top !== null) {
        await output.write();
        await host.timers.sleep(0);
        tree.checkHealthy();
        slice.bytesLeft = settings.sliceBytes;
      }
    }
    reducer.endKey();
    const { counts } = reducer;
    host.sometimes(counts.keptForSnapshot > 0, "lsm: an old entry is kept for a snapshot");
    host.sometimes(counts.droppedDeletes > 0, "lsm: a compaction drops a delete");
    host.sometimes(counts.hidden > 0, "lsm: an entry under a range delete is dropped");
    host.sometimes(counts.merged > 0, "lsm: merge operands are folded into a value");
    if (appliesFilters) host.sometimes(counts.filtered > 0, "lsm: a compaction filter deletes a value");
    return await output.finish();
  } catch (error) {
    if (isDiskFull(error)) await output.discard();
    throw error;
  } finally {
    await output.close();
  }
}

/**
 * Passes merged entries to the reducer, and returns a promise if it must wait for a read. Returns null at the end of
 * the input, or between two keys once the time slice is used up or the output table is full.
 */
function reduceSome(
  merger: Merger,
  reducer: Reducer,
  output: Output,
  slice: { bytesLeft: number; readonly tableBytes: number },
): Wait {
  for (let run = merger.top; run !== null; run = merger.top) {
    if (!reducer.key.equals(run.keys, run.keyStart, run.keyEnd)) {
      reducer.endKey();
      if (slice.bytesLeft <= 0 || output.builder.bytes >= slice.tableBytes) return null;
      reducer.key.assign(run.keys, run.keyStart, run.keyEnd);
    }
    reducer.add(run);
    slice.bytesLeft -= ENTRY_COST + run.keyEnd - run.keyStart + run.valueEnd - run.valueStart;
    const wait = merger.next();
    if (wait !== null) return wait;
  }
  // The caller may end the table now, and the entries of one key must not span two tables.
  reducer.endKey();
  return null;
}
