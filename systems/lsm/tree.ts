/** The state of an open LSM tree. Its set of tables changes only through `install`. */
import { assertInvariant } from "../storage/invariant.ts";
import { Slab } from "../storage/slab.ts";
import { compareKeys, POOL_BYTES } from "./bytes.ts";
import { Families } from "./families.ts";
import { type Context, closedError, numberedPath, publicError } from "./files.ts";
import { type Manifest, writeManifest } from "./manifest.ts";
import { Memtable } from "./memtable.ts";
import { RangeDeletes } from "./range-deletes.ts";
import { Snapshots } from "./snapshots.ts";
import { BlockReader } from "./table/block.ts";
import { Table } from "./table/table.ts";
import { TableFiles } from "./table/table-files.ts";
import { affectedBy, type Levels, runsOf, Version } from "./version.ts";
import { View } from "./view.ts";
import { Mutex, Signal } from "./waiting.ts";

/**
 * A change to the set of tables: `removed` leave the tree, and `added` enter `level`. For a flush, `flushed` is the
 * memtable that they replace.
 */
export type Edit = {
  readonly removed: readonly Table[];
  readonly added: readonly Table[];
  readonly level: number;
  readonly flushed?: Memtable;
};

export class Tree {
  readonly context: Context;
  readonly families: Families;
  readonly files: TableFiles;
  readonly snapshots: Snapshots = new Snapshots();
  /** Notified when an edit is installed, a task ends, the tree fails or closing begins. */
  readonly changes: Signal = new Signal();
  /** An allocator for the keys and values that reads return. `blockReader` is shared by all lookups, between awaits. */
  readonly pool: Slab = new Slab(POOL_BYTES);
  readonly blockReader: BlockReader = new BlockReader();
  /**
   * The current memtables and tables. Invariant: each memtable continues the sequence numbers of the next older one,
   * and the oldest continues those of `manifest`.
   */
  view: View;
  /**
   * The latest durable manifest, which describes `view.version`. Invariants: its tables exist, and hold no change after
   * `flushedSequence`. In each level except 0, the tables do not overlap.
   */
  manifest: Manifest;
  /** The error that stopped all writes, or null. */
  failure: unknown = null;
  isClosed = false;
  /** True if the database was opened read-only. `failure` is then set from the start, which rejects all writes. */
  isReadOnly = false;
  /** The total size of all table files, including those that only an older version still holds. */
  tableBytes = 0;
  #nextNumber: number;
  /** Flushed memtables without readers, whose memory new memtables can reuse. */
  readonly #unused: Memtable[] = [];
  #tasks = 0;
  #hasEnded = false;
  readonly #installs = new Mutex();

