/**
 * Histories of logs that can be trimmed. The key names the log.
 *
 * - `append` of a value returns its offset.
 * - `trim` returns `{ before, first }`: what it asked for, and the log's first offset afterwards.
 * - `read` of `{ from, limit }` and `drain` return `{ from, first, next, entries }`, with entries as [offset, value].
 * - `poll` of a subscription returns `{ from, entries }`, or `first` and no entries if its offset was trimmed.
 *
 * The `kafka` checker verifies the values, and a linearizable model the offsets.
 */
import type { Budget } from "../budget.ts";
import { type HistoryEvent, type Operation, type PlainJson, pairOperations, show } from "../history.ts";
import { checkLinearizability } from "../linearizability/check.ts";
import type { Model } from "../linearizability/model.ts";
import type { Verdict } from "../verdict.ts";

type Bounds = { readonly first: number; readonly next: number };
type Page = Partial<Bounds> & { readonly from: number; readonly entries: readonly (readonly [number, string])[] };

const isRead = ({ f }: { readonly f: string }): boolean => f !== "append" && f !== "trim";

const OFFSETS: Model<Bounds> = {
  name: "log-offsets",
  functions: ["append", "trim", "read", "poll", "drain"],
  init: { first: 0, next: 0 },
  step,
  hash: ({ first, next }) => `${first} ${next}`,
  classOf: ({ f, isPending }) => (isPending ? f : undefined),
  keyOf: ({ key }) => key ?? "",
  describe: ({ f, input, output, isPending }) => `${f}(${show(input)}) -> ${isPending ? "?" : show(output)}`,
  describeState: ({ first, next }) => `offsets from ${first} up to ${next}`,
  isPure: isRead,
};

function step(log: Bounds, operation: Operation): readonly Bounds[] {
  const { f, isPending, output } = operation;
  const { first, next } = log;
  if (f === "append") return isPending || output === next ? [{ first, next: next + 1 }] : [];
  if (f !== "trim") return isPending || isPageOf(log, operation) ? [log] : [];
  // The offset that a trim requested is recorded only in its result, so a pending trim may have used any offset.
  if (isPending) return Array.from({ length: next - first + 1 }, (_, i) => ({ first: first + i, next }));
  const trim = output as { readonly before: number; readonly first: number };
  return trim.first === Math.max(first, Math.min(trim.before, next)) ? [{ first: trim.first, next }] : [];
}

function isPageOf({ first, next }: Bounds, { f, input, output }: Operation): boolean {
  const page = output as Page;
  const { from, entries } = page;
  if (f === "poll" && page.first !== undefined) return page.first === first && first > from;
  if (f === "poll" ? first > from : page.first !== first || page.next !== next) return false;
  const start = Math.max(from, first);
  const available = Math.max(0, next - start);
  const limit = f === "read" ? (input as { readonly limit: number }).limit : available;
  const least = f === "drain" ? available : Math.min(1, available);
  if (entries.length < least || entries.length > Math.min(limit, available)) return false;
  return entries.every(([offset], i) => offset === start + i);
}

export function checkLogOffsets(history: readonly HistoryEvent[], budget: Budget): Verdict {
  return checkLinearizability(pairOperations(history), OFFSETS, { budget });
}

/**
 * Converts a history of log operations for the `kafka` checker: appends become sends, reads become polls, and event
 * indexes are kept. Each subscription, and each read outside one, gets its own process. `clients` is the number of
 * clients: the process numbers of one client differ by multiples of it.
 */
export function asKafkaHistory(history: readonly HistoryEvent[], clients: number): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const subscriptions = new Map<string, number>();
  const readers = new Map<number, number>();
  let processes = Math.max(0, ...history.map(({ process }) => process));
  for (const { index, timeUs, process, type, f, key = "", value, result } of history) {
    if (f === "append") {
      const sent: PlainJson = type === "ok" ? [result ?? null, value] : value;
      events.push({ index, timeUs, process, type, f: "send", value: [["send", key, sent]] });
    } else if (f !== "trim") {
      const name = `${process % clients} ${key}`;
      if (type === "invoke") readers.set(process, (f === "poll" ? subscriptions.get(name) : undefined) ?? ++processes);
      const reader = readers.get(process)!;
      const page = type === "ok" ? (result as Page) : undefined;
      if (f === "poll" && page?.first === undefined && type !== "info") subscriptions.set(name, reader);
      else if (f === "poll") subscriptions.delete(name);
      const poll: PlainJson = page === undefined ? ["poll"] : ["poll", { [key]: page.entries }];
      events.push({ index, timeUs, process: reader, type, f: "poll", value: [poll] });
    }
  }
  return events;
}
