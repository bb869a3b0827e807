/**
 * Creates, encodes and compares member records. A record is created by the node that it describes, and is never
 * modified.
 */
import { listOf, type Shape, struct, TEXT, UINT } from "../../kit/shape.ts";
import type { MemberRecord, RecordVersion } from "../membership.ts";

export const VERSION: Shape<RecordVersion> = struct<RecordVersion>({ node: TEXT, epoch: UINT, clock: UINT });
export const NODES: Shape<readonly string[]> = listOf(TEXT);

export const RECORD: Shape<MemberRecord> = {
  size: (record) => record.sizeBytes,
  write: (writer, record) => {
    VERSION.write(writer, record);
    NODES.write(writer, record.activeView);
  },
  read: (reader) => {
    const version = VERSION.read(reader);
    const view = NODES.read(reader);
    if (view.some((peer, i) => i > 0 && view[i - 1]! >= peer)) reader.fail("the neighbours are not ascending.");
    return makeRecord(version, view);
  },
};

/** Creates a member record. `activeView` must be sorted, and is not copied. */
export function makeRecord(version: RecordVersion, activeView: readonly string[]): MemberRecord {
  const { node, epoch, clock } = version;
  return { node, epoch, clock, activeView, sizeBytes: VERSION.size(version) + NODES.size(activeView) };
}

/** The clock value that marks a node as left. No other record of the same epoch can be newer. */
const LEFT_CLOCK = Number.MAX_SAFE_INTEGER;

/** The record that ends an epoch of a node, because the node has left or was forgotten. */
export function leftRecord({ node, epoch }: RecordVersion): MemberRecord {
  return makeRecord({ node, epoch, clock: LEFT_CLOCK }, []);
}

export function hasLeft(version: RecordVersion | undefined): boolean {
  return version?.clock === LEFT_CLOCK;
}

/** Compares two record versions by epoch, then by clock. The result is positive if `a` is newer. */
export function compareVersions(a: RecordVersion, b: RecordVersion): number {
  return a.epoch - b.epoch || a.clock - b.clock;
}

export function equalViews(a: readonly string[], b: readonly string[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
