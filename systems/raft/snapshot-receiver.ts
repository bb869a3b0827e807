/**
 * Writes an incoming snapshot to a temporary file (`SnapshotDraft`). The leader sends the next chunk only after a
 * reply, so the receiver delays its reply while the disk is behind.
 */
import type { Host } from "../../sim/host.ts";
import type { Message, SnapshotPart, SnapshotReply } from "./message.ts";
import { SnapshotDraft, type SnapshotFolder } from "./snapshot-draft.ts";

export type SnapshotReceiverInit = {
  readonly host: Host;
  readonly folder: SnapshotFolder;
  readonly send: (message: Message) => void;
  /** Called with the error of a failed write. */
  readonly onFailed: (error: unknown) => void;
};

export class SnapshotReceiver {
  readonly #init: SnapshotReceiverInit;
  /** The draft of the latest transfer, the index of its snapshot, and the term of its sender. */
  #current: { readonly draft: SnapshotDraft; readonly index: number; readonly term: number } | null = null;
  /** The drafts of earlier transfers whose files may still exist. */
  readonly #abandoned: Set<SnapshotDraft> = new Set();
  #count = 0;

  constructor(init: SnapshotReceiverInit) {
    this.#init = init;
  }

  /** Abandons any earlier transfer, and returns the draft for the transfer that begins with this chunk. */
  begin({ snapshotIndex: index, term }: SnapshotPart): SnapshotDraft {
    this.#abandon();
    this.#current = { draft: new SnapshotDraft(this.#init.folder, `incoming-${this.#count++}`), index, term };
    return this.#current.draft;
  }

  /**
   * Sends the core's reply to a chunk, and writes the received blocks to disk. If the disk is behind, the reply waits
   * for that write. A handler declared as `sync` may call this.
   */
  reply(message: SnapshotReply): void {
    const { host, send, onFailed } = this.#init;
    const draft = this.#current?.draft;
    const isHeld = draft?.isBacklogged === true;
    if (!isHeld) send(message);
    if (draft === undefined || !(isHeld || draft.hasBlocks)) return;
    host.timers.after(0, () => draft.flush().then(() => (isHeld ? send(message) : undefined), onFailed));
  }

  /**
   * Abandons an incomplete transfer of an earlier term. No leader can continue it, so this only frees its space sooner.
   */
  dropBefore(term: number): void {
    if (this.#current !== null && this.#current.term < term && !this.#current.draft.isFinished) this.#abandon();
  }

  /** Abandons the transfer if the commit index has reached the snapshot's index. Call it after each Raft input. */
  review(commit: number): void {
    if (this.#current !== null && this.#current.index <= commit) this.#abandon();
  }

  /** Returns the draft of the snapshot that the core has decided to install. */
  take(): SnapshotDraft {
    const { draft } = this.#current!; // The core has received the snapshot through `begin`.
    this.#current = null;
    return draft;
  }

  /** Abandons the transfer, and resolves when no file is being written. */
  async close(): Promise<void> {
    this.#abandon();
    await Promise.allSettled([...this.#abandoned].map((draft) => draft.discard()));
  }

  #abandon(): void {
    if (this.#current === null) return;
    const { host, onFailed } = this.#init;
    const draft = this.take();
    this.#abandoned.add(draft);
    host.timers.after(0, () => draft.discard().then(() => void this.#abandoned.delete(draft), onFailed));
  }
}