  /**
   * `nextNumber` is the first file number to use. It must exceed all existing ones, and be at least
   * `manifest.logNumber`.
   */
  constructor(context: Context, manifest: Manifest, nextNumber: number) {
    this.context = context;
    this.manifest = manifest;
    this.#nextNumber = nextNumber;
    this.families = new Families(manifest.families, context.settings.families);
    this.files = new TableFiles(context);
    const levels = manifest.levels.map((level) => level.map((info) => new Table(info)));
    const memtable = new Memtable(context.settings, this.newNumber(), manifest.flushedSequence, null);
    this.view = new View([memtable], this.#newVersion(levels, new RangeDeletes(manifest.rangeDeletes)));
  }

  /** The active memtable, which takes writes. Reads see all changes up to its last sequence number. */
  get memtable(): Memtable {
    return this.view.memtables[0]!;
  }

  get isBusy(): boolean {
    return this.#tasks > 0;
  }

  get rangeDeletes(): number {
    const { memtables, version } = this.view;
    return [...memtables, version].reduce((sum, { rangeDeletes }) => sum + rangeDeletes.all.length, 0);
  }

  newNumber(): number {
    return this.#nextNumber++;
  }

  checkOpen(): void {
    if (this.isClosed) throw closedError();
  }

  checkHealthy(): void {
    if (this.failure !== null) throw this.failure;
  }

  /** Stops all writes. After a failed write or sync, only recovery can find out what is on the disk. */
  fail(error: unknown): void {
    this.failure ??= publicError(error);
    this.changes.notify();
  }

  /** Runs `work` as a task that `end` waits for before it closes the tables. */
  async track<T>(work: () => Promise<T>): Promise<T> {
    this.#tasks += 1;
    try {
      return await work();
    } finally {
      this.#tasks -= 1;
      this.changes.notify();
    }
  }

  /** Runs `work` in the background as a task that `end` waits for. An error stops all writes. */
  start(work: () => Promise<void>): void {
    void this.track(() => work().catch((error: unknown) => this.fail(error)));
  }

  /** Makes the active memtable immutable, to be flushed later, and starts a new one. */
  freeze(): void {
    const memtable = new Memtable(
      this.context.settings,
      this.newNumber(),
      this.memtable.lastSequence,
      this.#unused.pop() ?? null,
    );
    this.view = new View([memtable, ...this.view.memtables], this.view.version);
    this.context.host.mark("lsm.memtable-frozen");
  }

  /**
   * Writes a manifest with the edit, and then makes the edit visible. The added tables, and their directory entries,
   * must already be durable.
   */
  install(edit: Edit): Promise<void> {
    return this.#installs.run(async () => {
      this.checkHealthy();
      const { host, directory } = this.context;
      const { flushed } = edit;
      const old = this.view.version;
      const levels = edited(old.levels, edit);
      const runs = runsOf(levels);
      const pending = [...old.rangeDeletes.all, ...(flushed?.rangeDeletes.all ?? [])];
      const rangeDeletes = pending.filter((range) => affectedBy(runs, range).length > 0);
      const manifest: Manifest = {
        flushedSequence: flushed?.lastSequence ?? this.manifest.flushedSequence,
        logNumber: flushed === undefined ? this.manifest.logNumber : flushed.logNumber + 1,
        families: this.families.names,
        levels: levels.map((level) => level.map(({ info }) => info)),
        rangeDeletes,
      };
      this.#assertFollows(edit, manifest);
      // Record a failure while holding the mutex, so that the next install cannot start before it is known.
      await writeManifest(host, directory, manifest).catch((error: unknown) => {
        this.fail(error);
        throw error;
      });
      host.mark("lsm.manifest-written");
      host.sometimes(rangeDeletes.length < old.rangeDeletes.all.length, "lsm: a range delete is fully applied");
      this.manifest = manifest;
      const memtables = this.view.memtables.filter((memtable) => memtable !== flushed);
      this.view = new View(memtables, this.#newVersion(levels, new RangeDeletes(rangeDeletes)));
      if (flushed?.readers === 0) this.#unused.push(flushed);
      old.release();
      this.changes.notify();
    });
  }

  /**
   * Waits for all tasks, and closes the tables. Obsolete tables that an open cursor still pins are left for the next
   * recovery to delete.
   */
  async end(): Promise<void> {
    await this.changes.until(() => (this.#hasEnded = !this.isBusy));
    await this.files.closeAll();
  }

  #assertFollows({ removed, flushed }: Edit, { levels, flushedSequence }: Manifest): void {
    const assert = (holds: boolean, claim: string): void => assertInvariant(this.context.host, holds, claim);
    const present = new Set(this.view.version.levels.flat());
    assert(
      removed.every((table) => present.has(table)),
      "a compaction replaces only tables of the current version",
    );
    assert(
      flushed === undefined ||
        (flushed === this.view.memtables.at(-1) && flushed.baseSequence === this.manifest.flushedSequence),
      "memtables are flushed in order, without a gap",
    );
    assert(
      levels.every((level) => level.every(({ sequenceMax }) => sequenceMax <= flushedSequence)),
      "no table holds a change that recovery would apply again",
    );
    const isDisjoint = (level: Manifest["levels"][number]): boolean =>
      level.every(({ firstKey }, i) => i === 0 || compareKeys(level[i - 1]!.lastKey, firstKey) < 0);
    assert(levels.slice(1).every(isDisjoint), "the tables of a level below level 0 are disjoint");
  }

  #newVersion(levels: Levels, rangeDeletes: RangeDeletes): Version {
    for (const table of levels.flat()) if (table.versions === 0) this.tableBytes += table.info.bytes;
    return new Version(levels, rangeDeletes, (table) => this.#remove(table));
  }

  #remove(table: Table): void {
    if (this.#hasEnded) return;
    const { host, directory } = this.context;
    this.start(async () => {
      await this.files.close(table);
      const isListed = this.manifest.levels.some((level) => level.includes(table.info));
      assertInvariant(host, !isListed, "a table of the manifest is not removed");
      await host.disk.unlink(numberedPath(directory, table.info.number, "table"));
      this.tableBytes -= table.info.bytes;
    });
  }
}

function edited(levels: Levels, { removed, added, level }: Edit): Levels {
  const gone = new Set(removed);
  const result = levels.map((tables) => tables.filter((table) => !gone.has(table)));
  result[level] = [...result[level]!, ...added].sort(({ info: a }, { info: b }) =>
    level === 0 ? b.sequenceMax - a.sequenceMax : compareKeys(a.firstKey, b.firstKey),
  );
  return result;
}
