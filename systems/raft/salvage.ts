/**
 * Finds what is usable on a disk whose log or snapshot is damaged, and completes it with a snapshot from another
 * member.
 *
 * A damaged entry is never treated as missing (Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage",
 * 2018): it may have been acknowledged, so the log is not truncated there. The intact batches at the end give the
 * node's term and vote, and the log's last index before them. A snapshot that reaches that index replaces everything
 * earlier. If the last synced batch is damaged, nothing can be salvaged, because a vote may be lost that no peer knows.
 */
import { type DiskHost, readFile } from "../kit/files.ts";
import type { Snapshot } from "./message.ts";
import { EXTENT_NAME, highestSegment, type RecoveredState, replay, segmentName } from "./recovery.ts";
import { snapshotIndexOf } from "./snapshot-file.ts";
import { type Batch, BLOCK_BYTES, decodeBatch, decodeExtentFile } from "./wal-format.ts";

export type Salvage = {
  /** The minimum index of a snapshot that can repair this disk. */
  readonly indexMin: number;
  /** The consecutive intact batches at the end of the log. There is at least one. */
  readonly batches: readonly Batch[];
  readonly segment: number;
};

/** A snapshot that another member has sent for a repair, and that member's term at the time. */
export type RepairSnapshot = { readonly snapshot: Snapshot; readonly term: number };

/**
 * Reads the intact end of a damaged log. Returns null if the end itself may be lost, so that no repair is safe. Rejects
 * with DiskError.
 */
export async function salvage(host: DiskHost, directory: string, names: readonly string[]): Promise<Salvage | null> {
  const read = async (name: string): Promise<Uint8Array> =>
    (await readFile(host, `${directory}/${name}`)) ?? new Uint8Array(0);
  const segment = highestSegment(names);
  const { extent } = decodeExtentFile(await read(EXTENT_NAME));
  const bytes = await read(segmentName(segment));
  const batches = lastBatches(segment, bytes);
  const [first] = batches;
  if (first === undefined || extent === null || extent.segment > segment) return null;
  if (extent.segment === segment && extent.bytes > bytes.length) return null;
  // If entries are kept, require a snapshot that covers the first of them, so that its term shows whether the log
  // agrees with the snapshot.
  const isContinued = batches.some(({ entries }) => entries.some(({ index }) => index > first.lastIndexBefore));
  const snapshots = [batches.at(-1)!.baseIndex, ...names.map((name) => snapshotIndexOf(name) ?? 0)];
  return { indexMin: Math.max(first.lastIndexBefore + (isContinued ? 1 : 0), ...snapshots), batches, segment };
}

/** Returns the intact batches that follow the last damaged block of a segment. */
function lastBatches(segment: number, bytes: Uint8Array): readonly Batch[] {
  let batches: Batch[] = [];
  for (let offset = 0; offset < bytes.length; ) {
    const found = decodeBatch(bytes, offset);
    const isIntact = found !== null && found.batch.segment === segment && found.batch.syncedBytes === offset;
    if (isIntact) batches.push(found.batch);
    else batches = [];
    offset = isIntact ? found.end : offset + BLOCK_BYTES;
  }
  return batches;
}

/**
 * Returns the repaired state: the salvaged batches on top of the peer's snapshot. It adopts the peer's term if that is
 * higher.
 */
export function complete({ batches, segment }: Salvage, { snapshot, term }: RepairSnapshot): RecoveredState {
  const state = replay([{ batches }], snapshot, segment);
  return term > state.hardState.term ? { ...state, hardState: { ...state.hardState, term, vote: 0 } } : state;
}
