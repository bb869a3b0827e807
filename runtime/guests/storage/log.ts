/**
 * A log of records on a guest's disk: one synced snapshot, followed by the changes since. A power loss can discard only
 * a suffix of the unsynced changes, and never part of a change. All I/O uses the guest's node:fs, so the disk's
 * latencies and faults apply.
 */
import * as path from "node:path";
import { frame, readFrames } from "../../../systems/kit/frame.ts";
import type { Internal } from "../internals.ts";

/**
 * A file operation as a generator, which yields the name and arguments of each node:fs call and receives its result or
 * error.
 */
export type Steps<T = void> = Generator<readonly [name: string, ...args: unknown[]], T, Internal>;

/**
 * Bytes of changes that the log may accumulate, beyond its snapshot's size, before compaction. It matches LevelDB's
 * write buffer.
 */
const CHANGES_BYTES_MAX = 4 * 1024 * 1024;

export function runBlocking<T>(fs: Internal, steps: Steps<T>): T {
  for (let step = steps.next(); ; ) {
    if (step.done) return step.value;
    const [name, ...args] = step.value;
    let result: Internal;
    try {
      result = fs[`${name}Sync`](...args);
    } catch (error) {
      step = steps.throw(error);
      continue;
    }
    step = steps.next(result);
  }
}

export async function runAsync<T>(fs: Internal, steps: Steps<T>): Promise<T> {
  for (let step = steps.next(); ; ) {
    if (step.done) return step.value;
    const [name, ...args] = step.value;
    const [error, result] = await new Promise<Internal[]>((done) => fs[name](...args, (...all: []) => done(all)));
    step = error ? steps.throw(error) : steps.next(result!);
  }
}

/** Reads a log's intact records. Returns null if the file is missing, and an empty list if its snapshot is damaged. */
export function* readRecords(file: string): Steps<readonly Uint8Array[] | null> {
  try {
    return readFrames(new Uint8Array((yield ["readFile", file]) as Buffer)).payloads;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}

/**
 * Appends records to a log file, and compacts the file when it grows too large. Operations on one log must not overlap.
 */
export class RecordLog {
  readonly #file: string;
  readonly #snapshot: () => Uint8Array;
  #fd: unknown = null;
  #size = 0;
  #sizeMax = 0;
  /**
   * The error of a failed sync, or null. The file's contents are then unknown, so every later append fails with that
   * error.
   */
  #failure: unknown = null;

  /** `snapshot` must return one record that holds the state after all changes appended so far. */
  constructor(file: string, snapshot: () => Uint8Array) {
    this.#file = file;
    this.#snapshot = snapshot;
  }

  /** Atomically and durably replaces the log file with a single snapshot of the current state. */
  *compact(): Steps {
    const bytes = frame(this.#snapshot());
    const temporary = `${this.#file}.tmp`;
    yield ["mkdir", path.posix.dirname(temporary), { recursive: true }];
    yield* withFile(temporary, "w", function* (fd) {
      yield* writeAt(fd, bytes, 0);
      yield ["fsync", fd];
    });
    // Close the old file first. If a later step fails, the next append then finds no open file and repeats the
    // compaction.
    yield* this.close();
    yield ["rename", temporary, this.#file];
    for (let folder = this.#file; folder !== "/"; ) {
      folder = path.posix.dirname(folder);
      yield* withFile(folder, "r", function* (fd) {
        yield ["fsync", fd];
      });
    }
    this.#fd = yield ["open", this.#file, "r+"];
    this.#size = bytes.length;
    this.#sizeMax = 2 * bytes.length + CHANGES_BYTES_MAX;
  }

  *append(record: Uint8Array, isSynced: boolean): Steps {
    if (this.#failure !== null) throw this.#failure;
    if (this.#fd === null || this.#size > this.#sizeMax) yield* this.compact();
    const bytes = frame(record);
    yield* writeAt(this.#fd, bytes, this.#size);
    this.#size += bytes.length;
    try {
      if (isSynced) yield ["fsync", this.#fd];
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  /** Closes the log file without syncing it. */
  *close(): Steps {
    const fd = this.#fd;
    this.#fd = null;
    if (fd !== null) yield ["close", fd];
  }
}

function* withFile(file: string, flags: string, use: (fd: unknown) => Steps): Steps {
  const fd = yield ["open", file, flags];
  try {
    yield* use(fd);
  } finally {
    yield ["close", fd];
  }
}

function* writeAt(fd: unknown, bytes: Uint8Array, offset: number): Steps {
  for (let done = 0; done < bytes.length; )
    done += Number(yield ["write", fd, bytes, done, bytes.length - done, offset + done]);
}
