/** The changes to a disk that a power loss could take back. */
import type { TraceRecord } from "../../sim/trace.ts";
import { isOfFile, type RecordOf } from "../../sim/trace-records.ts";

const CHANGES: readonly string[] = ["disk.write", "disk.append", "disk.truncate", "disk.rename", "disk.unlink"];
const UNSYNCED_MAX = 2;

type IsWanted = (path: string) => boolean;

export function destroysData({
  sectorsLost,
  sectorsTorn,
  lengthsLost,
  namesLost,
}: RecordOf<"disk.power-loss">["data"]): boolean {
  return [sectorsLost, sectorsTorn, lengthsLost, namesLost].some((count) => count > 0);
}

/** " (not synced: write of /wal at 5.000 ms, …)", or "" if `unsyncedBefore` finds nothing. */
export function unsyncedAt(trace: readonly TraceRecord[], at: number, isWanted?: IsWanted): string {
  const texts = unsyncedBefore(trace, at, isWanted).map(
    (change) => `${change.verb} of ${change.path} at ${(trace[change.at]!.timeUs / 1000).toFixed(3)} ms`,
  );
  return texts.length === 0 ? "" : ` (not synced: ${texts.join(", ")})`;
}

/** A change to a disk, and the file or directory whose sync would have made it durable. */
export type Unsynced = {
  readonly at: number;
  readonly verb: string;
  readonly path: string;
  readonly needs: string;
  readonly isOfName: boolean;
};

/** The last changes to a host's disk that no sync had followed by this record, the latest first. */
export function unsyncedBefore(
  trace: readonly TraceRecord[],
  at: number,
  isWanted: IsWanted = () => true,
): readonly Unsynced[] {
  const { host } = trace[at]!;
  const synced = new Set<string>();
  const found = new Map<string, Unsynced>();
  for (let i = at - 1; i >= 0 && found.size < UNSYNCED_MAX; i--) {
    const record = trace[i]!;
    if (record.host !== host) continue;
    if (record.action === "disk.power-loss") break;
    if (!isOfFile(record) || record.data.result !== "ok") continue;
    const { action } = record;
    const { path } = record.data;
    if (action === "disk.sync" || action === "disk.syncDir") synced.add(path);
    const isOfName = action === "disk.rename" || action === "disk.unlink";
    const needs = isOfName ? path.replace(/\/[^/]*$/, "") || "/" : path;
    if (CHANGES.includes(action) && !synced.has(needs) && !found.has(needs) && isWanted(path))
      found.set(needs, { at: i, verb: action.slice("disk.".length), path, needs, isOfName });
  }
  return [...found.values()];
}
