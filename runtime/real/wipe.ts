/** Notices that the files of earlier boots have vanished from a data directory. */
import fs from "node:fs";
import { join } from "node:path";
import { codeOf, StartError } from "./errors.ts";

export const IDENTITY = "seedbed.json";
export const DATA = "data";
/** An empty file next to `data`. Without it, a `data` that has no files may come from an interrupted first boot. */
export const USED = "used";

/** Whether the directory has had a boot, and `data` is gone, or has lost all the files that `USED` vouches for. */
export function wasWiped(directory: string): boolean {
  if (!fs.existsSync(join(directory, IDENTITY))) return false;
  const root = join(directory, DATA);
  return !fs.existsSync(root) || (fs.existsSync(join(directory, USED)) && !hasFiles(root));
}

/** For a server that has the only copy of its data. `flag` is the one that overrides this. Throws StartError. */
export function refuseWiped(directory: string, flag: string): void {
  if (!wasWiped(directory)) return;
  throw new StartError(
    "damaged",
    `The data directory ${directory} is damaged: the files in ${DATA} are gone. Restore them, or give ${flag} to start empty.`,
  );
}

/** Records that `data` must have files from now on. They must be durable. If it fails, the next boot repeats it. */
export function noteUsed(directory: string): void {
  const root = join(directory, DATA);
  if (fs.existsSync(join(directory, USED)) || !fs.existsSync(root) || !hasFiles(root)) return;
  try {
    fs.writeFileSync(join(directory, USED), "", { mode: 0o600 });
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
  }
}

/** A folder that cannot be listed counts as full: opening it reports the cause. */
function hasFiles(folder: string): boolean {
  try {
    const entries = fs.readdirSync(folder, { withFileTypes: true });
    return entries.some((entry) => !entry.isDirectory() || hasFiles(join(folder, entry.name)));
  } catch {
    return true;
  }
}
