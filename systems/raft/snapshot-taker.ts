/**
 * Takes the snapshots of a state machine in memory. It encodes the state into a draft, in slices, and lets the
 * node handle other events in between. The node's write loop then makes the draft its snapshot.
 */
import type { Host } from "../../sim/host.ts";
import { hasRoom, RESERVE_BYTES } from "../kit/files.ts";
import type { Applier } from "./applier.ts";
import type { RaftCore } from "./core.ts";
import type { Snapshot } from "./message.ts";
import { BACKLOG_BLOCKS_MAX, SnapshotDraft, type SnapshotFolder } from "./snapshot-draft.ts";
import type { SnapshotTurns } from "./snapshot-turns.ts";
import { UnstorableStateError } from "./state-machine.ts";

export type SnapshotTakerInit = {
  readonly host: Host;
  readonly folder: SnapshotFolder;
  readonly core: RaftCore;
  readonly applier: Applier;
  readonly turns: SnapshotTurns | null;
  /** Returns false if the node has stopped, or is about to install another snapshot. */
  readonly isWanted: () => boolean;
  /** Called when entries may be applied again, and when an attempt has ended. */
  readonly resume: () => void;
  /** Called if the snapshot does not fit on the disk, or the state cannot be encoded. */
  readonly postpone: () => void;
  /** Called with the error of a failed write. */
  readonly onFailed: (error: unknown) => void;
};

/** A snapshot that is complete, but not durable. `appliedBytes` is the value of `Applier.bytes` at its index. */
export type Taken = { readonly snapshot: Snapshot; readonly appliedBytes: number; readonly draft?: SnapshotDraft };

/**
 * A slice has the work of one block at first, and then this share of all the work before it, up to the backlog of a
 * draft. A busy node gets only one slice in each turn of its event loop, so with small slices throughout, a large
 * snapshot would take many times as long.
 */
const SLICE_SHARE = 1 / 16;

export class SnapshotTaker {
  /** True from `start` until the attempt has failed, or `finish` is called. */
  isBusy: boolean = false;
  /** The snapshot that waits for the write loop, or null. */
  taken: Taken | null = null;
  readonly #init: SnapshotTakerInit;
  #attempt: Promise<void> | null = null;

  constructor(init: SnapshotTakerInit) {
    this.#init = init;
  }

  /** Starts to take a snapshot in a later event. A synchronous handler may call this. */
  start(): void {
    this.isBusy = true;
    this.#init.host.timers.after(0, () => {
      this.#attempt = this.#take().catch(this.#init.onFailed);
      return this.#attempt;
    });
  }

  /** Called when `taken` is durable, or will not be used. */
  finish(): void {
    this.isBusy = false;
    this.taken = null;
    this.#init.turns?.finish();
  }

  /** Waits for the end of an attempt, and discards its result. Call it only while `isWanted` returns false. */
  async cancel(): Promise<void> {
    await this.#attempt;
    if (this.taken === null) return;
    await this.taken.draft?.discard();
    this.finish();
  }

  async #take(): Promise<void> {
    const { host, folder, applier, isWanted, resume, postpone } = this.#init;
    const draft = new SnapshotDraft(folder, "taken");
    try {
      if (isWanted()) this.taken = await this.#fill(draft);
    } catch (error) {
      // Throwing would crash every member, again at every boot.
      if (!(error instanceof UnstorableStateError)) throw error;
      host.mark("raft.state-unstorable");
      const message = `The snapshot is postponed, and the log grows until the state can be stored. ${error.message}`;
      host.log(message, undefined, "warn");
      postpone();
    }
    if (this.taken === null) {
      applier.endCapture();
      await draft.discard();
      this.finish();
    }
    resume();
  }

  /** Encodes the state into the draft. Resolves with null if the snapshot is postponed, or no longer wanted. */
  async #fill(draft: SnapshotDraft): Promise<Taken | null> {
    const { folder, core, applier, turns, resume } = this.#init;
    const { blockBytes } = folder;
    const timed = <T>(work: () => T): T => (turns === null ? work() : turns.run(work));
    const { index, term, appliedBytes, nextPiece } = await timed(() => applier.capture(core, blockBytes));
    let work = 0;
    let sliceEnd = blockBytes;
    for (let piece = timed(nextPiece); piece !== null; piece = timed(nextPiece)) {
      // An empty piece stands for the work of a block, and a long one is added in blocks.
      for (let at = 0; at === 0 || at < piece.length; at += blockBytes) {
        const part = piece.length <= blockBytes ? piece : piece.subarray(at, at + blockBytes);
        draft.add(part);
        work += part.length || blockBytes;
        if (work < sliceEnd) continue;
        sliceEnd = work + Math.max(blockBytes, Math.min(SLICE_SHARE * work, BACKLOG_BLOCKS_MAX * blockBytes));
        if (!(await this.#pause(draft))) return null;
      }
    }
    applier.endCapture();
    const data = draft.finish();
    if (!this.#mayContinue(draft)) return null;
    if (draft.hasBlocks) resume();
    await draft.flush();
    return { snapshot: { index, term, data, checksum: data.checksum() }, appliedBytes, draft };
  }

  /** Lets other events run, and the disk catch up. Resolves with false if the attempt must end. */
  async #pause(draft: SnapshotDraft): Promise<boolean> {
    const { host } = this.#init;
    if (!this.#mayContinue(draft)) return false;
    host.mark("raft.snapshot-slice");
    // A later `flush` reports the failure of this one.
    const flushed = draft.flush();
    flushed.catch(() => undefined);
    if (draft.isBacklogged) await flushed;
    await host.timers.sleep(0);
    return this.#init.isWanted();
  }

  /** Postpones a snapshot that does not fit on the disk, because it would use up the space that the log still has. */
  #mayContinue(draft: SnapshotDraft): boolean {
    const { host, isWanted, postpone } = this.#init;
    if (hasRoom(host.disk, draft.unsyncedBytes + RESERVE_BYTES / 4)) return isWanted();
    postpone();
    return false;
  }
}
