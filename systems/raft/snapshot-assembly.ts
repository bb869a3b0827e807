/** Puts the chunks of a snapshot together, in order, one transfer at a time. */
import { Chunks } from "./chunks.ts";
import type { Snapshot, SnapshotPart } from "./message.ts";

/** A larger snapshot is refused, unless it is for a DurableMachine (image-receiver.ts). */
export const SNAPSHOT_BYTES_MAX: number = 268_435_456;

type Transfer = { readonly first: SnapshotPart; readonly parts: Uint8Array[]; received: number };

export type AssemblyStep = {
  /** Where the next chunk has to begin; the length of the whole once it is complete. */
  readonly nextOffset: number;
  readonly complete: Snapshot | null;
  /** All bytes came, but they are not what the leader announced. */
  readonly isDamaged: boolean;
};

/** What a message says that carries the bytes of a snapshot from `offset` on. */
export function partOf(
  { index, term, checksum, data }: Snapshot,
  { offset, chunkBytes }: { readonly offset: number; readonly chunkBytes: number },
): Omit<SnapshotPart, "from" | "to" | "term"> {
  return {
    snapshotIndex: index,
    snapshotTerm: term,
    snapshotChecksum: checksum,
    totalBytes: data.length,
    offset,
    data: data.read(offset, offset + chunkBytes),
  };
}

export class SnapshotAssembly {
  #transfer: Transfer | null = null;

  add(chunk: SnapshotPart): AssemblyStep {
    const transfer = this.#transferOf(chunk);
    if (transfer === null) return { nextOffset: 0, complete: null, isDamaged: false };
    if (chunk.offset === transfer.received) {
      transfer.parts.push(chunk.data);
      transfer.received += chunk.data.length;
    }
    const { first, parts, received } = transfer;
    if (received < first.totalBytes) return { nextOffset: received, complete: null, isDamaged: false };
    this.#transfer = null;
    const data = new Chunks(parts);
    if (data.checksum() !== first.snapshotChecksum) return { nextOffset: 0, complete: null, isDamaged: true };
    const complete = { index: first.snapshotIndex, term: first.snapshotTerm, data, checksum: first.snapshotChecksum };
    return { nextOffset: first.totalBytes, complete, isDamaged: false };
  }

  /** The transfer that a chunk belongs to, a new one for a first chunk, or null: begin again. */
  #transferOf(chunk: SnapshotPart): Transfer | null {
    const isInside = chunk.offset + chunk.data.length <= chunk.totalBytes && chunk.totalBytes <= SNAPSHOT_BYTES_MAX;
    if (!isInside) return null;
    if (this.#transfer !== null && isSameTransfer(this.#transfer.first, chunk)) return this.#transfer;
    if (chunk.offset !== 0) return null;
    this.#transfer = { first: chunk, parts: [], received: 0 };
    return this.#transfer;
  }
}

export function isSameTransfer(a: SnapshotPart, b: SnapshotPart): boolean {
  return (
    a.from === b.from &&
    a.term === b.term &&
    a.snapshotIndex === b.snapshotIndex &&
    a.snapshotTerm === b.snapshotTerm &&
    a.snapshotChecksum === b.snapshotChecksum &&
    a.totalBytes === b.totalBytes
  );
}
