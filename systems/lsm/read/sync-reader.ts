/**
 * Reads the default family synchronously, for callers that cannot await. A cache miss blocks the thread on the disk.
 */
import { GrowableBuffer } from "../bytes.ts";
import { PUT } from "../entry.ts";
import { publicError } from "../files.ts";
import { storedKey } from "../keys.ts";
import { SyncFiles } from "../table/sync-files.ts";
import type { Tree } from "../tree.ts";
import type { Snapshot } from "../types.ts";
import type { View } from "../view.ts";
import { Lookup } from "./lookup.ts";
import { Merger } from "./merger.ts";
import type { Run, Span } from "./run.ts";
import { sourcesOf } from "./scan.ts";

/**
 * A synchronous reader, whose methods throw StorageError. The host's disk must have `readSync`, and the default family
 * must have no merge operator.
 */
export class SyncReader {
  readonly #tree: Tree;
  readonly #files: SyncFiles;

  constructor(tree: Tree) {
    this.#tree = tree;
    this.#files = new SyncFiles(tree.context, tree.files.cache);
  }

  get(key: Uint8Array, snapshot?: Snapshot): Uint8Array | undefined {
    const tree = this.#tree;
    try {
      const { view, sequence } = this.#stateOf(snapshot);
      return new Lookup(tree, view, storedKey(0, key), sequence).finishSync(this.#files);
    } catch (error) {
      throw publicError(error);
    }
  }

  scan({ start, end, isReverse }: Span, snapshot?: Snapshot): SyncScan {
    const { view, sequence } = this.#stateOf(snapshot);
    return new SyncScan(this.#files, view, sequence, { start: storedKey(0, start), end: storedKey(0, end), isReverse });
  }

  #stateOf(snapshot: Snapshot | undefined): { view: Tree["view"]; sequence: number } {
    const tree = this.#tree;
    const state = snapshot === undefined ? null : tree.snapshots.stateOf(snapshot);
    return { view: state?.view ?? tree.view, sequence: state?.sequence ?? tree.memtable.lastSequence };
  }
}

/** A synchronous scan that copies no entries. It does not pin its tables, so it must not be used after an `await`. */
export class SyncScan {
  readonly #files: SyncFiles;
  readonly #view: View;
  readonly #sequence: number;
  readonly #span: Span;
  readonly #hasRangeDeletes: boolean;
  readonly #key = new GrowableBuffer();
  #merger: Merger | null = null;
  #run: Run | null = null;
  /**
   * Up to this index, the current run's entries are in range and precede those of all other runs, so they skip the
   * merge.
   */
  #clearUntil = 0;
  #isKeyDone = false;

  constructor(files: SyncFiles, view: View, sequence: number, span: Span) {
    this.#files = files;
    this.#view = view;
    this.#sequence = sequence;
    this.#span = span;
    this.#hasRangeDeletes = [...view.memtables, view.version].some(({ rangeDeletes }) => rangeDeletes.all.length > 0);
  }

  /**
   * Advances to the next visible key, and returns the run positioned at it (valid until the next call), or null at the
   * end.
   */
  next(): Run | null {
    for (let run = this.#run; ; ) {
      if (run !== null && run.at < this.#clearUntil) {
        run.moveTo(run.at + 1);
        this.#isKeyDone &&= run.haveSameKey(run.at - 1, run.at);
      } else run = this.#run = this.#merge(run);
      if (run === null) return null;
      if (this.#isKeyDone || run.sequence > this.#sequence) continue;
      this.#isKeyDone = true;
      const floor = this.#hasRangeDeletes ? this.#view.covering(run.keys, run.keyStart, run.keyEnd, this.#sequence) : 0;
      if (run.kind === PUT && run.sequence >= floor) return run;
    }
  }

  #merge(previous: Run | null): Run | null {
    try {
      this.#merger ??= Merger.openSync(sourcesOf(this.#view, this.#files, this.#span), this.#span.isReverse);
      if (previous !== null) {
        this.#key.assign(previous.keys, previous.keyStart, previous.keyEnd);
        void this.#merger.next();
      }
    } catch (error) {
      throw publicError(error);
    }
    const run = this.#merger.top;
    if (run === null || !this.#isInSpan(run)) return null;
    this.#isKeyDone &&= this.#key.equals(run.keys, run.keyStart, run.keyEnd);
    this.#clearUntil = 0;
    if (run.at > 0) return run;
    run.moveTo(run.count - 1);
    if (this.#isInSpan(run) && this.#merger.isInOrder) this.#clearUntil = run.at;
    run.moveTo(0);
    return run;
  }

  #isInSpan(run: Run): boolean {
    const { start, end, isReverse } = this.#span;
    return isReverse ? run.compareKey(start) >= 0 : run.compareKey(end) < 0;
  }
}
