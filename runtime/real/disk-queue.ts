/**
 * The order of disk operations. As on the simulated disk, they take effect in the order of submission, so a change
 * waits for an earlier sync. Only a read may pass a sync. Syncs go to the thread pool, and all else runs inline.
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

/** After this many inline operations the event loop gets a turn, or a loop over a file would starve timers and sockets. */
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

/** An error that Disk has no code for, such as EACCES, is EIO with the original message. */
function toDiskError(error: unknown): DiskError {
  if (error instanceof DiskError) return error;
  const given = codeOf(error) === "EDQUOT" ? "ENOSPC" : codeOf(error);
  const code = CODES.find((known) => known === given) ?? "EIO";
  return new DiskError(code, messageOf(error).replace(`${code}: `, ""));
}

export class DiskQueue {
  readonly #life: Life;
  readonly #onFull: () => void;
  #waiting: Job[] = [];
  #head = 0;
  #state: "idle" | "syncing" | "yielding" = "idle";
  #inlineLeft = INLINE_MAX;
  #onIdle: (() => void) | null = null;

  constructor(life: Life, onFull: () => void) {
    this.#life = life;
    this.#onFull = onFull;
  }

  change<T>(work: () => T): Promise<T> {
    const mustWait = this.#state !== "idle" || this.#inlineLeft === 0;
    return mustWait ? this.#enqueue(work, false) : this.#inline(work);
  }

  read<T>(work: () => T): Promise<T> {
    const mustWait = this.#head < this.#waiting.length || this.#inlineLeft === 0;
    return mustWait ? this.#enqueue(work, false) : this.#inline(work);
  }

  sync(work: (done: Done) => void): Promise<void> {
    return this.#enqueue(work, true);
  }

  /** After the end of the boot: calls back once no sync is in flight. */
  whenIdle(callback: () => void): void {
    if (this.#state === "syncing") this.#onIdle = callback;
    else callback();
  }

  #inline<T>(work: () => T): Promise<T> {
    if (!this.#life.isAlive) return never();
    this.#inlineLeft -= 1;
    try {
      return Promise.resolve(work());
    } catch (error) {
      return Promise.reject(this.#failure(error));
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
      reject(this.#failure(error));
    }
  }

  #failure(error: unknown): DiskError {
    const failure = toDiskError(error);
    if (failure.code === "ENOSPC") this.#onFull();
    return failure;
  }
}
