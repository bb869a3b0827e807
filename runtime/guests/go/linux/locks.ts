/** Advisory locks on files. A host has one process, so only its own open files can be in conflict. */
import { ERRNO } from "./abi.ts";
import { Readiness, type Task } from "./task.ts";
import type { DiskFile } from "./volume.ts";

type Lock = "shared" | "exclusive" | null;
/** Linux keeps the locks of `flock` apart from those of `fcntl`. */
type Holders = Map<DiskFile, Lock>;

const FLOCK: { readonly [operation: number]: Lock } = { 1: "shared", 2: "exclusive", 8: null };
const FLOCK_NO_WAIT = 4;
/** By `l_type`. */
const RECORD: readonly Lock[] = ["shared", "exclusive", null];
const [GET, OPEN_FILE_GET, OPEN_FILE_WAIT] = [5, 36, 38];

export class Locks {
  readonly #task: Task;
  readonly #whole: Holders = new Map();
  readonly #records: Holders = new Map();
  readonly #released = new Readiness(
    () => true,
    () => true,
  );

  constructor(task: Task) {
    this.#task = task;
  }

  flock(file: DiskFile, operation: number): number {
    const lock = FLOCK[operation & ~FLOCK_NO_WAIT];
    if (lock === undefined) return ERRNO.EINVAL;
    // Linux gives up the old lock before it takes the new one.
    if (this.#whole.get(file) !== lock) this.#take(this.#whole, file, null, false);
    return this.#take(this.#whole, file, lock, (operation & FLOCK_NO_WAIT) === 0);
  }

  /** The commands of `fcntl`, with the address of a `struct flock`. */
  record(file: DiskFile, command: number, address: number): number {
    const { memory } = this.#task;
    const lock = RECORD[memory.view.getInt16(address, true)];
    if (lock === undefined) return ERRNO.EINVAL;
    const isOfProcess = command < OPEN_FILE_GET;
    if (!isOfProcess && (memory.int64(address + 8) !== 0 || memory.int64(address + 16) !== 0))
      return this.#task.refuse("locked a part of a file with the system call fcntl, which is not simulated");
    if (command === GET || command === OPEN_FILE_GET) {
      memory.view.setInt16(address, RECORD.indexOf(conflict(this.#records, file, lock)), true);
      return 0;
    }
    if (lock !== null && !(lock === "shared" ? file.open.isReadable : file.open.isWritable)) return ERRNO.EBADF;
    // The locks of a process never exclude each other.
    return isOfProcess ? 0 : this.#take(this.#records, file, lock, command === OPEN_FILE_WAIT);
  }

  release(file: DiskFile): void {
    for (const holders of [this.#whole, this.#records]) this.#take(holders, file, null, false);
  }

  #take(holders: Holders, file: DiskFile, lock: Lock, mayWait: boolean): number {
    const attempt = (): number => {
      if (conflict(holders, file, lock) !== null) return ERRNO.EAGAIN;
      if (lock === null) holders.delete(file);
      else holders.set(file, lock);
      this.#released.changed();
      return 0;
    };
    return mayWait ? this.#task.until(this.#released, attempt) : attempt();
  }
}

/** The lock of another open file that is in the way. */
function conflict(holders: Holders, file: DiskFile, wanted: Lock): Lock {
  if (wanted === null) return null;
  for (const [other, held] of holders)
    if (other !== file && other.node === file.node && (held === "exclusive" || wanted === "exclusive")) return held;
  return null;
}
