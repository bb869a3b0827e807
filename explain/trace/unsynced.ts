/** What a host said before what it rests on was on its disk: a power loss could take it back. */
import type { TraceRecord } from "../../sim/trace.ts";

const WRITES: readonly string[] = ["disk.write", "disk.append"];
const UNSYNCED_MAX = 2;

/** In words, of the record at `place` of a chain; null when nothing is amiss. */
export function unsynced(trace: readonly TraceRecord[], chain: readonly number[], place: number): string | null {
  const { event, host } = trace[chain[place]!]!;
  const before = chain.slice(0, place).map((at) => trace[at]!.action);
  const sinceMessage = before.slice(before.findLastIndex((action) => !action.startsWith("disk.")) + 1);
  const write = sinceMessage.findLastIndex((action) => WRITES.includes(action));
  if (write > sinceMessage.lastIndexOf("disk.sync")) return "before its write is synced";
  // The write began in the same event, and came later.
  const isFollowed = trace.some(
    (record) => record.cause === event && record.host === host && WRITES.includes(record.action),
  );
  return isFollowed ? "before it writes" : null;
}

/** " (not synced: write of /wal at 5.000 ms, …)", or "" if `unsyncedBefore` finds nothing. */
export function unsyncedAt(trace: readonly TraceRecord[], at: number): string {
  const texts = unsyncedBefore(trace, at).map((change) => {
    const { action, data, timeUs } = trace[change.at]!;
    return `${action.slice("disk.".length)} of ${data!["path"]} at ${(timeUs / 1000).toFixed(3)} ms`;
  });
  return texts.length === 0 ? "" : ` (not synced: ${texts.join(", ")})`;
}

/** A change to a disk, and the file or directory whose sync would have made it durable. */
export type Unsynced = { readonly at: number; readonly needs: string; readonly isOfName: boolean };

/** The last changes to a host's disk that no sync had followed by this record, the latest first. */
export function unsyncedBefore(trace: readonly TraceRecord[], at: number): readonly Unsynced[] {
  const { host } = trace[at]!;
  const synced = new Set<string>();
  const found = new Map<string, Unsynced>();
  for (let i = at - 1; i >= 0 && found.size < UNSYNCED_MAX; i--) {
    const { action, data, host: on } = trace[i]!;
    if (on !== host || !action.startsWith("disk.")) continue;
    if (action === "disk.power-loss") break;
    const path = String(data?.["path"]);
    if (data?.["result"] !== "ok") continue;
    if (action === "disk.sync" || action === "disk.syncDir") synced.add(path);
    const isOfName = action === "disk.rename" || action === "disk.unlink";
    const needs = isOfName ? path.replace(/\/[^/]*$/, "") || "/" : path;
    if ((isOfName || action === "disk.truncate" || WRITES.includes(action)) && !synced.has(needs) && !found.has(needs))
      found.set(needs, { at: i, needs, isOfName });
  }
  return [...found.values()];
}
