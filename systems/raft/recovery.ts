/**
 * Recovers a node's state from its files at boot, and decides whether those files can be trusted.
 *
 * Either everything that the node has ever acknowledged is found intact, or the node refuses to participate. A damaged
 * end of the log is dropped only if it cannot have been acknowledged (see wal-format.ts). If both the log and the
 * extent file are damaged, the disk is refused: only one of them is written at a time, so a single crash cannot explain
 * that.
 */
import { concatenate } from "../kit/bytes.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { type DiskHost, readFile } from "../kit/files.ts";
import type { HardState } from "./core.ts";
import type { Entry, Snapshot } from "./message.ts";
import { PIECE_BYTES } from "./pieces.ts";
import { readSnapshot, snapshotIndexOf, snapshotName } from "./snapshot-file.ts";
import { type Batch, BLOCK_BYTES, decodeBatch, decodeExtentFile, type Extent } from "./wal-format.ts";

/**
 * Thrown if a node's files are damaged or missing, so that it may have lost acknowledged state. Unlike after a
 * DiskError, restarting does not help.
 */
export class UntrustedDiskError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "UntrustedDiskError";
  }
}

export type RecoveredState = {
  readonly hardState: HardState;
  readonly snapshot: Snapshot | null;
  /** The log entries after the snapshot. */
  readonly entries: readonly Entry[];
  /** The highest segment number in use. `lastBatch` is the highest batch number. */
  readonly lastSegment: number;
  readonly lastBatch: number;
};

/**
 * A segment file of the write-ahead log. `lastIndexBefore` is the log's last index when the segment was started, so
 * older segments have no valid entry above it.
 */
export type Segment = { readonly number: number; readonly lastIndexBefore: number };

/** A recovered state together with the files that hold it, so that the node can continue to write to them. */
export type RecoveredLog = RecoveredState & {
  /** The segments that are still needed, oldest first. There is at least one. */
  readonly segments: readonly Segment[];
  /** The bytes of the intact batches in the last segment. */
  readonly tail: Uint8Array;
  /** True if the extent file records the whole last segment as synced. */
  readonly isTailSynced: boolean;
};

export const EXTENT_NAME = "extent" as const;
const SEGMENT_DIGITS = 10;

export function segmentName(segment: number): string {
  return `wal-${String(segment).padStart(SEGMENT_DIGITS, "0")}`;
}

export function segmentOf(name: string): number | null {
  return /^wal-\d{10}$/.test(name) ? Number(name.slice("wal-".length)) : null;
}

type Scan = {
  readonly segment: number;
  readonly bytes: Uint8Array;
  readonly batches: readonly Batch[];
  /** The offset in the segment at which the intact batches end. */
  readonly end: number;
  readonly isDamaged: boolean;
};

export type RecoveryOptions = {
  /** The snapshot metadata that a DurableMachine has stored, or null if it has none. Undefined for other machines. */
  readonly stored?: Snapshot | null | undefined;
  /** The size of the blocks in which the snapshot is read. A snapshot of several blocks is not kept in memory. */
  readonly blockBytes?: number;
};

/**
 * Reads the snapshot and the write-ahead log, and writes nothing. Throws UntrustedDiskError for damaged files, and
 * DiskError if the disk fails.
 */
export async function recover(
  host: DiskHost,
  directory: string,
  names: readonly string[],
  { stored, blockBytes = PIECE_BYTES.value }: RecoveryOptions = {},
): Promise<RecoveredLog> {
  const filed = await readLatestSnapshot(host, directory, names, blockBytes);
  if (filed?.isMarker === true && stored !== undefined && (stored?.index ?? 0) < filed.index)
    throw new UntrustedDiskError(`The stored state at entry ${filed.index} is lost or damaged.`);
  const snapshot = stored != null && stored.index > (filed?.index ?? 0) ? stored : filed;
  if (snapshot !== filed) host.mark(snapshot?.isInstalled === true ? "raft.install-resumed" : "raft.save-resumed");
  const extentFile = await readFile(host, `${directory}/${EXTENT_NAME}`);
  const { extent, isIntact } = decodeExtentFile(extentFile ?? new Uint8Array(0));
  if (extent === null) throw new UntrustedDiskError("The extent file is lost or damaged in both slots.");
  const scans = await readSegments({ host, directory, names, snapshot, extent, isExtentIntact: isIntact });
  const state = replay(scans, snapshot, highestSegment(names));
  // `readSegments` returns at least one segment, and each has at least one batch.
  const segments = scans.map(({ segment, batches }) => ({
    number: segment,
    lastIndexBefore: batches[0]!.lastIndexBefore,
  }));
  const { segment, bytes, end } = scans.at(-1)!;
  const isTailSynced = extent.segment === segment && extent.bytes === end && bytes.length === end;
  // An interrupted write can leave a complete batch without its padding, so add the missing zeros.
  const tail = end <= bytes.length ? bytes.subarray(0, end) : concatenate([bytes, new Uint8Array(end - bytes.length)]);
  return { ...state, segments, tail, isTailSynced };
}

