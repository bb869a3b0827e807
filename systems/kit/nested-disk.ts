/** The disk of a nested host: one folder of its parent's disk, or all of it if `directory` is empty. */
import { type Disk, DiskError, type File } from "../../sim/host.ts";
import { type NestedLife, never } from "./nested-life.ts";

export class NestedDisk {
  readonly disk: Disk;
  readonly #life: NestedLife;
  readonly #files: Set<File> = new Set();
  #pendingCount = 0;
  #onIdle: (() => void) | null = null;

  constructor(life: NestedLife, parent: Disk, directory: string) {
    this.#life = life;
    // No path can escape from the folder, because the parent's disk rejects paths that are relative or contain "..".
    const outer = (path: string): string =>
      path === "/" ? directory || "/" : path.startsWith("/") ? directory + path : path;
    const change = (paths: readonly string[], work: () => Promise<void>): Promise<void> =>
      this.#fenced(paths.includes("/") ? refuseRoot : work);
    const { readSync } = parent;
    this.disk = {
      open: (path, options) =>
        this.#fenced(() => parent.open(outer(path), options).then((file) => this.#adopt(file, path))),
      rename: (from, to) => change([from, to], () => parent.rename(outer(from), outer(to))),
      unlink: (path) => change([path], () => parent.unlink(outer(path))),
      rmdir: (path) => change([path], () => parent.rmdir(outer(path))),
      mkdir: (path) => this.#fenced(() => parent.mkdir(outer(path))),
      list: (path) => this.#fenced(() => parent.list(outer(path))),
      syncDir: (path) => this.#fenced(() => parent.syncDir(outer(path))),
      ...(readSync === undefined ? {} : { readSync: (path, range) => readSync(outer(path), range) }),
      ...(parent.freeBytes === undefined ? {} : { freeBytes: parent.freeBytes }),
    };
  }

  /**
   * Waits for the disk operations in flight, and closes the open files. Called after the nested host has ended. Never
   * rejects.
   */
  async release(): Promise<void> {
    if (this.#pendingCount > 0)
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    for (const file of this.#files) await file.close().catch(() => undefined);
    this.#files.clear();
  }

  #adopt(file: File, path: string): File {
    this.#files.add(file);
    return {
      path,
      read: (range) => this.#fenced(() => file.read(range)),
      write: (offset, bytes) => this.#fenced(() => file.write(offset, bytes)),
      writeAndSync: (offset, bytes) => this.#fenced(() => file.writeAndSync(offset, bytes)),
      append: (bytes) => this.#fenced(() => file.append(bytes)),
      truncate: (length) => this.#fenced(() => file.truncate(length)),
      sync: () => this.#fenced(() => file.sync()),
      size: () => this.#fenced(() => file.size()),
      close: () =>
        this.#fenced(() => {
          this.#files.delete(file);
          return file.close();
        }),
    };
  }

  #fenced<T>(start: () => Promise<T>): Promise<T> {
    if (!this.#life.isAlive) return never();
    const pending = start();
    this.#pendingCount += 1;
    return pending.then(this.#onDone, this.#onFailed);
  }

  readonly #onDone = <T>(value: T): T | Promise<T> => (this.#finish() ? value : never());

  readonly #onFailed = (error: unknown): Promise<never> => {
    if (this.#finish()) throw error;
    return never();
  };

  /**
   * Records that a disk operation has completed. Returns true if the nested host is still running, so that the result
   * may be delivered.
   */
  #finish(): boolean {
    this.#pendingCount -= 1;
    if (this.#pendingCount === 0) this.#onIdle?.();
    return this.#life.isAlive;
  }
}

function refuseRoot(): Promise<void> {
  return Promise.reject(new DiskError("EINVAL", "the root cannot be removed or renamed"));
}
