/** Creates and restores images: copies of a stopped server's data directory, from which every run starts. */
import * as fs from "node:fs";
import * as path from "node:path";
import { poll } from "./channel.ts";

/**
 * A server's data directory, which can be reset to a saved copy (an image). A reset copies only the files that have
 * changed.
 */
export class DataDirectory {
  readonly path: string;
  readonly #chown: (file: string) => void;
  #image: string | null = null;
  /** A cache of the image's directory listings, by relative path. */
  readonly #listings: Map<string, readonly fs.Dirent[]> = new Map();

  /** The callback `chown` changes a file's owner to the user that runs the server. */
  constructor(directory: string, chown: (file: string) => void) {
    this.path = directory;
    this.#chown = chown;
  }

  restore(image: string): void {
    if (image !== this.#image) this.remove();
    this.#image = image;
    this.#restore(image, "");
  }

  remove(): void {
    fs.rmSync(this.path, { recursive: true, force: true });
    this.#listings.clear();
  }

  #restore(image: string, folder: string): void {
    const from = image + folder;
    const to = this.path + folder;
    const entries = this.#listings.get(folder) ?? fs.readdirSync(from, { withFileTypes: true });
    this.#listings.set(folder, entries);
    if (fs.mkdirSync(to, { recursive: true, mode: 0o700 }) !== undefined) this.#chown(to);
    const extra = new Set(fs.readdirSync(to));
    for (const entry of entries) {
      const file = `${to}/${entry.name}`;
      const exists = extra.delete(entry.name);
      if (entry.isDirectory()) this.#restore(image, `${folder}/${entry.name}`);
      else if (!exists || fs.lstatSync(file).mtimeMs !== 0) {
        // Delete the file first: overwriting it in place would make ext4 flush it to disk.
        if (exists) fs.unlinkSync(file);
        fs.copyFileSync(`${from}/${entry.name}`, file, fs.constants.COPYFILE_EXCL);
        // Set the modification time to 0, so that the next restore can detect any write to the file.
        fs.lutimesSync(file, 0, 0);
        this.#chown(file);
      }
    }
    for (const name of extra) fs.rmSync(`${to}/${name}`, { recursive: true });
  }
}

/**
 * Returns `find()`, first calling `make` if that is null. A lock in `folder` ensures that only one process calls
 * `make`, while the others wait. `make` receives an empty directory, which it may rename.
 */
export function createOnce<T>(folder: string, find: () => T | null, make: (scratch: string) => void): T | null {
  const lock = path.join(folder, "lock");
  const found = poll(() => {
    const existing = find();
    if (existing !== null) return existing;
    fs.mkdirSync(folder, { recursive: true });
    return tryLock(lock) ? null : undefined;
  }, LOCK_SLEEP_MS_MAX);
  if (found !== null) return found;
  const scratch = path.join(folder, `part-${process.pid}`);
  try {
    if (find() !== null) return find();
    for (const name of fs.readdirSync(folder))
      if (name !== "lock") fs.rmSync(path.join(folder, name), { recursive: true, force: true });
    fs.mkdirSync(scratch);
    make(scratch);
    return find();
  } finally {
    for (const each of [scratch, lock]) fs.rmSync(each, { recursive: true, force: true });
  }
}

/**
 * The age at which a lock counts as stale, because its process id may have been reused. No build under the lock takes
 * this long.
 */
const LOCK_MS_MAX = 600_000;
/** The longest sleep between two attempts to take the lock. A build takes seconds, and each attempt reads files. */
const LOCK_SLEEP_MS_MAX = 50;

/**
 * Tries to take the lock, which is a symbolic link to its holder's process id. Removes a stale lock, so that the next
 * attempt can succeed.
 */
function tryLock(lock: string): boolean {
  try {
    fs.symlinkSync(String(process.pid), lock);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
  try {
    const holder = Number(fs.readlinkSync(lock));
    const isStale = holder === process.pid || !isAlive(holder) || Date.now() - fs.lstatSync(lock).mtimeMs > LOCK_MS_MAX;
    if (isStale) fs.unlinkSync(lock);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
  return false;
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
