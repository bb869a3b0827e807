/**
 * The lock of a data directory. Node has no flock, so each holder creates an empty file whose name identifies it, and
 * then looks for the files of others that are alive. Of two that start together, at least one sees the other.
 *
 * A process id means nothing in another container or on another machine, so the holder also touches its file, and a
 * file that stays the same for a while is removed. Its holder may only have been slow, and so checks before each write.
 */
import { createHash } from "node:crypto";
import fs from "node:fs";
import os from "node:os";
import { join } from "node:path";
import threads from "node:worker_threads";
import { codeOf, StartError } from "./errors.ts";

/** The process id, the scope of that id, and the start of the process. Earlier releases read these names too. */
const LOCK_NAME = /^lock\.([1-9]\d{0,8})\.([\w-]+)\.(\w+)$/;
/** As a scope, it marks the lock of an earlier release without Linux's /proc, which never touches its file. */
const UNKNOWN = "0";
/** Begins a scope without /proc. The start is then that of the thread, followed by "_" and the thread's id. */
const BY_HOST_NAME = "host-";
const TOUCH_EVERY_MS = 1_000;
const STALE_AFTER_MS = 5_000;
const LOOK_EVERY_MS = 200;

type Identity = { readonly pid: number; readonly scope: string; readonly start: string };
type Holder = Identity & { readonly file: string };

/** The lock of a holder that has ended, with its time of modification. */
export type StaleLock = { readonly file: string; readonly touchedMs: number };

export type Lock = {
  /** Throws StartError if the lock was lost, and from then on always. */
  check(): void;
  release(): void;
};

/** The locks of this copy of the module, by file. */
const held = new Map<string, Lock>();

export function isLockName(name: string): boolean {
  return LOCK_NAME.test(name);
}

function orUnknown(read: () => string): string {
  try {
    return read();
  } catch {
    return UNKNOWN;
  }
}

function ownIdentity(): Identity {
  const { pid } = process;
  // The boot of the kernel and the namespace of process ids.
  const scope = orUnknown(() => {
    const boot = fs.readFileSync("/proc/sys/kernel/random/boot_id", "latin1").slice(0, 8);
    return `${boot}-${fs.statSync("/proc/self/ns/pid").ino}`;
  });
  if (scope !== UNKNOWN) return { pid, scope, start: startOf(pid) };
  const host = createHash("sha256").update(os.hostname()).digest("hex").slice(0, 8);
  return { pid, scope: BY_HOST_NAME + host, start: `${Math.floor(performance.timeOrigin)}_${threads.threadId}` };
}

/** Distinguishes a process from a later one with the same id. */
function startOf(pid: number): string {
  return orUnknown(() => {
    const status = fs.readFileSync(`/proc/${pid}/stat`, "latin1");
    const fields = status.slice(status.lastIndexOf(")") + 2).split(" ");
    return fields[0] === "Z" ? "ended" : (fields[19] ?? UNKNOWN);
  });
}

function holdersOf(directory: string): Holder[] {
  return fs.readdirSync(directory).flatMap((name) => {
    const [, pid, scope = "", start = ""] = LOCK_NAME.exec(name) ?? [];
    return pid === undefined ? [] : [{ file: join(directory, name), pid: Number(pid), scope, start }];
  });
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}

/** Null if only the touches of its file can show it. */
function isRunning({ file, pid, scope, start }: Holder, self: Identity): boolean | null {
  const hasProc = !self.scope.startsWith(BY_HOST_NAME);
  if (held.has(file)) return true;
  if (scope === UNKNOWN) return hasProc || (pid !== self.pid && exists(pid));
  if (scope !== self.scope) return null;
  if (!exists(pid)) return false;
  if (hasProc) return [UNKNOWN, start].includes(startOf(pid));
  const isOwnThread = pid === self.pid && start.split("_")[1] === self.start.split("_")[1];
  return isOwnThread && start !== self.start ? false : null;
}

function touchedMsOf(file: string): number | undefined {
  return fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}

