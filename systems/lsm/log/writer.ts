/** The write path: batches wait in a queue, go to the log in groups, and then become visible in the memtable. */
import { invalid } from "../../storage/arguments.ts";
import { assertInvariant } from "../../storage/invariant.ts";
import type { CommitRecord } from "../../../checkers/storage/record.ts";
import type { Channel } from "../../../sim/host.ts";
import { concatenate } from "../../kit/bytes.ts";
import type { Background } from "../compaction/background.ts";
import { QUEUE_BATCHES_MAX, QUEUE_BYTES_MAX, RANGE_DELETES_MAX } from "../options.ts";
import type { Tree } from "../tree.ts";
import { type Batch, changesOf, sealFrame } from "./batch.ts";
import type { Logs } from "./logs.ts";

const GROUP_BYTES_MAX = 1_048_576;
/**
 * While background work is running, the writer yields to it after every `sliceBytes / SLICE_FRACTION` bytes written.
 */
const SLICE_FRACTION = 4;

/** What the writer must do after a batch, before it acknowledges it. `freeze` queues the memtable for a flush. */
export type FollowUp = "nothing" | "sync" | "freeze";

type Request = {
  readonly batch: Batch | null;
  readonly followUp: FollowUp;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
};

export class Writer {
  readonly #tree: Tree;
  readonly #logs: Logs;
  readonly #background: Background;
  readonly #commits: Channel<CommitRecord>;
  #queue: Request[] = [];
  #queuedBytes = 0;
  #queuedRangeDeletes = 0;
  #isWriting = false;
  #bytesSinceYield = 0;

  constructor(tree: Tree, logs: Logs, background: Background) {
    this.#tree = tree;
    this.#logs = logs;
    this.#background = background;
    this.#commits = tree.context.host.channel("storage-commit");
  }

  submit(batch: Batch | null, followUp: FollowUp): Promise<void> {
    return new Promise((resolve, reject) => {
      if (batch !== null) this.#admit(batch);
      this.#queue.push({ batch, followUp, resolve, reject });
      if (!this.#isWriting) void this.#writeAll();
    });
  }

  #admit({ frame, rangeDeletes }: Batch): void {
    const { bytesMax = QUEUE_BYTES_MAX } = this.#tree.context;
    if (this.#queuedBytes + frame.length > bytesMax || this.#queue.length >= QUEUE_BATCHES_MAX)
      throw invalid(`At most ${QUEUE_BATCHES_MAX} batches or ${bytesMax} bytes may wait. Await earlier writes.`);
    if (rangeDeletes > 0 && this.#tree.rangeDeletes + this.#queuedRangeDeletes + rangeDeletes > RANGE_DELETES_MAX)
      throw invalid(`At most ${RANGE_DELETES_MAX} range deletes may be pending. Release old snapshots.`);
    this.#queuedBytes += frame.length;
    this.#queuedRangeDeletes += rangeDeletes;
  }

  async #writeAll(): Promise<void> {
    const tree = this.#tree;
    const { host, settings } = tree.context;
    this.#isWriting = true;
    while (this.#queue.length > 0) {
      const group = this.#takeGroup();
      try {
        await this.#commit(group);
        for (const { resolve } of group) resolve();
      } catch (error) {
        tree.fail(error);
        for (const { reject } of group) reject(tree.failure);
      }
      for (const { batch } of group) {
        this.#queuedBytes -= batch?.frame.length ?? 0;
        this.#queuedRangeDeletes -= batch?.rangeDeletes ?? 0;
      }
      // Yield now and then. A host may complete writes without a turn of the event loop, which would starve flushes and
      // compactions until writes stall.
      if (this.#bytesSinceYield * SLICE_FRACTION >= settings.sliceBytes) {
        this.#bytesSinceYield = 0;
        if (tree.isBusy) await host.timers.sleep(0);
      }
    }
    this.#isWriting = false;
  }

  #takeGroup(): Request[] {
    const queue = this.#queue;
    const bytesMax = Math.min(GROUP_BYTES_MAX, this.#tree.context.settings.memtableBytes);
    let count = 0;
    for (let bytes = 0; count < queue.length && bytes < bytesMax; count++)
      bytes += queue[count]!.batch?.frame.length ?? 0;
    if (count < queue.length) return queue.splice(0, count);
    this.#queue = [];
    return queue;
  }

  async #commit(group: readonly Request[]): Promise<void> {
    const tree = this.#tree;
    const { host, checksum } = tree.context;
    tree.checkHealthy();
    if (tree.memtable.isFull) await this.#freeze();
    const { memtable } = tree;
    const frames: Uint8Array[] = [];
    let sequence = memtable.lastSequence;
    for (const { batch } of group) {
      if (batch === null) continue;
      if (this.#logs.newestNumber !== memtable.logNumber) await this.#logs.create(memtable.logNumber);
      sealFrame(batch.frame, sequence + 1, memtable.logNumber, checksum);
      sequence += batch.changes;
      frames.push(batch.frame);
      this.#bytesSinceYield += batch.frame.length;
      if (this.#commits.hasSubscribers) this.#commits.publish({ changes: changesOf(batch.frame, tree.families.names) });
    }
    if (frames.length > 0) await this.#logs.append(frames.length === 1 ? frames[0]! : concatenate(frames));
    if (group.some(({ followUp }) => followUp === "sync")) {
      host.sometimes(frames.length > 1, "lsm: several batches share a sync");
      await this.#logs.sync(sequence);
    }
    for (const frame of frames) memtable.apply(frame);
    const isInStep = tree.memtable === memtable && memtable.lastSequence === sequence;
    assertInvariant(host, isInStep, "the memtable that takes writes ends where its log does");
    if (group.some(({ followUp }) => followUp === "freeze") && !memtable.isEmpty) await this.#freeze();
  }

  /** Waits until flushes and compactions have caught up enough, then freezes the memtable and starts a new one. */
  async #freeze(): Promise<void> {
    const tree = this.#tree;
    tree.context.host.sometimes(this.#background.isBehind(), "lsm: writes stall");
    await tree.changes.until(() => tree.failure !== null || !this.#background.isBehind());
    tree.checkHealthy();
    tree.freeze();
    this.#background.wake();
  }
}
