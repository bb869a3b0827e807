/** Locates the cache directory for data that Seedbed can regenerate: compiled modules and the images of servers. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { noteRead } from "../../loader/read-files.mjs";
import { ancestorsOf } from "../../files/paths.ts";

const known = new Map<string, string>();

/**
 * Returns the cache directory for a project directory: in the nearest node_modules, or else in the temporary directory.
 */
export function cacheFolderOf(directory: string): string {
  if (!known.has(directory)) {
    const packages = ancestorsOf(directory).map((folder) => path.join(folder, "node_modules"));
    const found = packages.find((folder) => fs.existsSync(folder));
    known.set(directory, found === undefined ? sharedFolder() : path.join(found, ".cache", "seedbed"));
  }
  return known.get(directory)!;
}

/**
 * Returns a writable cache directory, for data that a run requires. It falls back to a temporary one if node_modules is
 * read-only.
 */
export function writableCacheOf(directory: string): string {
  const folder = cacheFolderOf(directory);
  try {
    fs.mkdirSync(folder, { recursive: true });
    fs.accessSync(folder, fs.constants.W_OK);
    return folder;
  } catch {
    return sharedFolder();
  }
}

function sharedFolder(): string {
  const folder = path.join(os.tmpdir(), `seedbed-${os.userInfo().uid}`);
  noteRead(folder, "temporary");
  return folder;
}