/** The file's time is from the holder's clock, so only a change of it means anything. */
async function isTouched(file: string, firstMs: number): Promise<boolean> {
  for (let quietMs = 0; quietMs < STALE_AFTER_MS; quietMs += LOOK_EVERY_MS) {
    await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
    const lastMs = touchedMsOf(file);
    if (lastMs !== firstMs) return lastMs !== undefined;
  }
  return false;
}

function lockedBy(directory: string, { file, pid, scope }: Holder, self: Identity): StartError {
  const where = [self.scope, UNKNOWN].includes(scope) ? "" : " of another container or machine";
  const advice = scope === UNKNOWN ? ` If that process has ended, remove ${file}.` : "";
  return new StartError("locked", `The data directory ${directory} is in use by process ${pid}${where}.${advice}`);
}

/** Rejects with StartError if a holder is alive, and changes nothing. Resolves with the locks of those that have ended. */
export async function requireUnlocked(directory: string): Promise<readonly StaleLock[]> {
  const self = ownIdentity();
  const stale: StaleLock[] = [];
  for (const holder of holdersOf(directory)) {
    const { file } = holder;
    const touchedMs = touchedMsOf(file);
    if (touchedMs === undefined) continue;
    if (isRunning(holder, self) ?? (await isTouched(file, touchedMs))) throw lockedBy(directory, holder, self);
    stale.push({ file, touchedMs });
  }
  return stale;
}

/**
 * Takes the lock of a directory, given by its real path. `onLost` is called once, when a check or the next touch finds
 * that the lock is gone.
 */
export function lock(directory: string, stale: readonly StaleLock[], onLost?: (error: StartError) => void): Lock {
  const self = ownIdentity();
  const own = join(directory, `lock.${self.pid}.${self.scope}.${self.start}`);
  // A file that has changed since the first look has a holder.
  const ended = stale.flatMap(({ file, touchedMs }) => (touchedMsOf(file) === touchedMs ? file : []));
  for (const file of ended) quietly(() => fs.unlinkSync(file));
  let fd: number;
  try {
    fd = fs.openSync(own, "wx", 0o600);
  } catch (error) {
    throw codeOf(error) === "EEXIST" ? lockedBy(directory, { ...self, file: own }, self) : error;
  }
  const taken = hold(directory, own, fd, onLost);
  try {
    taken.check();
    const other = holdersOf(directory).find(({ file }) => file !== own && !ended.includes(file));
    if (other !== undefined) throw lockedBy(directory, other, self);
  } catch (error) {
    taken.release();
    throw error;
  }
  return taken;
}

/** The file stays open, so that a later one with its name has another inode. */
function hold(directory: string, file: string, fd: number, onLost?: (error: StartError) => void): Lock {
  let inode: number | undefined;
  let loss: StartError | null = null;
  let isReleased = false;
  const isOwn = (): boolean => fs.statSync(file, { throwIfNoEntry: false })?.ino === (inode ??= fs.fstatSync(fd).ino);
  const check = (): void => {
    if (loss !== null) throw loss;
    if (isOwn()) return;
    loss = new StartError(
      "locked",
      `The lock of the data directory ${directory} was removed, so another process may be using the directory.`,
    );
    onLost?.(loss);
    throw loss;
  };
  const touch = (): void => {
    check();
    fs.futimesSync(fd, new Date(), new Date());
  };
  const timer = setInterval(() => quietly(touch), TOUCH_EVERY_MS).unref();
  const release = (): void => {
    if (isReleased) return;
    isReleased = true;
    clearInterval(timer);
    if (held.get(file) === taken) held.delete(file);
    quietly(() => isOwn() && fs.unlinkSync(file));
    quietly(() => fs.closeSync(fd));
  };
  const taken = { check, release };
  held.set(file, taken);
  return taken;
}

function quietly(work: () => unknown): void {
  try {
    work();
  } catch {
    // A lock that is not touched may be lost, which the next check finds. One that remains is stale in the end.
  }
}
