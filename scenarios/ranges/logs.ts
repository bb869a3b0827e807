/**
 * The scenario for the log collection: appends, reads, trims and lagging subscribers, while each log is split across
 * ranges.
 */
import { LogsMonitor, logRowsProblem } from "../../checkers/ranges/logs-monitor.ts";
import { asKafkaHistory, checkLogOffsets } from "../../checkers/ranges/logs.ts";
import { satisfies } from "../../run/named-checks.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Check, Client, Outcome, PlannedOperation, Scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";
import {
  type LogEntry,
  logCollection,
  type Subscription,
  TrimmedError,
} from "../../systems/ranges/collections/index.ts";
import { ARCHIVE, entryKey, type LogRow, stemOfName, TAIL } from "../../systems/ranges/collections/log-rows.ts";
import { logService } from "../../systems/ranges/collections/log-service.ts";
import { PREFIXES, wholeKey } from "../../systems/ranges/keys.ts";
import type { Router } from "../../systems/ranges/service.ts";
import { observed } from "./applied.ts";
import { collectionClient, rangesScenario } from "./cluster.ts";
import { listed } from "./index.ts";
import { inspectNodes, rowsOf } from "./nodes.ts";
import type { RangesContext } from "./settings.ts";
import { SETTLED_US_MAX } from "./settled.ts";
import { budgetOf, namesOf, plannedOperations } from "./workload.ts";

const SETTINGS = {
  keys: { kind: "integer", min: 1, max: 3, about: "logs" },
  splitBytes: { kind: "choice", of: [400, 800, 1_000_000], about: "size at which a range splits" },
  splitRequestsPerSecond: { kind: "choice", of: [0, 0, 0, 80], about: "load at which a range splits; 0 disables it" },
  tailBytes: { kind: "choice", of: [5, 40, 100], about: "size at which a log's tail moves to its archive" },
  archiveUs: { kind: "integer", min: 40_000, max: 300_000, about: "how long a write to the archive may take" },
} as const;

type Context = RangesContext<typeof SETTINGS>;

const logsOf = ({ settings }: Context): string[] => namesOf("l", settings.keys);

const KAFKA = satisfies("kafka");
const CHECKS: readonly Check[] = [
  { name: "linearizable", check: (run) => checkLogOffsets(run.history, budgetOf(run)) },
  { name: "kafka", check: (run) => KAFKA.check({ ...run, history: asKafkaHistory(run.history, run.clients.length) }) },
];

export const rangesLogs: Scenario = rangesScenario({
  ...listed("ranges-logs"),
  settings: SETTINGS,
  services: ({ settings }) => [observed(logService(settings))],
  splitKeys: (context) =>
    logsOf(context)
      .map(stemOfName)
      .flatMap((stem) => [entryKey(stem, TAIL, 9), ...[2, 5, 11, 20].map((offset) => entryKey(stem, ARCHIVE, offset))])
      .map((key) => wholeKey(PREFIXES.logs, key)),
  client: logClient,
  operations: (random, context) => {
    const names = logsOf(context);
    const weights = { append: 8, poll: 4, read: 3, trim: 1 };
    return plannedOperations(random, context, { weights, asRead: () => ({ f: "poll", value: null }) }, (f, unique) => {
      const read = { from: random.below(random.pick([5, 40])), limit: random.pick([1, 3, 100]) };
      const value = { append: unique, read, trim: { keep: random.pick([0, 3, 10, 25]) } }[f] ?? null;
      return { key: random.pick(names), value };
    });
  },
  livenessOperations: (process, context) => {
    const at = { process, afterUs: 0, key: logsOf(context)[process % context.settings.keys]! };
    return [
      { ...at, f: "append", value: `live.${process}` },
      { ...at, f: "poll", value: null },
    ];
  },
  finalOperations: (context) =>
    logsOf(context).map((key) => ({ process: 0, afterUs: 0, f: "drain", key, value: null })),
  checks: CHECKS,
  watch: (control, { nodes, settings }, options) => {
    const live = inspectNodes(control);
    const pending = (): string | null => logRowsProblem(rowsOf<LogRow>(live, PREFIXES.logs), settings.tailBytes);
    return {
      monitors: watchMonitors(control, nodes, options, [new LogsMonitor()]).monitors,
      silently: [{ name: "logs-tidy", withinUs: SETTLED_US_MAX, pending }],
    };
  },
});

/** Returns a client of the log collection. checkers/ranges/logs.ts describes its operations. */
function logClient(host: Host, router: Router, { settings }: Context): Client {
  const logs = logCollection(router, { waitUs: Math.floor(settings.attemptUs / 2) });
  const pairsOf = (entries: readonly LogEntry[]) => entries.map(({ offset, value }) => [offset, bytesOfArray(value)]);
  /**
   * This client's subscription to each log, with its next offset `at`. Some client has polled every entry below `at`,
   * so trimming up to there cannot hide a lost entry from the checker.
   */
  const readers = new Map<string, { readonly subscription: Subscription; at: number }>();
  const readerOf = (name: string, at = 0) => {
    if (!readers.has(name) || at > 0) readers.set(name, { subscription: logs.subscribe(name, at), at });
    return readers.get(name)!;
  };
  const poll = async (name: string): Promise<Outcome> => {
    const reader = readerOf(name);
    const from = reader.at;
    try {
      const entries = await reader.subscription.poll();
      reader.at += entries.length;
      return { type: "ok", result: { from, entries: pairsOf(entries) } };
    } catch (error) {
      if (!(error instanceof TrimmedError)) throw error;
      host.reachable("logs: a trim overtakes a subscriber");
      readerOf(name, error.first);
      return { type: "ok", result: { from, first: error.first, entries: [] } };
    }
  };
  const drain = async (name: string): Promise<Outcome> => {
    const { first, next } = await logs.read(name, 0, 1);
    const entries: LogEntry[] = [];
    for await (const entry of first === next ? [] : logs.subscribe(name, first)) {
      entries.push(entry);
      if (entries.length === next - first) break;
    }
    return { type: "ok", result: { from: 0, first, next, entries: pairsOf(entries) } };
  };
  return collectionClient(host, async ({ f, key = "", value }: PlannedOperation): Promise<Outcome> => {
    if (f === "append") return { type: "ok", result: await logs.append(key, String(value)) };
    if (f === "poll" || f === "drain") return f === "poll" ? poll(key) : drain(key);
    if (f === "trim") {
      const before = Math.max(0, readerOf(key).at - (value as { readonly keep: number }).keep);
      return { type: "ok", result: { before, first: await logs.trim(key, before) } };
    }
    const { from, limit } = value as { readonly from: number; readonly limit: number };
    const { first, next, entries } = await logs.read(key, from, limit);
    return { type: "ok", result: { from, first, next, entries: pairsOf(entries) } };
  });
}
