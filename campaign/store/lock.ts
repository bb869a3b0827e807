/**
 * A lock file that lets only one process at a time write to a campaign's folder. The file names its process. If that
 * process was killed, the next process takes the lock over. A process on another machine cannot be checked, so on a
 * shared network folder its stale lock must be removed by hand.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";

type Holder = { readonly pid: number; readonly started: string | null; readonly machine: string };

const WAIT_MS_MAX = 20_000;
const RETRY_MS = 20;

/** Locks a folder, and returns a function that releases the lock. Throws UsageError if another process holds it. */
export function lockFolder(folder: string): () => void {
  const file = path.join(folder, "lock");
  const mine: Holder = { pid: process.pid, started: startOf(process.pid), machine: os.hostname() };
  const text = `${JSON.stringify(mine)}\n`;
  if (!create(file, text)) takeOver(file, text);
  return () => {
    try {
      if (textOf(file) === text) fs.rmSync(file);
    } catch {
      // The lock was already removed with its folder, so there is nothing to release.
    }
  };
}

/**
 * Like `lockFolder`, but blocks the process until the lock is free, for up to WAIT_MS_MAX. For locks that are held
 * briefly.
 */
export function waitForLock(folder: string): () => void {
  for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += RETRY_MS) {
    try {
      return lockFolder(folder);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    }
  }
  throw new UsageError(`Another process is writing to ${folder}. If none is, remove ${path.join(folder, "lock")}.`);
}

/** Whether a process is running the campaign in this folder. */
export function isLocked(folder: string): boolean {
  const holder = readHolder(path.join(folder, "lock"));
  return holder !== null && isAlive(holder);
}

/**
 * Creates a lock file, or returns false if it exists. A hard link makes it appear with its content, so no reader sees a
 * partial lock.
 */
function create(file: string, text: string): boolean {
  const whole = `${file}.${process.pid}`;
  fs.writeFileSync(whole, text);
  try {
    fs.linkSync(whole, file);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EEXIST") return false;
    // Fall back for a file system without hard links.
    return createExclusively(file, text);
  } finally {
    fs.rmSync(whole, { force: true });
  }
}

function createExclusively(file: string, text: string): boolean {
  try {
    fs.writeFileSync(file, text, { flag: "wx" });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

/**
 * Replaces a stale lock, or throws UsageError if its holder is alive. A second, short-lived lock file ensures that only
 * one of two competing processes removes it.
 */
function takeOver(file: string, text: string): void {
  const guard = `${file}.takeover`;
  const holder = readHolder(file);
  if (holder !== null && isAlive(holder)) throw held(file, holder);
  if (!create(guard, text)) throw held(guard, readHolder(guard));
  try {
    const before = textOf(file);
    const present = readHolder(file);
    if (present !== null && isAlive(present)) throw held(file, present);
    // Remove the lock only if it is unchanged. Meanwhile it may have been released, and taken by another process.
    if (before !== null && textOf(file) === before) fs.rmSync(file, { force: true });
    if (!create(file, text)) throw held(file, readHolder(file));
  } finally {
    fs.rmSync(guard, { force: true });
  }
}

function held(file: string, holder: Holder | null): UsageError {
  const who = holder === null ? "Another process" : `Process ${holder.pid} on ${holder.machine}`;
  return new UsageError(
    `${who} is running the campaign in ${path.dirname(file)}. Wait for it to finish, or choose another folder. (If that process no longer exists, remove ${file}.)`,
  );
}

/** Returns the process named in a lock file, or null if the file is missing or damaged, which counts as unlocked. */
function readHolder(file: string): Holder | null {
  try {
    const value = JSON.parse(textOf(file) ?? "null") as Partial<Holder> | null;
    const { pid, started = null, machine } = value ?? {};
    if (!Number.isSafeInteger(pid) || pid! <= 0 || typeof machine !== "string") return null;
    return { pid: pid!, started, machine };
  } catch {
    return null;
  }
}

function textOf(file: string): string | null {
  try {
    return fs.readFileSync(file, "utf8");
  } catch {
    return null;
  }
}

function isAlive({ pid, started, machine }: Holder): boolean {
  if (machine !== os.hostname()) return true;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EPERM") return false;
  }
  // Compare the start times too, because the pid may have been reused by another process.
  const now = startOf(pid);
  return started === null || now === null || now === started;
}

/** Returns when a process started, in clock ticks since boot, or null if the platform does not report it. */
function startOf(pid: number): string | null {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, "utf8");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? null;
  } catch {
    return null;
  }
}
