/**
 * Orders the operations on a real disk. As on the simulated disk, they take effect in the order of submission, so a
 * modification waits for an earlier sync. Only a read may overtake a sync. Syncs run on the thread pool, and all other
 * operations run synchronously.
 */
import { DiskError, type DiskErrorCode } from "../../sim/host.ts";
import { codeOf, messageOf } from "./errors.ts";
import { type Life, never } from "./life.ts";

type Done = (error: unknown) => void;

type Job = {
  readonly work: (done: Done) => unknown;
  readonly isSync: boolean;
  readonly resolve: (value: never) => void;
  readonly reject: (error: DiskError) => void;
};

/**
 * After this many synchronous disk operations the queue yields to the event loop. Otherwise a loop over a file would
 * starve timers and sockets.
 */
const INLINE_MAX = 256;

const CODES: readonly DiskErrorCode[] = [
  "ENOENT",
  "EEXIST",
  "ENOSPC",
  "EISDIR",
  "ENOTDIR",
  "ENOTEMPTY",
  "EBADF",
  "EINVAL",
];

/**
 * Converts a system error to a DiskError. A code that `Disk` lacks, such as EACCES, becomes EIO with the original
 * message.
 */
function toDiskError(error: unknown): DiskError {
  if (error instanceof DiskError) return error;
  const given = codeOf(error) === "EDQUOT" ? "ENOSPC" : codeOf(error);
  const code = CODES.find((known) => known === given) ?? "EIO";
  return new DiskError(code, messageOf(error).replace(`${code}: `, ""));
}

export class DiskQueue {
  readonly #life: Life;
  readonly #onFull: () => void;
  readonly #checkLock: () => void;
  #waiting: Job[] = [];
  #head = 0;
  #state: "idle" | "syncing" | "yielding" = "idle";
  #inlineLeft = INLINE_MAX;
  #onIdle: (() => void) | null = null;

  /** `checkLock` must throw if this process has lost the lock of the data directory. `onFull` is called on ENOSPC. */
  constructor(life: Life, onFull: () => void, checkLock: () => void) {
    this.#life = life;
    this.#onFull = onFull;
    this.#checkLock = checkLock;
  }

  /** True if a modification submitted now would be queued instead of running at once. */
  get isBusy(): boolean {
    return this.#state !== "idle" || this.#inlineLeft === 0;
  }

  change<T>(work: () => T): Promise<T> {
    const checked = (): T => {
      this.#checkLock();
      return work();
    };
    return this.isBusy ? this.#enqueue(checked, false) : this.#inline(checked);
  }

  read<T>(work: () => T): Promise<T> {
    const mustWait = this.#head < this.#waiting.length || this.#inlineLeft === 0;
    return mustWait ? this.#enqueue(work, false) : this.#inline(work);
  }

  /** Runs a read synchronously, ahead of all queued operations. Throws DiskError. */
  readSync<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw toDiskError(error);
    }
  }

  /**
   * Queues a sync. The directory's lock is checked afterwards too: if another process took it during the sync, that
   * process may not have seen the synced data.
   */
  sync(work: (done: Done) => void): Promise<void> {
    return this.#enqueue((done) => {
      this.#checkLock();
      work((error) => done(error || this.#lockError()));
    }, true);
  }

  /** Calls back once no sync is in flight. Use it only after the boot has ended. */
  whenIdle(callback: () => void): void {
    if (this.#state === "syncing") this.#onIdle = callback;
    else callback();
  }

  #lockError(): unknown {
    try {
      this.#checkLock();
      return null;
    } catch (error) {
      return error;
    }
  }

  #inline<T>(work: () => T): Promise<T> {
    if (!this.#life.isAlive) return never();
    this.#inlineLeft -= 1;
    try {
      return Promise.resolve(work());
    } catch (error) {
      return this.#life.isAlive ? Promise.reject(this.#failure(error)) : never();
    }
  }

  #enqueue<T>(work: Job["work"], isSync: boolean): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      if (!this.#life.isAlive) return;
      this.#waiting.push({ work, isSync, resolve, reject });
      if (this.#state !== "idle") return;
      if (isSync) this.#drain();
      else {
        this.#state = "yielding";
        setImmediate(() => this.#drain());
      }
    });
  }

  #drain(): void {
    this.#state = "idle";
    this.#inlineLeft = INLINE_MAX;
    while (this.#state === "idle" && this.#life.isAlive && this.#head < this.#waiting.length)
      this.#run(this.#waiting[this.#head++]!);
    if (this.#head * 2 >= this.#waiting.length) {
      this.#waiting = this.#waiting.slice(this.#head);
      this.#head = 0;
    }
    this.#onIdle?.();
  }

  #run({ work, isSync, resolve, reject }: Job): void {
    try {
      const result = work((error) => {
        if (this.#life.isAlive) error ? reject(this.#failure(error)) : resolve(undefined as never);
        this.#drain();
      });
      if (isSync) this.#state = "syncing";
      else resolve(result as never);
    } catch (error) {
      if (this.#life.isAlive) reject(this.#failure(error));
    }
  }

  #failure(error: unknown): DiskError {
    const failure = toDiskError(error);
    if (failure.code === "ENOSPC") this.#onFull();
    return failure;
  }
}
