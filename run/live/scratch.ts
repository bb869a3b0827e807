/** The directory for the nodes' data. It is all that a SIGKILL leaves behind, and its name says which process owns it. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { CannotRun } from "./programs.ts";

/** Also removes the directories of this user's runs that were killed. */
export function makeScratch(): string {
  const parent = path.resolve(os.tmpdir());
  // A process id has a meaning only in its namespace, and containers can share a directory.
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
    // A node, which is root in its namespace, can leave folders that their owner may not change.
    makeWritable(folder);
    remove();
  }
}

/** Follows no link. */
function makeWritable(folder: string): void {
  if (fs.lstatSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  fs.chmodSync(folder, 0o700);
  for (const name of fs.readdirSync(folder)) makeWritable(path.join(folder, name));
}