export function highestSegment(names: readonly string[]): number {
  return names.reduce((highest, name) => Math.max(highest, segmentOf(name) ?? 0), 0);
}

async function readLatestSnapshot(
  host: DiskHost,
  directory: string,
  names: readonly string[],
  blockBytes: number,
): Promise<Snapshot | null> {
  let index: number | null = null;
  // `names` is sorted, and snapshot names sort by index, so the last match is the newest.
  for (const name of names) index = snapshotIndexOf(name) ?? index;
  if (index === null) return null;
  try {
    return await readSnapshot(host, { directory, index, blockBytes });
  } catch (error) {
    // A snapshot is synced before it is renamed into place, so this is corruption and not a torn write.
    if (error instanceof DecodeError)
      throw new UntrustedDiskError(`${snapshotName(index)} is damaged: ${error.message}`);
    throw error;
  }
}

type SegmentsInput = {
  readonly host: DiskHost;
  readonly directory: string;
  readonly names: readonly string[];
  readonly snapshot: Snapshot | null;
  readonly extent: Extent;
  readonly isExtentIntact: boolean;
};

/**
 * Reads the segments that recovery needs, and returns them oldest first. It goes back from the newest until one starts
 * with a checkpoint or at an index that the snapshot covers.
 */
async function readSegments(input: SegmentsInput): Promise<readonly Scan[]> {
  const { host, directory, names, snapshot, extent } = input;
  const segments = names.map(segmentOf).filter((segment) => segment !== null);
  const scans: Scan[] = [];
  let expected = segments[segments.length - 1] ?? 0;
  for (let at = segments.length - 1; at >= 0; at -= 1) {
    const segment = segments[at]!;
    if (segment !== expected) break;
    expected -= 1;
    const bytes = await readFile(host, `${directory}/${segmentName(segment)}`);
    const scan = scanSegment(segment, bytes ?? new Uint8Array(0));
    const isNewest = at === segments.length - 1;
    checkDamage(scan, isNewest, input);
    // Skip a new segment whose first batch never became durable. Nothing in it was acknowledged.
    if (isNewest && scan.batches.length === 0 && segment > extent.segment && at > 0) {
      host.mark("raft.torn-segment-dropped");
      continue;
    }
    scans.unshift(scan);
    const first = scan.batches[0];
    if (first === undefined) break;
    if (first.isCheckpoint || first.lastIndexBefore <= (snapshot?.index ?? 0)) return scans;
  }
  throw new UntrustedDiskError("The write-ahead log has a gap: a segment that is still needed is missing.");
}

function scanSegment(segment: number, bytes: Uint8Array): Scan {
  const batches: Batch[] = [];
  let end = 0;
  while (end < bytes.length) {
    const found = decodeBatch(bytes, end);
    if (found === null || found.batch.segment !== segment || found.batch.syncedBytes !== end) break;
    const previous = batches[batches.length - 1];
    if (previous !== undefined && found.batch.number !== previous.number + 1) break;
    batches.push(found.batch);
    end = found.end;
  }
  const isDamaged = end < bytes.length;
  if (isDamaged) refuseIfSynced(segment, bytes, end);
  return { segment, bytes, batches, end, isDamaged };
}

/**
 * Throws UntrustedDiskError if an intact batch follows the damage at offset `end`. A batch is written only after its
 * predecessor is synced, so the damage then cannot be a torn write.
 */
function refuseIfSynced(segment: number, bytes: Uint8Array, end: number): void {
  for (let offset = end + BLOCK_BYTES; offset < bytes.length; offset += BLOCK_BYTES) {
    const later = decodeBatch(bytes, offset);
    if (later !== null && later.batch.segment === segment && later.batch.syncedBytes === offset) {
      throw new UntrustedDiskError(`${segmentName(segment)} is damaged at offset ${end}, which was synced.`);
    }
  }
}

