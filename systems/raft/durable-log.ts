/**
 * Reads a node's durable log directly from its files, so that a monitor can compare it with what the node reports.
 *
 * It includes only what recovery is certain to keep: the latest snapshot, and batches whose sync is itself recorded on
 * disk (wal-format.ts). It does not use the node's state, so a node that is wrong about its disk cannot mislead the
 * monitor.
 */
import { EXTENT_NAME, segmentOf } from "./recovery.ts";
import { snapshotIndexOf } from "./snapshot-file.ts";
import { type Batch, decodeBatch, decodeExtentFile, endOfBatch, type Extent } from "./wal-format.ts";

export type DurableFile = { readonly path: string; readonly bytes: Uint8Array };

export type DurableLog = {
  /** The index of the latest durable snapshot, or 0 if there is none. */
  readonly snapshotIndex: number;
  /**
   * Returns the term and checksum of the durable entry at `index` in the write-ahead log, or undefined if there is
   * none.
   */
  at(index: number): { readonly term: number; readonly hash: number } | undefined;
};

type Segment = { readonly number: number; readonly file: DurableFile };
type BatchEnd = { readonly batch: Batch; readonly end: number };

/**
 * Returns a view of the durable log. `files` are all durable files in the node's directory, sorted by name. Their
 * contents are read only as needed.
 */
export function readDurableLog(files: readonly DurableFile[]): DurableLog {
  let snapshotIndex = 0;
  let extent: Extent | null = null;
  const segments: Segment[] = [];
  for (const file of files) {
    const name = file.path.slice(file.path.lastIndexOf("/") + 1);
    snapshotIndex = Math.max(snapshotIndex, snapshotIndexOf(name) ?? 0);
    if (name === EXTENT_NAME) extent = decodeExtentFile(file.bytes).extent;
    const number = segmentOf(name);
    if (number !== null) segments.unshift({ number, file });
  }
  return { snapshotIndex, at: (index) => entryAt(segments, extent, index) };
}

/**
 * Finds the entry at `index` by searching the batches from newest to oldest. The latest batch that starts at or before
 * `index` decides, because it replaces older entries from its start on.
 */
function entryAt(segments: readonly Segment[], extent: Extent | null, index: number): ReturnType<DurableLog["at"]> {
  let isLast = true;
  for (const { number, file } of segments) {
    const { bytes } = file;
    for (const offset of offsetsOf(number, bytes).reverse()) {
      const placed = decodeBatch(bytes, offset);
      if (placed === null) return undefined;
      // Ignore the last batch unless the extent file records its sync. Every other batch is known to be synced, because
      // a later batch follows it.
      const entries = isLast && !isOnRecord(placed, extent) ? [] : placed.batch.entries;
      isLast = false;
      const entry = entries.findLast((each) => each.index <= index);
      if (entry !== undefined) return entry.index === index ? { term: entry.term, hash: entry.checksum } : undefined;
    }
  }
  return undefined;
}

/** Returns the offsets of the batches in a segment, up to the first damaged batch. */
function offsetsOf(segment: number, bytes: Uint8Array): number[] {
  const offsets: number[] = [];
  for (let offset = 0; ; ) {
    const end = endOfBatch(bytes, segment, offset);
    if (end === null) return offsets;
    offsets.push(offset);
    offset = end;
  }
}

function isOnRecord({ batch, end }: BatchEnd, extent: Extent | null): boolean {
  return (
    extent !== null && (extent.segment > batch.segment || (extent.segment === batch.segment && extent.bytes >= end))
  );
}
