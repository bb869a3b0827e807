/**
 * The durable storage of a Raft node: a write-ahead log in segments, the latest snapshot, and the extent file, which
 * records how far the log is synced.
 *
 * Each call must be awaited before the next. A crash then interrupts at most one write, which recovery relies on. A
 * call that rejects leaves the storage unusable, and the node must restart.
 *
 * Reads are retried after EIO, and writes wait while the disk is full (kit/files.ts). A leader that waits cannot
 * append, and so loses its leadership. Any other error rejects, in particular a failed sync.
 *
 * The directory contains `identity` (written once, as the last step of formatting), `extent`, `wal-<number>`,
 * `snapshot-<index>`, and temporarily `backlog-<number>` (backlog.ts) and the drafts of snapshots (snapshot-draft.ts).
 */
import type { File } from "../../sim/host.ts";
import { ByteWriter } from "../kit/bytes.ts";
import { openChecksum, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import {
  commitTemporary,
  type DiskHost,
  fits,
  listFolder,
  type Place,
  readFile,
  removeFile,
  replaceFile,
  waitForRoom,
  whenFull,
  writeDurably,
  writeTemporaryIfRoom,
} from "../kit/files.ts";
import { ReusedBuffer } from "../kit/reused-buffer.ts";
import { BACKLOG_PREFIX } from "./backlog.ts";
import type { HardState, UnsavedState } from "./core.ts";
import type { Entry, NodeId, Snapshot } from "./message.ts";
import { PIECE_BYTES } from "./pieces.ts";
import {
  EXTENT_NAME,
  type RecoveredLog,
  type RecoveredState,
  recover,
  type Segment,
  segmentName,
  segmentOf,
  UntrustedDiskError,
} from "./recovery.ts";
import { complete, type RepairSnapshot, salvage } from "./salvage.ts";
import { FiledData, withoutLongData } from "./snapshot-data.ts";
import type { SnapshotDraft } from "./snapshot-draft.ts";
import { encodeSnapshot, snapshotIndexOf, snapshotName } from "./snapshot-file.ts";
import {
  type Batch,
  BLOCK_BYTES,
  encodeBatch,
  encodeExtentFile,
  encodeSlot,
  SLOT_BYTES,
  SLOT_STRIDE,
} from "./wal-format.ts";

export type StorageInit = {
  readonly host: DiskHost;
  /** The folder of the node's files: an absolute path directly below "/". */
  readonly directory: string;
  /** The member id that the disk must have. An empty disk is formatted with this id. */
  readonly nodeId: NodeId;
  /** If true, a disk with another member id is accepted, and the node takes that id. Default: false. */
  readonly isNamedByDisk?: boolean;
  readonly segmentBytes: number;
  /** The size from which the data of a snapshot is left in its file, and read in blocks. Default: `PIECE_BYTES`. */
  readonly blockBytes?: number;
  /**
   * True on the cluster's first boot, the only time that an empty disk may be formatted. Later, an empty disk means
   * that data was lost.
   */
  readonly isClusterFirst: boolean;
  /** The snapshot with which a newly formatted disk starts. By default, it starts with an empty log. */
  readonly first?: Snapshot;
  /**
   * The metadata (marker) of the state that a DurableMachine has stored, or null if it has none. Absent for other state
   * machines.
   */
  readonly stored?: Snapshot | null;
  /**
   * Used instead of `first` for a DurableMachine. It initializes the machine's state when the disk is formatted, and
   * resolves with the metadata of that state, or undefined if it is empty.
   */
  readonly format?: () => Promise<Snapshot | undefined>;
  /** Called when the log or the snapshot is found damaged, before any repair. */
  readonly onDamage?: (reason: string) => void;
  /**
   * Fetches a snapshot with an index of at least `indexMin` from another member, to repair damaged files. If absent, a
   * damaged disk is refused.
   */
  readonly repair?: (wanted: { readonly owner: NodeId; readonly indexMin: number }) => Promise<RepairSnapshot>;
};

export type OpenedStorage = {
  /** The member id that is stored on the disk. */
  readonly nodeId: NodeId;
  readonly storage: Storage;
  readonly hardState: HardState;
  readonly snapshot: Snapshot | null;
  readonly entries: readonly Entry[];
};

export const IDENTITY_NAME: string = "identity";
const IDENTITY_BYTES = 6;
const FIRST: RecoveredState = {
  hardState: { term: 0, vote: 0, commit: 0 },
  snapshot: null,
  entries: [],
  lastSegment: 0,
  lastBatch: 0,
};

/**
 * Recovers or formats a node's storage. It rewrites the data that is not known to be synced, because a read may have
 * returned dirty pages from an earlier process whose sync failed. Throws UntrustedDiskError if the node must not
 * participate, and DiskError if the disk fails.
 */
export async function openStorage(init: StorageInit): Promise<OpenedStorage> {
  const { host, directory, nodeId } = init;
  const names = await listFolder(host.disk, directory);
  const identity = names === null ? null : await readFile(host, `${directory}/${IDENTITY_NAME}`);
  const isEmpty = identity === null;
  if (isEmpty && !init.isClusterFirst) {
    throw new UntrustedDiskError("The disk holds no identity, although this is not the first boot of the cluster.");
  }
  if (isEmpty && names === null) await waitForRoom(host, () => host.disk.mkdir(directory));
  const owner = isEmpty ? nodeId : ownerOf(identity);
  if (owner !== nodeId && init.isNamedByDisk !== true)
    throw new UntrustedDiskError(`The disk belongs to node ${owner}, this is node ${nodeId}.`);
  const first = isEmpty && init.format !== undefined ? await init.format() : init.first;
  const recovered = isEmpty ? firstState(first) : await recoverOrRepair(init, owner, names ?? []);
  const storage = await (isLog(recovered)
    ? Storage.resume(init, recovered, names ?? [])
    : Storage.begin(init, recovered, names ?? []));
  if (isEmpty) {
    await host.disk.syncDir("/");
    await replaceFile(host, { folder: directory, name: IDENTITY_NAME }, encodeIdentity(nodeId));
  }
  const { hardState, entries } = recovered;
  const snapshot = recovered.snapshot && withoutLongData(recovered.snapshot, init.blockBytes ?? PIECE_BYTES.value);
  return { nodeId: owner, storage, hardState, snapshot, entries };
}

/**
 * Returns the member id that is stored in the folder, or null if there is none. Throws UntrustedDiskError if it is
 * damaged, and DiskError if the disk fails.
 */
export async function readOwner(host: DiskHost, directory: string): Promise<NodeId | null> {
  const identity = await readFile(host, `${directory}/${IDENTITY_NAME}`);
  return identity && ownerOf(identity);
}

/**
 * Recovers the state as a boot would, but writes nothing. Throws UntrustedDiskError if the files cannot be trusted, and
 * DiskError if the disk fails.
 */
export async function verifyStorage(
  host: DiskHost,
  directory: string,
  nodeId: NodeId,
  stored?: Snapshot | null,
): Promise<RecoveredState> {
  const owner = await readOwner(host, directory);
  if (owner === null) throw new UntrustedDiskError("The log or its identity is missing.");
  if (owner !== nodeId) throw new UntrustedDiskError(`The disk belongs to node ${owner}, this is node ${nodeId}.`);
  return await recover(host, directory, await host.disk.list(directory), { stored });
}

/**
 * Returns true if the state was read from existing files. Returns false for a new or repaired state, which must still
 * be written.
 */
function isLog(state: RecoveredState): state is RecoveredLog {
  return "segments" in state;
}

function firstState(snapshot: Snapshot | undefined): RecoveredState {
  if (snapshot === undefined) return FIRST;
  return { ...FIRST, snapshot, hardState: { term: snapshot.term, vote: 0, commit: snapshot.index } };
}

async function recoverOrRepair(init: StorageInit, owner: NodeId, names: readonly string[]): Promise<RecoveredState> {
  const { host, directory, repair } = init;
  try {
    return await recover(host, directory, names, init);
  } catch (error) {
    if (error instanceof UntrustedDiskError) init.onDamage?.(error.message);
    if (!(error instanceof UntrustedDiskError) || repair === undefined) throw error;
    const left = await salvage(host, directory, names);
    if (left === null) throw error;
    const repaired = complete(left, await repair({ owner, indexMin: left.indexMin }));
    // Write the new log before the snapshot. After a crash in between, the missing snapshot triggers another repair. In
    // the other order, the old log could appear intact together with the new snapshot.
    await writeCheckpoint(init, repaired);
    return repaired;
  }
}

/**
 * Starts the next segment with a checkpoint, which is a batch that contains the whole log. Resolves with its size in
 * bytes.
 */
async function writeCheckpoint({ host, directory }: StorageInit, recovered: RecoveredState): Promise<number> {
  const { snapshot, entries, hardState, lastSegment, lastBatch } = recovered;
  const { index = 0, term = 0 } = snapshot ?? {};
  const bytes = encodeBatch({
    segment: lastSegment + 1,
    number: lastBatch + 1,
    syncedBytes: 0,
    isCheckpoint: true,
    ...hardState,
    baseIndex: index,
    baseTerm: term,
    lastIndexBefore: index,
    entries,
  });
  await replaceFile(host, { folder: directory, name: segmentName(lastSegment + 1) }, bytes);
  return bytes.length;
}

function writeSnapshot(init: StorageInit, snapshot: Snapshot): Promise<void> {
  return replaceFile(init.host, placeOf(init, snapshot), encodeSnapshot(snapshot).blocks(PIECE_BYTES.value));
}

function placeOf({ directory }: StorageInit, { index }: Snapshot): Place {
  return { folder: directory, name: snapshotName(index) };
}

/**
 * Removes all files of a node. The identity is removed first, so that a partly erased folder belongs to no member after
 * a crash.
 */
export async function discardStorage(host: DiskHost, directory: string): Promise<void> {
  const names = await listFolder(host.disk, directory);
  if (names === null) return;
  if (names.includes(IDENTITY_NAME)) {
    await removeFile(host.disk, `${directory}/${IDENTITY_NAME}`);
    await host.disk.syncDir(directory);
  }
  for (const name of names) if (name !== IDENTITY_NAME) await removeFile(host.disk, `${directory}/${name}`);
  await host.disk.syncDir(directory);
}

function encodeIdentity(nodeId: NodeId): Uint8Array {
  const writer = new ByteWriter(IDENTITY_BYTES);
  writer.skip(4);
  writer.u16(nodeId);
  return sealChecksum(writer.finish());
}

function ownerOf(bytes: Uint8Array): NodeId {
  try {
    return openChecksum(bytes).u16();
  } catch (error) {
    if (error instanceof DecodeError) throw new UntrustedDiskError(`The identity is damaged: ${error.message}`);
    throw error;
  }
}

export class Storage {
  /** Called whenever a write of the log finds the disk full, before it waits. */
  onLogFull: () => void = () => {};
  readonly #init: StorageInit;
  /** The host through which the log is written. */
  readonly #logHost: DiskHost;
  /** The segments of the log, oldest first. New batches are appended to the last. */
  readonly #segments: Segment[];
  /** A reusable buffer for encoding a batch. Most batches fit in one block, and only one is written at a time. */
  readonly #block: Uint8Array = new Uint8Array(BLOCK_BYTES);
  readonly #buffer = new ReusedBuffer();
  readonly #bufferOf = (length: number): Uint8Array =>
    length === BLOCK_BYTES ? this.#block : this.#buffer.take(length);
  readonly #slotBytes: Uint8Array = new Uint8Array(SLOT_BYTES);
  #file: File;
  #extentFile: File;
  // The size of the current segment. Invariant: the segment is synced up to this offset whenever no call is in
  // progress.
  #offset: number;
  #slot = 0;
  #batchNumber: number;
  #lastIndex: number;
  #base: { readonly index: number; readonly term: number };

  private constructor(init: StorageInit, state: StorageState) {
    this.#init = init;
    this.#logHost = whenFull(init.host, () => this.onLogFull());
    this.#segments = [...state.segments];
    this.#file = state.file;
    this.#extentFile = state.extentFile;
    this.#offset = state.offset;
    this.#batchNumber = state.batchNumber;
    this.#lastIndex = state.lastIndex;
    this.#base = state.base;
  }

  /** Writes a new or repaired state as a snapshot and a fresh segment, and then removes the older files. */
  static async begin(init: StorageInit, recovered: RecoveredState, oldNames: readonly string[]): Promise<Storage> {
    const { host, directory } = init;
    const { snapshot } = recovered;
    if (snapshot !== null) await writeSnapshot(init, snapshot);
    const segment = recovered.lastSegment + 1;
    const offset = await writeCheckpoint(init, recovered);
    await replaceFile(host, { folder: directory, name: EXTENT_NAME }, encodeExtentFile({ segment, bytes: offset }));
    for (const name of oldNames)
      if (isObsolete(name, segment, snapshot?.index ?? 0)) await removeFile(host.disk, `${directory}/${name}`);
    const segments = [{ number: segment, lastIndexBefore: 0 }];
    return Storage.#open(init, recovered, { segments, offset, batchNumber: recovered.lastBatch + 1 });
  }

  /**
   * Continues with the files of an earlier boot. Only the last segment may have unsynced data and need rewriting, so
   * this needs free space for at most one segment. A snapshot is synced before it is renamed, and a segment before the
   * next is started.
   */
  static async resume(init: StorageInit, recovered: RecoveredLog, names: readonly string[]): Promise<Storage> {
    const { host, directory } = init;
    const { snapshot, segments, tail, isTailSynced, lastBatch } = recovered;
    const segment = segments.at(-1)!.number;
    // Write the snapshot file if it is missing. A DurableMachine saves its state before that file is written, and the
    // node may have crashed in between.
    if (snapshot !== null && !names.includes(snapshotName(snapshot.index))) await writeSnapshot(init, snapshot);
    // Make the directory entries of the recovered files durable before removing the files that they replace.
    await host.disk.syncDir(directory);
    for (const name of names) {
      const isTorn = (segmentOf(name) ?? 0) > segment;
      if (isTorn || isObsolete(name, segments[0]!.number, snapshot?.index ?? 0))
        await removeFile(host.disk, `${directory}/${name}`);
    }
    if (!isTailSynced) await replaceFile(host, { folder: directory, name: segmentName(segment) }, tail);
    const offset = tail.length;
    await replaceFile(host, { folder: directory, name: EXTENT_NAME }, encodeExtentFile({ segment, bytes: offset }));
    return Storage.#open(init, recovered, { segments, offset, batchNumber: lastBatch });
  }

  /** Closes the files, so that the same process can open the folder again. No write may be in progress. */
  async close(): Promise<void> {
    await this.#file.close();
    await this.#extentFile.close();
  }

  static async #open(
    init: StorageInit,
    { snapshot, entries }: RecoveredState,
    log: Pick<StorageState, "segments" | "offset" | "batchNumber">,
  ): Promise<Storage> {
    const { host, directory } = init;
    const file = await host.disk.open(`${directory}/${segmentName(log.segments.at(-1)!.number)}`);
    const extentFile = await host.disk.open(`${directory}/${EXTENT_NAME}`);
    const base = { index: snapshot?.index ?? 0, term: snapshot?.term ?? 0 };
    return new Storage(init, { ...log, file, extentFile, lastIndex: base.index + entries.length, base });
  }

  /**
   * Appends a batch to the log and syncs it. The batch also records that all earlier batches are synced, so those may
   * then be acknowledged. Rejects with DiskError.
   */
  save(unsaved: UnsavedState): Promise<void> {
    return this.#offset < this.#init.segmentBytes ? this.#append(unsaved) : this.#appendToNextSegment(unsaved);
  }

  #append(unsaved: UnsavedState): Promise<void> {
    const bytes = encodeBatch(this.#batchOf(unsaved), this.#bufferOf);
    const offset = this.#offset;
    this.#offset += bytes.length;
    return writeDurably(this.#logHost, this.#file, offset, bytes);
  }

  #batchOf(unsaved: UnsavedState): Batch {
    const { term, vote, commit, entries, lastIndex } = unsaved;
    const lastIndexBefore = this.#lastIndex;
    this.#batchNumber += 1;
    this.#lastIndex = lastIndex;
    return {
      segment: this.#current.number,
      number: this.#batchNumber,
      syncedBytes: this.#offset,
      isCheckpoint: false,
      term,
      vote,
      commit,
      baseIndex: this.#base.index,
      baseTerm: this.#base.term,
      lastIndexBefore,
      entries,
    };
  }

  get #current(): Segment {
    return this.#segments[this.#segments.length - 1]!;
  }

  async #appendToNextSegment(unsaved: UnsavedState): Promise<void> {
    const { host, directory } = this.#init;
    const number = this.#current.number + 1;
    const path = `${directory}/${segmentName(number)}`;
    const file = await waitForRoom(this.#logHost, () => host.disk.open(path, { create: true }));
    await this.#file.close();
    host.mark("raft.segment-changed");
    this.#segments.push({ number, lastIndexBefore: this.#lastIndex });
    this.#file = file;
    this.#offset = 0;
    await this.#append(unsaved);
    // The directory entry of the new segment must be durable too.
    await host.disk.syncDir(directory);
  }

  /**
   * Records in the extent file that all saved batches are synced. The last batch may be acknowledged only after this.
   * Rejects with DiskError.
   */
  confirm(): Promise<void> {
    this.#slot = 1 - this.#slot;
    const slot = encodeSlot({ segment: this.#current.number, bytes: this.#offset }, this.#slotBytes);
    return writeDurably(this.#logHost, this.#extentFile, this.#slot * SLOT_STRIDE, slot);
  }

  /**
   * Makes a snapshot durable, and removes the previous snapshot and the segments that the new snapshot covers. Data
   * that is not in memory must be in `draft`. Rejects with DiskError.
   */
  async saveSnapshot(snapshot: Snapshot, draft?: SnapshotDraft): Promise<void> {
    if (snapshot.data instanceof FiledData) await draft!.seal(snapshot).then(() => draft!.commit(snapshot));
    else await writeSnapshot(this.#init, snapshot);
    await this.#replaceSnapshot(snapshot);
  }

  /**
   * Like `saveSnapshot`, but if the disk is too full, it removes what it has written and resolves with false. `draft`
   * must not wait for space. `onWritten` is called when the file is complete, and before it takes effect.
   */
  async saveSnapshotIfRoom(snapshot: Snapshot, draft: SnapshotDraft, onWritten: () => void): Promise<boolean> {
    const { host } = this.#init;
    const place = placeOf(this.#init, snapshot);
    const isFiled = snapshot.data instanceof FiledData;
    const isWritten = await (isFiled
      ? fits(() => draft.seal(snapshot))
      : writeTemporaryIfRoom(host, place, encodeSnapshot(snapshot).blocks(PIECE_BYTES.value)));
    if (!isWritten) return await draft.discard().then(() => false);
    onWritten();
    await (isFiled ? draft.commit(snapshot) : commitTemporary(host, place));
    await this.#replaceSnapshot(snapshot);
    return true;
  }

  /** Removes the files that a durable snapshot has made obsolete. */
  async #replaceSnapshot(snapshot: Snapshot): Promise<void> {
    const { host, directory } = this.#init;
    const olderIndex = this.#base.index;
    this.#base = { index: snapshot.index, term: snapshot.term };
    if (olderIndex > 0 && olderIndex !== snapshot.index) {
      await removeFile(host.disk, `${directory}/${snapshotName(olderIndex)}`);
    }
    // A segment is obsolete if the snapshot covers the whole log as it was when the next segment started.
    while (this.#segments.length > 1 && this.#segments[1]!.lastIndexBefore <= snapshot.index) {
      const [oldest] = this.#segments.splice(0, 1);
      await removeFile(host.disk, `${directory}/${segmentName(oldest!.number)}`);
    }
  }
}

type StorageState = {
  readonly segments: readonly Segment[];
  readonly file: File;
  readonly extentFile: File;
  readonly offset: number;
  readonly batchNumber: number;
  readonly lastIndex: number;
  readonly base: { readonly index: number; readonly term: number };
};

function isObsolete(name: string, segment: number, snapshotIndex: number): boolean {
  const oldSegment = segmentOf(name);
  const oldSnapshot = snapshotIndexOf(name);
  return (
    (oldSegment !== null && oldSegment < segment) ||
    (oldSnapshot !== null && oldSnapshot < snapshotIndex) ||
    name.startsWith(BACKLOG_PREFIX) ||
    name.endsWith(".tmp")
  );
}
