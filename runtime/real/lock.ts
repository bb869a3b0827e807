/**
 * The lock of a data directory. Node has no flock, so each process creates an empty file whose name identifies it, and
 * then looks for the files of others that are alive. Of two that start together, at least one sees the other.
 *
 * A process id means nothing in another container or on another machine. For those, the holder touches its file.
 */
import fs from "node:fs";
import { join } from "node:path";
import { codeOf, StartError } from "./errors.ts";

/** The process id, the scope of that id, and the start time of the process. */
const LOCK_NAME = /^lock\.([1-9]\d{0,8})\.([\w-]+)\.(\w+)$/;
/** Without Linux's /proc, scope and start time are unknown. */
const UNKNOWN = "0";
const TOUCH_EVERY_MS = 1_000;
const STALE_AFTER_MS = 5_000;
const LOOK_EVERY_MS = 200;

type Holder = { readonly file: string; readonly pid: number; readonly scope: string; readonly start: string };

/** The locks of this process. */
const held = new Set<string>();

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

/** The boot of the kernel and the namespace of process ids. */
function ownScope(): string {
  return orUnknown(() => {
    const boot = fs.readFileSync("/proc/sys/kernel/random/boot_id", "latin1").slice(0, 8);
    return `${boot}-${fs.statSync("/proc/self/ns/pid").ino}`;
  });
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

function isRunning({ file, pid, start }: Holder): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (codeOf(error) !== "EPERM") return false;
  }
  const actual = startOf(pid);
  if (actual !== UNKNOWN) return actual === start;
  return pid !== process.pid || held.has(file);
}

async function isTouched(file: string): Promise<boolean> {
  const touchedMs = (): number | undefined => fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  const firstMs = touchedMs();
  if (firstMs === undefined) return false;
  for (let quietMs = Math.max(0, Date.now() - firstMs); quietMs < STALE_AFTER_MS; quietMs += LOOK_EVERY_MS) {
    await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
    const lastMs = touchedMs();
    if (lastMs !== firstMs) return lastMs !== undefined;
  }
  return false;
}

function lockedBy(directory: string, { pid, scope }: Holder): StartError {
  const where = scope === ownScope() ? "" : " of another container or machine";
  return new StartError("locked", `The data directory ${directory} is in use by process ${pid}${where}.`);
}

/** Rejects with StartError if a holder is alive, and changes nothing. Resolves with the files of those that have ended. */
export async function requireUnlocked(directory: string): Promise<readonly string[]> {
  const holders = holdersOf(directory);
  for (const holder of holders) {
    const isAlive = holder.scope === ownScope() ? isRunning(holder) : await isTouched(holder.file);
    if (isAlive) throw lockedBy(directory, holder);
  }
  return holders.map(({ file }) => file);
}

/** Takes the lock of a directory, given by its real path. Returns the function that releases it. */
export function lock(directory: string, stale: readonly string[]): () => void {
  const self = { pid: process.pid, scope: ownScope(), start: startOf(process.pid) };
  const own = join(directory, `lock.${self.pid}.${self.scope}.${self.start}`);
  if (held.has(own)) throw lockedBy(directory, { ...self, file: own });
  for (const file of stale) quietly(() => fs.unlinkSync(file));
  fs.closeSync(fs.openSync(own, "wx", 0o600));
  held.add(own);
  const touch = (): void => quietly(() => fs.utimesSync(own, new Date(), new Date()));
  const timer = self.scope === UNKNOWN ? undefined : setInterval(touch, TOUCH_EVERY_MS).unref();
  let isHeld = true;
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    clearInterval(timer);
    held.delete(own);
    quietly(() => fs.unlinkSync(own));
  };
  try {
    const other = holdersOf(directory).find(({ file }) => file !== own && !stale.includes(file));
    if (other !== undefined) throw lockedBy(directory, other);
  } catch (error) {
    release();
    throw error;
  }
  return release;
}

function quietly(work: () => void): void {
  try {
    work();
  } catch {
    // A lock file that remains is stale once its process has ended.
  }
}
