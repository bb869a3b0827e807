/** Reads the default family without promises, for a system whose callers cannot wait. A miss blocks the thread. */
import type { Entry } from "../../storage/store.ts";
import { publicError } from "../files.ts";
import { storedKey } from "../keys.ts";
import { SyncFiles } from "../table/sync-files.ts";
import type { Tree } from "../tree.ts";
import type { Snapshot } from "../types.ts";
import { Lookup } from "./lookup.ts";
import type { Span } from "./run.ts";
import { Scan } from "./scan.ts";

/** A scan reads ahead by twice as many entries each time, up to this many. */
const READ_AHEAD_MAX = 32;

/** Its calls throw StorageError. The host's disk must have `readSync`. */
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

  /** Each call of the result gives the next entry. It holds no table, so it must not be used after an `await`. */
  scan({ start, end, isReverse }: Span, snapshot?: Snapshot): () => Entry | undefined {
    const { view, sequence } = this.#stateOf(snapshot);
    const scan = new Scan(this.#tree, view, sequence, {
      start: storedKey(0, start),
      end: storedKey(0, end),
      isReverse,
    });
    let ahead: Entry[] = [];
    let count = 1;
    return () => {
      if (ahead.length > 0) return ahead.pop();
      try {
        ahead = scan.readSync(this.#files, count).reverse();
      } catch (error) {
        throw publicError(error);
      }
      count = Math.min(READ_AHEAD_MAX, 2 * count);
      return ahead.pop();
    };
  }

  #stateOf(snapshot: Snapshot | undefined): { view: Tree["view"]; sequence: number } {
    const tree = this.#tree;
    const state = snapshot === undefined ? null : tree.snapshots.stateOf(snapshot);
    return { view: state?.view ?? tree.view, sequence: state?.sequence ?? tree.memtable.lastSequence };
  }
}
