/** Detects that the files of earlier boots have vanished from a data directory. */
import fs from "node:fs";
import { join } from "node:path";
import type { Markers } from "../../sim/host.ts";
import { codeOf, StartError } from "./errors.ts";

export const IDENTITY = "seedbed.json";
export const DATA = "data";
/**
 * Name of an empty marker file next to `data`, which records that `data` has had files. Without the marker, an empty
 * `data` may be due to an interrupted first boot.
 */
export const USED = "used";
/** The prefix of marker files. Each name in `Disk.markers` is stored as an empty file next to the folder `data`. */
const MARKER = "marker.";

/**
 * True if the directory was used before, and its `data` folder is gone, or has no files although the `USED` marker
 * exists.
 */
export function wasWiped(directory: string): boolean {
  if (!fs.existsSync(join(directory, IDENTITY))) return false;
  const root = join(directory, DATA);
  return !fs.existsSync(root) || (fs.existsSync(join(directory, USED)) && !hasFiles(root));
}

/**
 * Throws StartError if the directory's data has vanished. This is for a server that has the only copy of its data.
 * `flag` names the option that overrides this check.
 */
export function refuseWiped(directory: string, flag: string): void {
  if (!wasWiped(directory)) return;
  throw new StartError(
    "damaged",
    `The data directory ${directory} is damaged: the files in ${DATA} are gone. Restore them, or give ${flag} to start empty.`,
  );
}

/**
 * Creates the `USED` marker if `data` has files. Those files must already be durable. A failure is ignored, because the
 * next boot tries again.
 */
export function noteUsed(directory: string): void {
  const root = join(directory, DATA);
  if (fs.existsSync(join(directory, USED)) || !fs.existsSync(root) || !hasFiles(root)) return;
  tryChange(() => fs.writeFileSync(join(directory, USED), "", { mode: 0o600 }));
}

/**
 * Implements `Disk.markers` with files in a data directory. A failure to add or delete a marker is ignored, because the
 * next boot repeats that change.
 */
export function markersOf(directory: string): Markers {
  const pathOf = (name: string): string => join(directory, MARKER + encodeURIComponent(name));
  return {
    has: (name) => fs.existsSync(pathOf(name)),
    add: (name) => tryChange(() => fs.writeFileSync(pathOf(name), "", { mode: 0o600 })),
    delete: (name) => tryChange(() => fs.rmSync(pathOf(name), { force: true })),
  };
}

export function isMarkerName(name: string): boolean {
  return name.startsWith(MARKER);
}

/** Removes all markers, so that libraries treat the empty disk as a first start, and not as a loss of their files. */
export function forgetMarkers(directory: string): void {
  for (const name of fs.readdirSync(directory)) if (isMarkerName(name)) fs.rmSync(join(directory, name));
}

function tryChange(change: () => void): void {
  try {
    change();
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
  }
}

/**
 * True if a folder contains a file at any depth. Also true if it cannot be listed, so that opening it later reports the
 * cause.
 */
function hasFiles(folder: string): boolean {
  try {
    const entries = fs.readdirSync(folder, { withFileTypes: true });
    return entries.some((entry) => !entry.isDirectory() || hasFiles(join(folder, entry.name)));
  } catch {
    return true;
  }
}
