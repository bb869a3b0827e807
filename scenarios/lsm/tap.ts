/**
 * Intercepts the disk operations of one open LSM tree, and reports them as steps of tla/specs/lsm/LsmDurability.tla. It
 * decodes the bytes that are written, instead of trusting the engine's own state.
 */
import { lastSequenceIn } from "../../checkers/lsm/frames.ts";
import type { Step, StepRecord } from "../../checkers/lsm/record.ts";
import type { Channel, Disk, File, Host } from "../../sim/host.ts";
import { concatenate } from "../../systems/kit/bytes.ts";
import { isDiskFull } from "../../systems/kit/files.ts";
import { MANIFEST, type NumberedFile, numberedFiles } from "../../systems/lsm/files.ts";
import { firstSequenceOf } from "../../systems/lsm/log/batch.ts";
import { LOG_HEADER } from "../../systems/lsm/log/header.ts";
import { decodeManifest } from "../../systems/lsm/manifest.ts";

type Summary = { readonly flushed: number; readonly log: number; readonly tables: ReadonlySet<number> };

export class DiskTap {
  readonly disk: Disk;
  /** Number of open files in the database's directory. */
  openFiles = 0;
  /** Number of changes and syncs that have failed because the disk was full. */
  fullDiskErrors = 0;
  /** The flushed sequence number in the manifest last read or written. Updated only if "lsm-step" has a subscriber. */
  flushedSequence = 0;
  readonly #directory: string;
  readonly #steps: Channel<StepRecord>;
  /** The chunks that recovery has read from each file, by path. Null once recovery has synced the directory. */
  #read: Map<string, Uint8Array[]> | null = new Map();

  constructor(host: Host, directory: string) {
    const { disk } = host;
    this.#directory = directory;
    this.#steps = host.channel("lsm-step");
    this.report({ event: "Stop" });
    this.disk = {
      open: async (path, options) => {
        if (!path.startsWith(`${directory}/`)) return disk.open(path, options);
        const opening = disk.open(path, options);
        if (options?.create === true) this.#change(opening, () => this.#stepOf("Create", path));
        return this.#tapped(await opening);
      },
      rename: (from, to) =>
        this.#change(disk.rename(from, to), () =>
          to === `${directory}/${MANIFEST}` ? { event: "RenameDraft" } : null,
        ),
      unlink: (path) => this.#change(disk.unlink(path), () => this.#stepOf("Remove", path)),
      syncDir: (path) => this.#sync(disk.syncDir(path), () => (path === directory ? this.#directorySynced() : null)),
      mkdir: (path) => disk.mkdir(path),
      rmdir: (path) => disk.rmdir(path),
      list: (path) => disk.list(path),
    };
  }

  report(step: Step | null): void {
    this.#steps.publish({ type: "ended", started: null, step });
  }

  #tapped(file: File): File {
    const { path } = file;
    const unused = (): never => {
      throw new Error("The specification has no action for this operation.");
    };
    this.openFiles += 1;
    this.#read?.set(path, []);
    return {
      path,
      read: (range) => {
        const reading = file.read(range);
        const read = this.#read;
        if (read !== null) reading.then((part) => read.set(path, [...read.get(path)!, part]), ignore);
        return reading;
      },
      write: (offset, bytes) => this.#change(file.write(offset, bytes), () => this.#written(path, offset, bytes), true),
      sync: () => {
        const step = path.endsWith(".tmp") ? { event: "SyncDraft" } : this.#stepOf("Sync", path);
        const failure = step?.event === "SyncLog" ? { ...step, event: "FailSync" } : null;
        return this.#sync(file.sync(), () => step, failure);
      },
      size: () => file.size(),
      close: () => {
        this.openFiles -= 1;
        return file.close();
      },
      writeAndSync: unused,
      append: unused,
      truncate: unused,
    };
  }

  /**
   * Publishes the start and the end of a disk operation that changes files. A failed write is still reported as a step,
   * because it may be partly done; any other failed operation has no effect.
   */
  #change<T>(operation: Promise<T>, stepOf: () => Step | null, isWrite = false): Promise<T> {
    operation.catch(this.#countFullDisk);
    const step = this.#steps.hasSubscribers ? stepOf() : null;
    if (step === null) return operation;
    this.#steps.publish({ type: "started", step });
    operation.then(
      () => this.#steps.publish({ type: "ended", started: step, step }),
      () => this.#steps.publish({ type: "ended", started: step, step: isWrite ? step : null }),
    );
    return operation;
  }

  #sync(operation: Promise<void>, stepOf: () => Step | null, failure: Step | null = null): Promise<void> {
    operation.catch(this.#countFullDisk);
    if (!this.#steps.hasSubscribers) this.#read = null;
    else
      operation.then(
        () => this.report(stepOf()),
        () => this.report(failure),
      );
    return operation;
  }

  readonly #countFullDisk = (error: unknown): void => {
    if (isDiskFull(error)) this.fullDiskErrors += 1;
  };

  #numbered(path: string): NumberedFile | undefined {
    return path.startsWith(`${this.#directory}/`) && !path.endsWith(".receipt")
      ? numberedFiles([path.slice(this.#directory.length + 1)])[0]
      : undefined;
  }

  #stepOf(verb: string, path: string): Step | null {
    const file = this.#numbered(path);
    return file === undefined ? null : { event: verb + (file.kind === "table" ? "Table" : "Log"), args: [file.number] };
  }

  #written(path: string, offset: number, bytes: Uint8Array): Step | null {
    const file = this.#numbered(path);
    if (file === undefined) {
      const { flushed, log, tables } = this.#summary(bytes);
      return { event: "WriteDraft", args: [flushed, log, tables] };
    }
    if (file.kind === "table" || offset < LOG_HEADER) return null;
    return { event: "AppendToLog", args: [file.number, firstSequenceOf(bytes), lastSequenceIn(bytes, 0, file.number)] };
  }

  #directorySynced(): Step {
    if (this.#read === null) return { event: "SyncDirectory" };
    let manifest: Summary = { flushed: 0, log: 1, tables: new Set() };
    const found = new Map<number, number>();
    for (const [path, parts] of this.#read) {
      const log = this.#numbered(path)?.number;
      if (log === undefined) manifest = this.#summary(concatenate(parts));
      else found.set(log, lastSequenceIn(concatenate(parts), LOG_HEADER, log));
    }
    this.#read = null;
    return { event: "Recover", args: [{ ...manifest, isSynced: true }, found] };
  }

  #summary(bytes: Uint8Array): Summary {
    const { flushedSequence, logNumber, levels } = decodeManifest(MANIFEST, bytes);
    this.flushedSequence = flushedSequence;
    return { flushed: flushedSequence, log: logNumber, tables: new Set(levels.flat().map(({ number }) => number)) };
  }
}

function ignore(): void {}
