/**
 * The lock of a data directory. Node has no flock, so each process creates an empty file whose name identifies it, and
 * then looks for the files of others that are alive. Of two that start together, at least one sees the other.
 */
import fs from "node:fs";
import { join } from "node:path";
import { codeOf, StartError } from "./errors.ts";

const LOCK_NAME = /^lock\.([1-9]\d{0,8})\.([\w-]+)$/;
const UNKNOWN_START = "0";

/** The locks of this process, for systems that do not tell when a process started. */
const held = new Set<string>();

export function isLockName(name: string): boolean {
  return LOCK_NAME.test(name);
}

/** Distinguishes a process from a later one with the same id: the boot of the kernel and the start time, on Linux. */
function startOf(pid: number): string {
  try {
    const status = fs.readFileSync(`/proc/${pid}/stat`, "latin1");
    const fields = status.slice(status.lastIndexOf(")") + 2).split(" ");
    if (fields[0] === "Z") return "ended";
    return `${fs.readFileSync("/proc/sys/kernel/random/boot_id", "latin1").slice(0, 8)}-${fields[19]}`;
  } catch {
    return UNKNOWN_START;
  }
}

function isAlive(file: string, pid: number, start: string): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (codeOf(error) !== "EPERM") return false;
  }
  const actual = startOf(pid);
  if (actual !== UNKNOWN_START) return actual === start;
  return pid !== process.pid || held.has(file);
}

/** Throws StartError if another holder is alive. Returns the files of those that have ended. */
export function staleLocks(directory: string, own?: string): string[] {
  const stale: string[] = [];
  for (const name of fs.readdirSync(directory)) {
    const [, pid, start] = LOCK_NAME.exec(name) ?? [];
    const file = join(directory, name);
    if (pid === undefined || file === own) continue;
    if (isAlive(file, Number(pid), start!))
      throw new StartError("locked", `The data directory ${directory} is in use by process ${pid}.`);
    stale.push(file);
  }
  return stale;
}

/** Takes the lock of a directory, given by its real path. Returns the function that releases it. */
export function lock(directory: string): () => void {
  const own = join(directory, `lock.${process.pid}.${startOf(process.pid)}`);
  if (staleLocks(directory).includes(own)) fs.unlinkSync(own);
  fs.closeSync(fs.openSync(own, "wx", 0o600));
  held.add(own);
  let isHeld = true;
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    held.delete(own);
    removeQuietly(own);
  };
  try {
    for (const file of staleLocks(directory, own)) removeQuietly(file);
  } catch (error) {
    release();
    throw error;
  }
  return release;
}

function removeQuietly(file: string): void {
  try {
    fs.unlinkSync(file);
  } catch {
    // A lock file that remains is stale once its process has ended.
  }
}
