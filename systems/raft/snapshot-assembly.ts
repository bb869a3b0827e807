/** Reassembles a snapshot from its chunks. It accepts them only in order, and handles one transfer at a time. */
import { Chunks } from "./chunks.ts";
import type { Snapshot, SnapshotPart } from "./message.ts";
import { SNAPSHOT_BYTES_MAX } from "./options.ts";
import type { SnapshotData } from "./snapshot-data.ts";

/** Collects the chunks of one incoming snapshot. */
export type SnapshotSink = { add(bytes: Uint8Array): void; finish(): SnapshotData };

type Transfer = { readonly first: SnapshotPart; readonly sink: SnapshotSink; received: number };

export type AssemblyStep = {
  /** The byte offset of the chunk that is expected next, or the snapshot's size once it is complete. */
  readonly nextOffset: number;
  readonly complete: Snapshot | null;
  /** True if all bytes have arrived, but do not match the announced checksum. */
  readonly isDamaged: boolean;
};

/** Returns the fields of a message that carries the chunk of a snapshot at `offset`. */
export function partOf(
  { index, term, checksum, data }: Snapshot,
  { offset, chunkBytes }: { readonly offset: number; readonly chunkBytes: number },
): Omit<SnapshotPart, "from" | "to" | "term"> {
  const end = offset + chunkBytes;
  return {
    snapshotIndex: index,
    snapshotTerm: term,
    snapshotChecksum: checksum,
    totalBytes: data.length,
    offset,
    data: data instanceof Chunks ? data.read(offset, end) : data.placeholder(offset, end),
  };
}

export class SnapshotAssembly {
  readonly #sinkFor: (first: SnapshotPart) => SnapshotSink;
  #transfer: Transfer | null = null;

  /** `sinkFor` is called with the first chunk of each transfer. By default, the data is collected in memory. */
  constructor(sinkFor: (first: SnapshotPart) => SnapshotSink = memorySink) {
    this.#sinkFor = sinkFor;
  }

  add(chunk: SnapshotPart): AssemblyStep {
    const transfer = this.#transferOf(chunk);
    if (transfer === null) return { nextOffset: 0, complete: null, isDamaged: false };
    if (chunk.offset === transfer.received) {
      transfer.sink.add(chunk.data);
      transfer.received += chunk.data.length;
    }
    const { first, sink, received } = transfer;
    if (received < first.totalBytes) return { nextOffset: received, complete: null, isDamaged: false };
    this.#transfer = null;
    const data = sink.finish();
    if (data.checksum() !== first.snapshotChecksum) return { nextOffset: 0, complete: null, isDamaged: true };
    const complete = { index: first.snapshotIndex, term: first.snapshotTerm, data, checksum: first.snapshotChecksum };
    return { nextOffset: first.totalBytes, complete, isDamaged: false };
  }

  /**
   * Returns the transfer that a chunk belongs to, and starts a new transfer for a first chunk. Returns null if the
   * sender must restart from offset 0.
   */
  #transferOf(chunk: SnapshotPart): Transfer | null {
    const isInside = chunk.offset + chunk.data.length <= chunk.totalBytes && chunk.totalBytes <= SNAPSHOT_BYTES_MAX;
    if (!isInside) return null;
    if (this.#transfer !== null && isSameTransfer(this.#transfer.first, chunk)) return this.#transfer;
    if (chunk.offset !== 0) return null;
    this.#transfer = { first: chunk, sink: this.#sinkFor(chunk), received: 0 };
    return this.#transfer;
  }
}

function memorySink(): SnapshotSink {
  const parts: Uint8Array[] = [];
  return { add: (bytes) => void parts.push(bytes), finish: () => new Chunks(parts) };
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
