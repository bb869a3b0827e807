/**
 * Weakens the guarantees of the simulated disk for guest programs, to match what Linux guarantees. A `Host` program
 * gets stronger ones (docs/simulation/disk.md).
 */
import { avalanche, hashText32, scale } from "../hash.ts";
import { PURPOSE } from "../kernel.ts";
import type { DiskEffects, EffectsContext } from "./effects.ts";
import { addOrphanClaims, isClean } from "./file-data.ts";
import type { OpenDirectory, OpenFile } from "./file-system.ts";
import { beginFlush, lastNameCommitted, type SyncScope, settleFlush } from "./flush.ts";
import type { Node } from "./names.ts";
import type { Operation } from "./service-queue.ts";
import type { SystemFiles } from "./system-calls.ts";

/**
 * Schedules the second part of a sync, `finish`, to run when the device has completed the sync. `finish` may throw
 * DiskError.
 */
export type Defer = (finish: () => void) => void;

export class LinuxFiles {
  readonly #context: EffectsContext;
  readonly #effects: DiskEffects;

  constructor(context: EffectsContext, effects: DiskEffects) {
    this.#context = context;
    this.#effects = effects;
  }

  /** Overrides methods of `files`, in place, with versions that behave like Linux. Returns `files`. */
  over(files: SystemFiles, operation: Operation, defer: Defer): SystemFiles {
    files.sync = (file, scope = {}) => defer(this.#beginSync(operation, file, scope));
    files.syncDir = (of) => defer(this.#beginSyncDir(operation, typeof of === "string" ? files.openDirectory(of) : of));
    files.inStoredOrder = (names, nameOf) => this.#inHashOrder(names, nameOf);
    if (this.#effects.isUnseen) {
      const { write } = files;
      files.write = (file, offset, bytes) => write(file, offset, this.#interrupted(operation, offset, bytes));
    }
    return files;
  }

  #beginSync(operation: Operation, file: OpenFile, scope: SyncScope): () => void {
    const { files } = this.#context;
    const { path, node } = file;
    const { data } = node;
    files.require(file, "sync");
    this.#effects.hasWritten = true;
    const commitNames = this.#namesOf(node, scope);
    const flush = beginFlush(data, scope);
    return () => {
      if (this.#effects.losesSync(operation, file)) return;
      const isIdle = flush.pages.size === 0 && flush.size === data.stableSize && data.claimedSize === null;
      settleFlush(data, flush);
      if (data.dirtyPages.length === 0) {
        data.claims = null;
        data.claimedSize = null;
      }
      addOrphanClaims(data);
      if (!isIdle) this.#effects.durableVersion += 1;
      commitNames();
      files.recorder?.record({ verb: "sync", path, ...file.names, node, ...(!isClean(data) && { flush }) });
    };
  }

  #beginSyncDir(operation: Operation, directory: OpenDirectory): () => void {
    const { files } = this.#context;
    const { path, node } = directory;
    const last = files.names.operationCount;
    const commitNames = this.#namesOf(node, {});
    return () => {
      if (this.#effects.losesSyncDir(operation, path, node)) return;
      files.names.sync(node, last);
      commitNames();
      const later = files.names.operationCount - last;
      files.recorder?.record({ verb: "syncDir", path, node, ...(later > 0 && { later }) });
      this.#effects.durableVersion += 1;
    };
  }

  /**
   * Returns a function that commits the earlier directory operations which a sync of `node` also makes durable. It does
   * nothing without the option `syncCommitsNames`.
   */
  #namesOf(node: Node, scope: SyncScope): () => void {
    const { syncCommitsNames, files } = this.#context;
    const last = syncCommitsNames ? lastNameCommitted(files.names, node, scope) : 0;
    return () => {
      if (last === 0) return;
      files.names.commitThrough(last);
      this.#effects.durableVersion += 1;
    };
  }

  /**
   * Returns directory entries in the order of a hash of their names, with a seed that is specific to the disk, as on
   * ext4.
   */
  #inHashOrder<T>(entries: readonly T[], nameOf: (entry: T) => string): T[] {
    const { kernel, consumer } = this.#context;
    const salt = kernel.outcome(consumer, 0, PURPOSE.diskListing);
    const ranked = entries.map((entry, i) => ({ entry, i, rank: avalanche(hashText32(nameOf(entry)) ^ salt) }));
    return ranked.sort((x, y) => x.rank - y.rank || x.i - y.i).map(({ entry }) => entry);
  }

  /**
   * Returns the prefix of a write that is performed if the process is killed during it. Linux checks for a fatal signal
   * before each page (`generic_perform_write`), so the write can stop at any page boundary.
   */
  #interrupted({ ordinal }: Operation, offset: number, bytes: Uint8Array): Uint8Array {
    const { kernel, consumer, files } = this.#context;
    const { pageBytes } = files.space;
    const first = Math.floor(offset / pageBytes);
    const pages = Math.ceil((offset + bytes.length) / pageBytes) - first;
    const done = 1 + scale(kernel.outcome(consumer, ordinal, PURPOSE.diskShortPrefix), Math.max(1, pages));
    if (done >= pages) return bytes;
    kernel.mark("disk.write-cut");
    return bytes.subarray(0, (first + done) * pageBytes - offset);
  }
}
