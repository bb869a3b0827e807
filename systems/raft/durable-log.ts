/**
 * The log that a disk holds durably, read from outside of the node: what a monitor compares with what the node says.
 *
 * It counts what a boot would keep whatever happens next: batches whose sync is itself on record (wal-format.ts), and
 * the latest snapshot. It reads nothing through the node, so that a node that deceives itself does not deceive its
 * monitor.
 */
import { EXTENT_NAME, segmentOf } from "./recovery.ts";
import { snapshotIndexOf } from "./snapshot-file.ts";
import { type Batch, decodeBatch, decodeExtentFile, endOfBatch, type Extent } from "./wal-format.ts";

export type DurableFile = { readonly path: string; readonly bytes: Uint8Array };

export type DurableLog = {
  /** Everything up to here is in a durable snapshot; 0: there is none. */
  readonly snapshotIndex: number;
  /** The entry at an index of the write-ahead log, or undefined. */
  at(index: number): { readonly term: number; readonly hash: number } | undefined;
};

type Segment = { readonly number: number; readonly file: DurableFile };
type BatchEnd = { readonly batch: Batch; readonly end: number };

/** `files` are all durable files below the node's directory, in the order of their names. Few are read. */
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

/** Reads backwards, from the newest segment on: the latest batch that begins at or before `index` has the last word. */
function entryAt(segments: readonly Segment[], extent: Extent | null, index: number): ReturnType<DurableLog["at"]> {
  let isLast = true;
  for (const { number, file } of segments) {
    const { bytes } = file;
    for (const offset of offsetsOf(number, bytes).reverse()) {
      const placed = decodeBatch(bytes, offset);
      if (placed === null) return undefined;
      // A later batch is the record of an earlier one's sync; for the last one that is the extent file.
      const entries = isLast && !isOnRecord(placed, extent) ? [] : placed.batch.entries;
      isLast = false;
      const entry = entries.findLast((each) => each.index <= index);
      if (entry !== undefined) return entry.index === index ? { term: entry.term, hash: entry.checksum } : undefined;
    }
  }
  return undefined;
}

/** Of the batches of a segment, up to the first that is damaged. */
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
