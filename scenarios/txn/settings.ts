/** The settings that the scenarios of transactions add to those of the range store. */
import type { SettingsSpec } from "../../run/settings.ts";
import type { ClientLimits, Isolation, ServiceLimits } from "../../systems/transactions/index.ts";
import type { RangesContext } from "../ranges/settings.ts";

export const TXN_SETTINGS = {
  isolation: {
    kind: "choice",
    of: ["serializable", "serializable", "serializable", "snapshot", "read-committed", "mixed"],
    about: "the isolation level; mixed: the clients take the three levels in turn",
  },
  keys: { kind: "integer", min: 3, max: 8, about: "keys that the workload uses" },
  firstRanges: { kind: "integer", min: 1, max: 4, about: "ranges at the start, besides the metadata range" },
  splitBytes: { kind: "choice", of: [1_500, 1_000_000, 1_000_000], about: "size at which a range splits" },
  thinkUsMax: {
    kind: "integer",
    min: 10_000,
    max: 100_000,
    isLogarithmic: true,
    about: "maximum think time between a client's transactions",
  },
  pauseUsMax: { kind: "choice", of: [0, 10_000, 40_000], about: "maximum think time within a transaction" },
  mishapsPerMille: {
    kind: "choice",
    of: [0, 20, 60, 60],
    about: "a coordinator's requests that are held up, come again late, are misrouted, or are its last",
  },
  heartbeatUs: { kind: "integer", min: 15_000, max: 100_000, isLogarithmic: true, about: "interval of heartbeats" },
  retentionUs: {
    kind: "integer",
    min: 100_000,
    max: 1_000_000,
    isLogarithmic: true,
    about: "how long a replaced version is kept",
  },
  sweepUs: { kind: "choice", of: [100_000, 400_000], about: "pause between two searches of a range for garbage" },
  cacheEntriesMax: { kind: "choice", of: [1, 3, 1_000, 1_000], about: "keys in the timestamp cache of a range" },
  readBytesMax: { kind: "choice", of: [24, 1_000, 1_000], about: "size beyond which reads count as one span" },
  requestBytesMax: {
    kind: "choice",
    of: [40, 524_288, 524_288],
    about: "size of the writes beyond which a commit sends them in several requests",
  },
  attemptsMax: { kind: "choice", of: [1, 3], about: "how often a client tries a transaction" },
  lockers: {
    kind: "choice",
    of: ["none"],
    others: ["most", "all"],
    about: "the clients whose transactions lock their keys; most: all but the last",
  },
  detoursPerMille: {
    kind: "choice",
    of: [50, 200, 400],
    about: "steps of a locking transaction before which it takes locks that it does not need",
  },
  deadlockUs: { kind: "choice", of: [8_000, 40_000], about: "how long a session waits before it looks for a deadlock" },
} as const;

export const LOCKING: SettingsSpec = { lockers: { ...TXN_SETTINGS.lockers, of: ["most", "all"], others: ["none"] } };

export type TxnContext = RangesContext<typeof TXN_SETTINGS>;
export type IsolationSetting = Isolation | "mixed";

const ISOLATIONS: readonly Isolation[] = ["serializable", "snapshot", "read-committed"];

export function isolationOf({ settings, clients }: TxnContext, client: string): Isolation {
  return settings.isolation === "mixed" ? ISOLATIONS[clients.indexOf(client) % ISOLATIONS.length]! : settings.isolation;
}

export function isLocker({ settings, clients }: TxnContext, client: string): boolean {
  const lockers: string = settings.lockers;
  return lockers === "all" || (lockers === "most" && client !== clients.at(-1));
}

export function serviceLimits({ settings }: TxnContext): Partial<ServiceLimits> {
  return { retentionUs: settings.retentionUs, sweepUs: settings.sweepUs, cacheEntriesMax: settings.cacheEntriesMax };
}

export function clientLimits({ settings }: TxnContext): ClientLimits {
  const { heartbeatUs, readBytesMax, requestBytesMax, attemptsMax, timeoutUs } = settings;
  return { heartbeatUs, readBytesMax, requestBytesMax, attemptsMax, timeoutUs };
}

export function keysOf({ settings }: TxnContext): string[] {
  return Array.from({ length: settings.keys }, (_, i) => `k${String(i).padStart(2, "0")}`);
}
