/**
 * The lock of a data directory. Node has no flock, so each holder creates an empty file whose name identifies it, and
 * then looks for the files of other live holders. If two processes start together, at least one sees the other.
 *
 * A process ID means nothing in another container or on another machine. So the holder also updates its file's mtime
 * regularly, and a file whose mtime stops changing is removed. Its holder may only have been slow, so a holder checks
 * its lock before each write.
 */
import { createHash } from "node:crypto";
import fs from "node:fs";
import os from "node:os";
import { join } from "node:path";
import threads from "node:worker_threads";
import { codeOf, StartError } from "./errors.ts";

/**
 * Matches a lock file's name, which has the process ID, the scope in which that ID is valid, and the process's start
 * time. Earlier releases parse these names too.
 */
const LOCK_NAME = /^lock\.([1-9]\d{0,8})\.([\w-]+)\.(\w+)$/;
/**
 * Placeholder for an unknown part of a lock file's name. As a scope, it identifies the lock of an earlier release on a
 * system without /proc, which never updates its file's mtime.
 */
const UNKNOWN = "0";
/**
 * Prefix of a lock's scope on systems without /proc. The start time is then the thread's, followed by "_" and the
 * thread's ID.
 */
const BY_HOST_NAME = "host-";
const TOUCH_EVERY_MS = 1_000;
const STALE_AFTER_MS = 5_000;
const LOOK_EVERY_MS = 200;

type Identity = { readonly pid: number; readonly scope: string; readonly start: string };
type Holder = Identity & { readonly file: string };

/** A lock file whose holder has exited, with the file's modification time. */
export type StaleLock = { readonly file: string; readonly touchedMs: number };

export type Lock = {
  /** Throws StartError if the lock has been lost. Once it has thrown, it always throws. */
  check(): void;
  release(): void;
};

/** The locks that this instance of the module holds, by the path of their file. */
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
  // A process ID is valid within one boot of the kernel and one PID namespace, so the scope names both.
  const scope = orUnknown(() => {
    const boot = fs.readFileSync("/proc/sys/kernel/random/boot_id", "latin1").slice(0, 8);
    return `${boot}-${fs.statSync("/proc/self/ns/pid").ino}`;
  });
  if (scope !== UNKNOWN) return { pid, scope, start: startOf(pid) };
  const host = createHash("sha256").update(os.hostname()).digest("hex").slice(0, 8);
  return { pid, scope: BY_HOST_NAME + host, start: `${Math.floor(performance.timeOrigin)}_${threads.threadId}` };
}

/** Returns a process's start time from /proc, which distinguishes it from a later process with the same ID. */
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

/** Returns whether a lock's holder is running. Null if that can be decided only by watching the lock file's mtime. */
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

/**
 * True if a lock file's mtime changes within `STALE_AFTER_MS`. The mtime comes from the holder's clock, so it cannot be
 * compared with this machine's time.
 */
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

/**
 * Rejects with StartError if a live process holds the directory's lock. Otherwise returns the stale locks. Changes
 * nothing.
 */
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
 * Takes the lock of a directory, given by its real path, and removes the `stale` locks. `onLost` is called once, when a
 * check or the periodic mtime update finds that the lock is gone.
 */
export function lock(directory: string, stale: readonly StaleLock[], onLost?: (error: StartError) => void): Lock {
  const self = ownIdentity();
  const own = join(directory, `lock.${self.pid}.${self.scope}.${self.start}`);
  // A lock file whose mtime has changed since it was found stale has a live holder after all.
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

/**
 * Keeps a lock file fresh, and returns the Lock. The file stays open, so that a later file with the same name gets a
 * different inode.
 */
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
    // Failures are safe to ignore. If a failed mtime update loses the lock, the next check detects that. A lock file
    // that could not be removed becomes stale.
  }
}
