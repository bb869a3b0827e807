/**
 * Reclaims log space. The cleaner rewrites the pages with the oldest base records, which also consolidates them, so the
 * start of the log becomes garbage. A checkpoint then stores the page table, and deletes the segments that the table no
 * longer refers to.
 */
import { replaceFile } from "./files.ts";
import type { Pages } from "./pages.ts";
import { encodeSnapshot, SNAPSHOT, snapshotBytes } from "./snapshot.ts";
import type { Traversal } from "./traversal.ts";

/**
 * Minimum ratio of log bytes written between checkpoints to the size of a snapshot. It bounds the cost of snapshots.
 */
const LOG_BYTES_PER_SNAPSHOT_BYTE = 16;
/** Writers stall when the log is this many checkpoint intervals ahead of the last checkpoint. */
const INTERVALS_MAX = 3;
/**
 * The factor by which the cleaner may outpace the log's growth to catch up. It bounds the work that one write waits
 * for.
 */
const PACE = 3;
/**
 * Each batch of pages to rewrite covers the checkpoint interval divided by this number, which keeps the batch small.
 */
const ROUNDS_PER_INTERVAL = 8;

type Victim = { readonly id: number; readonly base: number };

export class Cleaner {
  /** The size in bytes of the page table's snapshot on disk. */
  snapshotBytes: number;
  /** The most recently encoded snapshot. The next checkpoint reuses its buffer. */
  lastSnapshot: Uint8Array | undefined;
  readonly #pages: Pages;
  readonly #traversal: Traversal;
  /** The log address below which no page needs any record. */
  #floor: number;
  /** The pages to rewrite next, sorted so that the page with the oldest base record is last. */
  #victims: Victim[] = [];
  /**
   * The log's end when the last cleaning round began, plus the bytes that it rewrote. Log growth beyond this address
   * determines how much the next round may clean.
   */
  #accountedUpTo: number;
  #checkpointedAt: number;
  #cleaning: Promise<void> | null = null;
  #checkpointing: Promise<void> | null = null;
  #yieldedAt = 0;

  constructor(pages: Pages, traversal: Traversal, snapshotAddress: number, storedBytes: number) {
    this.#pages = pages;
    this.#traversal = traversal;
    this.#floor = pages.table.oldest(pages.log.end);
    this.#accountedUpTo = snapshotAddress;
    this.#checkpointedAt = snapshotAddress;
    this.snapshotBytes = storedBytes;
  }

  /** Whether `makeRoom` has anything to do. */
  get isDue(): boolean {
    const { log } = this.#pages;
    return log.isBackedUp || this.#floor < this.#wantedFloor() || log.end - this.#checkpointedAt >= this.#interval();
  }

  /** Does a writer's share of the cleaning, and applies backpressure while log writes or checkpoints lag behind. */
  async makeRoom(): Promise<void> {
    const { log, context } = this.#pages;
    if (this.#floor < this.#wantedFloor()) await this.#startOrJoinRound(() => this.#cleanAtPace());
    await this.#applyBackpressure();
    if (this.#checkpointing === null || log.end - this.#yieldedAt < context.settings.bufferBytes) return;
    // Yield to the event loop. A caller whose awaits all resolve immediately would otherwise starve the checkpoint.
    this.#yieldedAt = log.end;
    await context.host.timers.sleep(0);
  }

  /** Rewrites every page, and deletes the segments that this frees. */
  async compact(): Promise<void> {
    for (const goal = this.#pages.log.end; this.#floor < goal; )
      await this.#startOrJoinRound(() => this.#cleanUpTo(goal));
    await this.checkpoint();
  }

  /** Stores a snapshot of the page table that covers every record so far, and deletes the obsolete segments. */
  async checkpoint(): Promise<void> {
    await this.#checkpointing;
    await this.#startCheckpoint();
  }

  #interval(): number {
    const { context, table } = this.#pages;
    return Math.max(context.settings.segmentBytes, LOG_BYTES_PER_SNAPSHOT_BYTE * snapshotBytes(table));
  }

  #wantedFloor(): number {
    const { context, table, log } = this.#pages;
    return log.end - (table.liveBytes * context.settings.spacePercent) / 100 - context.settings.segmentBytes;
  }

  /** Starts a cleaning round. If a round is already running, returns its promise instead. */
  #startOrJoinRound(round: () => Promise<void>): Promise<void> {
    this.#cleaning ??= round().finally(() => {
      this.#cleaning = null;
    });
    return this.#cleaning;
  }

  #cleanAtPace(): Promise<void> {
    const { context, log } = this.#pages;
    const { spacePercent } = context.settings;
    const credit = ((log.end - this.#accountedUpTo) * PACE * spacePercent) / (spacePercent - 100);
    return this.#cleanUpTo(Math.min(this.#wantedFloor(), this.#floor + credit));
  }

  async #cleanUpTo(goal: number): Promise<void> {
    const pages = this.#pages;
    this.#accountedUpTo = pages.log.end;
    while (this.#floor < goal) {
      const victim = this.#victims.at(-1);
      if (victim === undefined) this.#chooseVictims();
      else if (pages.table.base[victim.id] !== victim.base) this.#victims.pop();
      else if (this.#floor < victim.base) this.#floor = victim.base;
      else {
        const page = await pages.load(victim.id, false);
        if (page === undefined) continue;
        this.#accountedUpTo += pages.table.baseBytes[victim.id]!;
        await this.#traversal.reshape(page, false);
        pages.context.reached("clean");
        await this.#applyBackpressure();
      }
    }
  }

  #chooseVictims(): void {
    const { table, log } = this.#pages;
    this.#floor = table.oldest(log.end);
    const limit = this.#floor + this.#interval() / ROUNDS_PER_INTERVAL;
    for (let id = 1; id < table.size; id++)
      if (table.head[id] !== 0 && table.base[id]! < limit) this.#victims.push({ id, base: table.base[id]! });
    this.#victims.sort((a, b) => b.base - a.base);
  }

  async #applyBackpressure(): Promise<void> {
    const { log, context } = this.#pages;
    if (log.isBackedUp) await log.writeUpTo(log.end);
    const intervals = (log.end - this.#checkpointedAt) / this.#interval();
    if (intervals < 1) return;
    const checkpointing = this.#startCheckpoint();
    if (intervals < INTERVALS_MAX) return;
    context.reached("stall");
    await checkpointing;
  }

  #startCheckpoint(): Promise<void> {
    if (this.#checkpointing !== null) return this.#checkpointing;
    this.#checkpointing = this.#writeCheckpoint().finally(() => {
      this.#checkpointing = null;
    });
    // The error can be ignored here: it stops the log, so the next write reports it.
    this.#checkpointing.catch(() => undefined);
    return this.#checkpointing;
  }

  async #writeCheckpoint(): Promise<void> {
    const { context, table, log } = this.#pages;
    const address = log.end;
    const oldest = table.oldest(address);
    const bytes = encodeSnapshot(context, { table, address }, this.lastSnapshot);
    this.lastSnapshot = bytes;
    try {
      await log.sync();
      context.reached("checkpoint");
      log.assert(address <= log.durable, "a snapshot refers only to durable records");
      await replaceFile(context, SNAPSHOT, bytes);
      this.snapshotBytes = bytes.length;
      await log.deleteBefore(oldest);
    } catch (error) {
      throw log.fail(error);
    }
    this.#checkpointedAt = address;
  }
}
