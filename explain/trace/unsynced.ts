/** Finds the unsynced changes to a disk, which a power loss could undo. */
import { isAtOrBelow } from "../../sim/disk/paths.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { isOfFile, type RecordOf } from "../../sim/trace-records.ts";

const CHANGES: readonly string[] = ["disk.write", "disk.append", "disk.truncate", "disk.rename", "disk.unlink"];
const UNSYNCED_MAX = 2;

type Rename = { readonly from: string; readonly to: string };
type IsWanted = (path: string) => boolean;

export function destroysData({
  sectorsLost,
  sectorsTorn,
  lengthsLost,
  namesLost,
}: RecordOf<"disk.power-loss">["data"]): boolean {
  return [sectorsLost, sectorsTorn, lengthsLost, namesLost].some((count) => count > 0);
}

/** Returns a remark such as " (not synced: write of /wal at 5.000 ms, …)", or "" if `unsyncedBefore` finds nothing. */
export function unsyncedAt(trace: readonly TraceRecord[], at: number, isWanted?: IsWanted): string {
  const timeOf = (i: number): string => `${(trace[i]!.timeUs / 1000).toFixed(3)} ms`;
  const texts = unsyncedBefore(trace, at, isWanted).map((change) => {
    const first = timeOf(change.firstAt);
    const last = timeOf(change.at);
    return `${change.verb} of ${change.path} at ${last}${first === last ? "" : ` and others since ${first}`}`;
  });
  return texts.length === 0 ? "" : ` (not synced: ${texts.join(", ")})`;
}

/** A change to a disk, and the file or directory whose sync would have made it durable. */
export type Unsynced = {
  readonly at: number;
  /** The trace index of the earliest change that needs the same sync. */
  readonly firstAt: number;
  readonly verb: string;
  readonly path: string;
  readonly needs: string;
  readonly isOfName: boolean;
};

/** Returns the last changes to a host's disk that were still unsynced at trace record `at`, latest first. */
export function unsyncedBefore(
  trace: readonly TraceRecord[],
  at: number,
  isWanted: IsWanted = () => true,
): readonly Unsynced[] {
  const { host } = trace[at]!;
  const synced = new Set<string>();
  const found = new Map<string, Unsynced>();
  const renames: Rename[] = [];
  for (let i = at - 1; i >= 0; i--) {
    const record = trace[i]!;
    if (record.host !== host) continue;
    if (record.action === "disk.power-loss") break;
    if (!isOfFile(record) || record.data.result !== "ok") continue;
    const { action } = record;
    const { path, to } = record.data;
    if (action === "disk.sync" || action === "disk.syncDir") synced.add(nameAfter(renames, path));
    if (to !== undefined && to !== path) renames.push({ from: path, to });
    const isOfName = action === "disk.rename" || action === "disk.unlink";
    const needs = isOfName ? path.replace(/\/[^/]*$/, "") || "/" : path;
    if (!CHANGES.includes(action) || !isWanted(path)) continue;
    const file = nameAfter(renames, needs);
    if (synced.has(file)) continue;
    const latest = found.get(file) ?? { at: i, verb: action.slice("disk.".length), path, needs, isOfName };
    found.set(file, { ...latest, firstAt: i });
  }
  return [...found.values()].slice(0, UNSYNCED_MAX);
}

/**
 * Returns the name of a file after `renames`, which are listed latest first. A file that a rename has overwritten gets
 * a unique placeholder name.
 */
function nameAfter(renames: readonly Rename[], path: string): string {
  let name = path;
  for (let i = renames.length - 1; i >= 0; i--) {
    const { from, to } = renames[i]!;
    if (isAtOrBelow(name, to)) return `${i} ${name}`;
    if (isAtOrBelow(name, from)) name = to + name.slice(from.length);
  }
  return name;
}
