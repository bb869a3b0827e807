/**
 * The log that a disk holds durably, read from outside of the node: what a monitor compares with what the node says.
 *
 * It counts what a boot would keep whatever happens next: batches whose sync is itself on record (wal-format.ts), and
 * the latest snapshot. It reads nothing through the node, so that a node that deceives itself does not deceive its
 * monitor.
 */
import { EXTENT_NAME, segmentOf } from "./recovery.ts";
import { snapshotIndexOf } from "./snapshot-file.ts";
import { type Batch, decodeBatch, decodeExtentFile, type Extent } from "./wal-format.ts";

export type DurableFile = { readonly path: string; readonly bytes: Uint8Array };

export type DurableLog = {
  /** Everything up to here is in a durable snapshot; 0: there is none. */
  readonly snapshotIndex: number;
  /** The entry at an index of the write-ahead log, or undefined. */
  at(index: number): { readonly term: number; readonly hash: number } | undefined;
};

type Segment = { readonly number: number; readonly bytes: Uint8Array };
type BatchEnd = { readonly batch: Batch; readonly end: number };

/** `files` are all durable files below the node's directory, in the order of their names. */
export function readDurableLog(files: readonly DurableFile[]): DurableLog {
  let snapshotIndex = 0;
  let extent: Extent | null = null;
  const segments: Segment[] = [];
  for (const { path, bytes } of files) {
    const name = path.slice(path.lastIndexOf("/") + 1);
    snapshotIndex = Math.max(snapshotIndex, snapshotIndexOf(name) ?? 0);
    if (name === EXTENT_NAME) extent = decodeExtentFile(bytes).extent;
    const number = segmentOf(name);
    if (number !== null) segments.unshift({ number, bytes });
  }
  return { snapshotIndex, at: (index) => entryAt(segments, extent, index) };
}

/** Reads backwards, from the newest segment on: the latest batch that begins at or before `index` has the last word. */
function entryAt(segments: readonly Segment[], extent: Extent | null, index: number): ReturnType<DurableLog["at"]> {
  let isLast = true;
  for (const { number, bytes } of segments) {
    for (const placed of batchesOf(number, bytes).reverse()) {
      // A later batch is the record of an earlier one's sync; for the last one that is the extent file.
      const entries = isLast && !isOnRecord(placed, extent) ? [] : placed.batch.entries;
      isLast = false;
      const entry = entries.findLast((each) => each.index <= index);
      if (entry !== undefined) return entry.index === index ? { term: entry.term, hash: entry.checksum } : undefined;
    }
  }
  return undefined;
}

function batchesOf(segment: number, bytes: Uint8Array): BatchEnd[] {
  const batches: BatchEnd[] = [];
  for (let offset = 0; offset < bytes.length; ) {
    const found = decodeBatch(bytes, offset);
    if (found === null || found.batch.segment !== segment || found.batch.syncedBytes !== offset) break;
    batches.push(found);
    offset = found.end;
  }
  return batches;
}

function isOnRecord({ batch, end }: BatchEnd, extent: Extent | null): boolean {
  return (
    extent !== null && (extent.segment > batch.segment || (extent.segment === batch.segment && extent.bytes >= end))
  );
}
