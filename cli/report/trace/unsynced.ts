/** What a host said before what it rests on was on its disk: a power loss could take it back. */
import type { TraceRecord } from "../../../sim/trace.ts";

const WRITES: readonly string[] = ["disk.write", "disk.append"];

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
