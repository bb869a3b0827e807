/** Schedules background work: one flush and one compaction at a time, which take turns on the event loop. */
import { fits, isDiskFull } from "../../kit/files.ts";
import type { Logs } from "../log/logs.ts";
import type { Tree } from "../tree.ts";
import { Mutex } from "../waiting.ts";
import { type Compaction, pickCompaction, pickSweep, pushDown } from "./picker.ts";
import { compact, flush } from "./rewrite.ts";

const MEMTABLES_MAX = 3;
/** Writes stall when level 0, or the number of range deletes, is this many times its target. */
const STALL_FACTOR = 3;
/** The wait after a compaction that did not fit on the disk. It doubles with each failure. */
const RETRY_US: { readonly min: number; readonly max: number } = { min: 100_000, max: 10_000_000 };

export class Background {
  /**
   * True while a compaction that applies filters is running. It preserves data only for snapshots taken before it
   * began.
   */
  isFiltering = false;
  readonly #tree: Tree;
  readonly #logs: Logs;
  readonly #compactions = new Mutex();
  #isFlushing = false;
  #isCompacting = false;
  /** True if the last compaction did not fit on the disk. Writes then do not wait for compactions. */
  #isPostponed = false;
  /** The wait after the next compaction that does not fit. */
  #retryUs = RETRY_US.min;

  constructor(tree: Tree, logs: Logs) {
    this.#tree = tree;
    this.#logs = logs;
  }

  /**
   * True if writes must stall before freezing another memtable, because flushes or compactions lag. While the database
   * is closing, no compaction starts, so only the number of memtables counts.
   */
  isBehind(): boolean {
    const { view, context, snapshots, isClosed } = this.#tree;
    const { version, memtables } = view;
    if (memtables.length >= MEMTABLES_MAX) return true;
    if (isClosed || this.#isPostponed) return false;
    if (version.levels[0]!.length >= STALL_FACTOR * context.settings.level0Tables) return true;
    return (
      version.rangeDeletes.all.length >= STALL_FACTOR * context.settings.rangeDeletes &&
      pickSweep(version, context.settings, snapshots.oldestSequence()) !== null
    );
  }

  /** Starts a flush and a compaction, each only if one is needed and none is running. */
  wake(): void {
    const tree = this.#tree;
    if (tree.failure !== null) return;
    if (!this.#isFlushing && tree.view.memtables.length > 1) {
      this.#isFlushing = true;
      tree.start(async () => {
        await flush(tree, tree.view.memtables.at(-1)!);
        await this.#logs.removeBefore(tree.manifest.logNumber);
        this.#isFlushing = false;
        this.wake();
      });
    }
    if (!this.#isCompacting && this.#pick() !== null) {
      this.#isCompacting = true;
      tree.start(async () => {
        if (!(await this.#compactions.run(() => fits(() => this.#compact(this.#pick()))))) await this.#awaitRetry();
        this.#isCompacting = false;
        this.wake();
      });
    }
  }

  /** Compacts every level into the deepest level in use, and rewrites all tables of that level. */
  compactAll(): Promise<void> {
    const tree = this.#tree;
    return this.#compactions.run(async () => {
      const deepest = tree.view.version.levels.findLastIndex((tables, level) => level === 1 || tables.length > 0);
      for (let level = 0; level < deepest; level++) {
        const { levels } = tree.view.version;
        if (level < deepest - 1) {
          if (levels[level]!.length > 0) await this.#compact(pushDown(levels, level, levels[level]!));
          continue;
        }
        const upper = level === 0 ? levels[0]!.map((table) => [table]) : [levels[level]!];
        await this.#compact({ action: "rewrite", runs: [...upper, levels[deepest]!], level: deepest });
      }
      this.wake();
    });
  }

  #postpone(): void {
    this.#isPostponed = true;
    this.#tree.context.host.mark("lsm.compaction-postponed");
    this.#tree.changes.notify();
  }

  /** Waits until a postponed compaction is due again: after a pause, or sooner if the tables change. */
  async #awaitRetry(): Promise<void> {
    const tree = this.#tree;
    const { manifest } = tree;
    let isDue = false;
    const timer = tree.context.host.timers.after(this.#retryUs, () => {
      isDue = true;
      tree.changes.notify();
    });
    this.#retryUs = Math.min(2 * this.#retryUs, RETRY_US.max);
    await tree.changes.until(() => isDue || tree.manifest !== manifest || tree.isClosed || tree.failure !== null);
    timer.cancel();
  }

  #pick(): Compaction | null {
    const { view, context, snapshots, isClosed } = this.#tree;
    return isClosed ? null : pickCompaction(view.version, context.settings, snapshots.oldestSequence());
  }

  async #compact(compaction: Compaction | null): Promise<void> {
    if (compaction === null) return;
    const tree = this.#tree;
    tree.checkHealthy();
    this.isFiltering = compaction.action === "rewrite" && tree.families.hasFilters;
    try {
      await compact(tree, compaction);
      this.#isPostponed = false;
      this.#retryUs = RETRY_US.min;
    } catch (error) {
      // A failed write of the manifest has already stopped the tree.
      if (isDiskFull(error)) this.#postpone();
      else tree.fail(error);
      throw error;
    } finally {
      this.isFiltering = false;
    }
  }
}