function checkDamage(scan: Scan, isNewest: boolean, input: SegmentsInput): void {
  const { host, extent, isExtentIntact } = input;
  const name = segmentName(scan.segment);
  if (extent.segment > scan.segment && isNewest) {
    throw new UntrustedDiskError(`Segment ${extent.segment} is lost: the newest is ${scan.segment}.`);
  }
  if (extent.segment === scan.segment && scan.end < extent.bytes) {
    throw new UntrustedDiskError(`${name} is intact up to ${scan.end}; it was synced up to ${extent.bytes}.`);
  }
  if (!scan.isDamaged) return;
  if (!isNewest)
    throw new UntrustedDiskError(`${name} is damaged at offset ${scan.end}, and was synced before the next began.`);
  if (!isExtentIntact) throw new UntrustedDiskError(`${name} and the extent file are both damaged.`);
  host.mark("raft.torn-tail-dropped");
}

/** Rebuilds the term, vote, commit index and log by replaying the batches in order on top of the snapshot. */
export function replay(
  scans: readonly Pick<Scan, "batches">[],
  snapshot: Snapshot | null,
  lastSegment: number,
): RecoveredState {
  let entries: Entry[] = [];
  let baseIndex = 0;
  let last: Batch | null = null;
  // An installed snapshot replaces all entries that were written before it. Detect those by the batch's base index,
  // because if a segment starts right after the snapshot, no entry is left whose term would reveal a conflict.
  const isReplaced = (batch: Batch): boolean => snapshot?.isInstalled === true && batch.baseIndex < snapshot.index;
  for (const scan of scans) {
    for (const batch of scan.batches) {
      if (last !== null && batch.number !== last.number + 1) {
        throw new UntrustedDiskError(`Batch ${last.number + 1} of the write-ahead log is missing.`);
      }
      if (last === null || batch.isCheckpoint) {
        entries = [];
        baseIndex = batch.lastIndexBefore;
      } else if (isReplaced(last) && !isReplaced(batch)) entries = [];
      ({ entries, baseIndex } = rebase(entries, baseIndex, batch.baseIndex, batch.baseTerm));
      entries = replaceSuffix(entries, baseIndex, batch.entries);
      last = batch;
    }
  }
  if (last === null) throw new UntrustedDiskError("The write-ahead log holds no intact batch.");
  if (isReplaced(last)) entries = [];
  const snapshotIndex = snapshot?.index ?? 0;
  if (last.baseIndex > snapshotIndex) {
    throw new UntrustedDiskError(`Snapshot ${last.baseIndex} is lost: the newest is ${snapshotIndex}.`);
  }
  ({ entries, baseIndex } = rebase(entries, baseIndex, snapshotIndex, snapshot?.term ?? 0));
  if (baseIndex !== snapshotIndex) {
    throw new UntrustedDiskError(`The log begins after ${baseIndex}, the snapshot ends at ${snapshotIndex}.`);
  }
  const commit = Math.max(last.commit, snapshotIndex);
  if (commit > snapshotIndex + entries.length) {
    throw new UntrustedDiskError(
      `Entries up to ${commit} were committed; the log ends at ${snapshotIndex + entries.length}.`,
    );
  }
  const hardState = { term: last.term, vote: last.vote, commit };
  return { hardState, snapshot, entries, lastSegment, lastBatch: last.number };
}

/**
 * Applies a snapshot at `index` to a log. The later entries are kept if the log has the same term at that index, and
 * are discarded otherwise (Raft paper, section 7).
 */
function rebase(
  entries: Entry[],
  baseIndex: number,
  index: number,
  term: number,
): { readonly entries: Entry[]; readonly baseIndex: number } {
  if (index <= baseIndex) return { entries, baseIndex };
  const own = entries[index - baseIndex - 1];
  if (own === undefined || own.term !== term) return { entries: [], baseIndex: index };
  return { entries: entries.slice(index - baseIndex), baseIndex: index };
}

function replaceSuffix(entries: Entry[], baseIndex: number, added: readonly Entry[]): Entry[] {
  let next = entries;
  for (const entry of added) {
    // A later snapshot covers this entry, but writing it still truncated all the entries after it.
    if (entry.index <= baseIndex) {
      next = [];
      continue;
    }
    const position = entry.index - baseIndex - 1;
    if (position > next.length)
      throw new UntrustedDiskError(`Entry ${entry.index - 1} is missing in the write-ahead log.`);
    if (position < next.length) next = next.slice(0, position);
    next.push(entry);
  }
  return next;
}
