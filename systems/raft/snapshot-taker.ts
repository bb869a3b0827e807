/**
 * Takes the snapshots of an in-memory state machine. It encodes the state into a temporary file (`SnapshotDraft`), in
 * slices, and lets the node handle other events in between. The node's write loop then commits that file.
 *
 * A snapshot never waits for disk space, which it would keep from the log. It is discarded and postponed instead.
 */
import type { Host } from "../../sim/host.ts";
import { hasRoom, isDiskFull, RESERVE_BYTES, withoutWaiting } from "../kit/files.ts";
import type { Applier } from "./applier.ts";
import type { RaftCore } from "./core.ts";
import type { Snapshot } from "./message.ts";
import { inSlices } from "./slices.ts";
import { SnapshotDraft, type SnapshotFolder } from "./snapshot-draft.ts";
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
  /** Called if the snapshot does not fit on the disk, or the state cannot be encoded. It must delay the next attempt. */
  readonly postpone: () => void;
  /** Called with the error of a failed write. */
  readonly onFailed: (error: unknown) => void;
};

/** A snapshot that is complete, but not durable. `appliedBytes` is the value of `Applier.bytes` at its index. */
export type Taken = { readonly snapshot: Snapshot; readonly appliedBytes: number; readonly draft?: SnapshotDraft };

export class SnapshotTaker {
  /** True while a snapshot is being taken: from `start` until the attempt fails or `finish` is called. */
  isBusy: boolean = false;
  /** The encoded snapshot that the node's write loop has yet to commit, or null. */
  taken: Taken | null = null;
  readonly #init: SnapshotTakerInit;
  #attempt: Promise<void> | null = null;

  constructor(init: SnapshotTakerInit) {
    this.#init = init;
  }

  /** Starts to take a snapshot in a later event. A handler declared as `sync` may call this. */
  start(): void {
    this.isBusy = true;
    this.#init.host.timers.after(0, () => {
      this.#attempt = this.#take().catch(this.#init.onFailed);
      return this.#attempt;
    });
  }

  /** Ends the current attempt. Call it when the snapshot in `taken` is durable, or will not be used. */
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

  /**
   * Discards and postpones a snapshot that awaits the write loop. Call it if that loop waits for space for the log, since
   * neither could continue otherwise.
   */
  giveWay(): void {
    const { draft } = this.taken ?? {};
    if (draft === undefined) return;
    this.taken = null;
    this.postponeForSpace();
    this.#attempt = draft.discard().then(() => this.finish(), this.#init.onFailed);
  }

  /** Reports that the snapshot does not fit on the disk, and delays the next attempt. */
  postponeForSpace(): void {
    this.#postpone("raft.snapshot-postponed", "the disk has room for it.");
  }

  /** Every member has the same state, so throwing the error would crash all members at every boot. */
  #postponeForState({ message }: UnstorableStateError): void {
    this.#postpone("raft.state-unstorable", `the state can be stored. ${message}`);
  }

  #postpone(mark: string, until: string): void {
    const { host, postpone } = this.#init;
    host.mark(mark);
    host.log(`The snapshot is postponed, and the log grows until ${until}`, undefined, "warn");
    postpone();
  }

  async #take(): Promise<void> {
    const { folder, applier, isWanted, resume } = this.#init;
    const draft = new SnapshotDraft({ ...folder, host: withoutWaiting(folder.host) }, "taken");
    try {
      if (isWanted()) this.taken = await this.#fill(draft);
    } catch (error) {
      if (isDiskFull(error)) this.postponeForSpace();
      else if (error instanceof UnstorableStateError) this.#postponeForState(error);
      else throw error;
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
    for (const part of inSlices(() => timed(nextPiece), blockBytes)) {
      if (part !== null) draft.add(part);
      else if (!(await this.#pause(draft))) return null;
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
    // Start writing, and wait only if the disk is behind. An error is not lost, because later flushes reject with it.
    const flushed = draft.flush();
    flushed.catch(() => undefined);
    if (draft.isBacklogged) await flushed;
    await host.timers.sleep(0);
    return this.#init.isWanted();
  }

  /** Returns false if the snapshot is no longer wanted, or is postponed to leave disk space for the log. */
  #mayContinue(draft: SnapshotDraft): boolean {
    const { host, isWanted } = this.#init;
    if (hasRoom(host.disk, draft.unsyncedBytes + RESERVE_BYTES / 4)) return isWanted();
    this.postponeForSpace();
    return false;
  }
}
