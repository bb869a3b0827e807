/**
 * Creates and removes the temporary directory for the data of a live run. It is all that a SIGKILL leaves behind, so
 * its name identifies the owning process for later cleanup.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { CannotRun } from "./programs.ts";

/**
 * Creates the temporary directory of a live run. Also removes any directories that this user's killed runs left behind.
 */
export function makeScratch(): string {
  const parent = path.resolve(os.tmpdir());
  // Include the pid namespace in the name: a pid is meaningful only within it, and containers can share a directory.
  const prefix = `seedbed-live-${fs.statSync("/proc/self/ns/pid").ino}-`;
  try {
    for (const name of fs.readdirSync(parent)) {
      const owner = name.startsWith(prefix) ? /^(\d+)-\w{6}$/.exec(name.slice(prefix.length)) : null;
      if (owner === null || fs.existsSync(`/proc/${owner[1]}`)) continue;
      const folder = path.join(parent, name);
      if (fs.lstatSync(folder, { throwIfNoEntry: false })?.uid === process.geteuid?.()) removeScratch(folder);
    }
    return fs.mkdtempSync(path.join(parent, `${prefix}${process.pid}-`));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new CannotRun(`${parent} cannot hold the nodes' data: ${code}. Set TMPDIR to a writable directory.`);
  }
}

export function removeScratch(folder: string): void {
  const remove = (): void => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  try {
    remove();
  } catch {
    // A node runs as root in its namespace, so it can leave folders for which this user lacks write permission.
    makeWritable(folder);
    remove();
  }
}

/** Makes a directory and all directories below it writable, without following symbolic links. */
function makeWritable(folder: string): void {
  if (fs.lstatSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  fs.chmodSync(folder, 0o700);
  for (const name of fs.readdirSync(folder)) makeWritable(path.join(folder, name));
}
