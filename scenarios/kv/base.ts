/**
 * The scenario of the Raft-based KV store: its nodes, clients, faults and checks. kv, kv-partitions, kv-disk and the
 * other variants share this definition, and add their features as extensions.
 */
import { KV } from "../../checkers/linearizability/registers.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { type FaultKind, isLasting } from "../../nemesis/kinds/registry.ts";
import { durableWrites, linearizableAs } from "../../run/checks.ts";
import { linkOf } from "../../run/environment.ts";
import { extended } from "../../run/scenario-extension.ts";
import {
  type Check,
  type Client,
  type PlannedOperation,
  type Scenario,
  type Specification,
  scenario,
} from "../../run/scenario.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import type { Host } from "../../sim/host.ts";
import { settingsOf } from "../../systems/kv/options.ts";
import { startServer } from "../../systems/kv/server.ts";
import { CORE_DISK_POINTS } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { core } from "../listed.ts";
import { foundersOf, specificationOf, watchGroup } from "../raft/features.ts";
import { ledgerOf } from "../raft/replica/ledger.ts";
import { RAFT_STATES, RAFT_TARGETS } from "../raft/watch.ts";
import { storeClient } from "./clients.ts";
import { fullDiskChecks } from "./full-disk.ts";
import { leadershipTransfers } from "./operator.ts";
import { storeOf } from "./options.ts";
import { kvResources } from "./resources.ts";
import {
  KV_SETTINGS,
  type KvContext,
  type KvExtension,
  type KvSettings,
  type KvSettingsOverride,
  SMALL_CHUNK_BYTES,
} from "./settings.ts";
import { storeMonitor } from "./store-watch.ts";
import { strays } from "./strays.ts";
import { kvKeys, kvOperations } from "./workload.ts";

/** Number of loyal clients, which keep waiting for an unresponsive server instead of trying another. */
const LOYAL_CLIENTS = 2;
/**
 * Minimum time for which a fault chain cuts the leader off from its peers. Clients that stick to one server keep trying
 * that server for the same time. The time is longer than a lease, a quorum check and a read timeout.
 */
const DEPOSED_US = 1_500_000;
/**
 * Minimum duration of a `reader-stall` fault. It is long enough for the leader to compact the entries that the stalled
 * follower has missed.
 */
const STALLED_US = 1_000_000;
/** The marks that a member reaches while it encodes, writes, sends or restores a snapshot of more than one block. */
const SNAPSHOT_STEPS = [
  "raft.snapshot-slice",
  "raft.snapshot-block-written",
  "raft.snapshot-chunk-read",
  "raft.restore-slice",
];
const POINTS = {
  disk: CORE_DISK_POINTS,
  message: ["append", "append-reply", "vote", "vote-reply", "snapshot-chunk", "heartbeat"],
  mark: ["raft.segment-changed", "raft.snapshot-taken", "kv.write-retried", ...SNAPSHOT_STEPS],
  state: RAFT_STATES,
};
/**
 * Maximum delay of a duplicated client request. It is long enough for several further operations of the client.
 */
const LATE_COPIES_US = 1_000_000;

type KvScenario = Scenario<KvSettings>;

export type KvVariant = {
  readonly name: string;
  readonly title: string;
  readonly default: boolean;
  readonly kinds: readonly FaultKind[];
  readonly settings?: KvSettingsOverride & SettingsSpec;
  /** The variant's features. It may also list one that every variant has, to give that one a certain place. */
  readonly extensions?: readonly KvExtension[];
  readonly intensityPerMille?: number;
  readonly storms?: boolean;
  readonly covers?: Scenario["covers"];
  readonly plan?: KvScenario["plan"];
  readonly operations?: KvScenario["operations"];
  readonly checks?: readonly Check[];
  /** If set, clients connect only to the TCP proxies that listen on this port of each node. */
  readonly proxyPort?: number;
};

export function kvScenario(variant: KvVariant): Scenario {
  const extensions = new Set([
    leadershipTransfers,
    ...(variant.extensions ?? []),
    strays,
    fullDiskChecks,
    storeMonitor,
  ]);
  return scenario(extended(definitionOf(variant), [...extensions]));
}

function definitionOf(variant: KvVariant): KvScenario {
  return {
    name: variant.name,
    title: variant.title,
    ...core(variant.name),
    covers: variant.covers ?? [],
    checksLeaks: (context) => kvResources(context, variant.proxyPort !== undefined),
    aimsFaults: variant.plan === undefined,
    default: variant.default,
    settings: { ...KV_SETTINGS, ...variant.settings } as KvSettings,
    node: (_name, context) => {
      const options = settingsOf(storeOf(context));
      return (host) => startServer(host, options);
    },
    client: (host, context) => clientOf(host, context, variant),
    operations: variant.operations ?? kvOperations,
    livenessOperations: livenessOf,
    finalOperations: (context) =>
      kvKeys(context).map((key, i) => ({
        process: i % context.clients.length,
        afterUs: 0,
        f: "get",
        key,
        value: null,
      })),
    faults: {
      kinds: variant.kinds,
      variant: (settings) => ({
        kinds: kindsOf(settings, variant.kinds),
        // Over connections, fault triggers see only stream data, so they cannot distinguish kinds of Raft messages.
        ...(settings.transport === "connections" && { points: { ...POINTS, message: ["stream"] } }),
      }),
      // Only a minority of the founding members may have lasting disk damage. With membership changes, a host may lose
      // its disk again once a new member has replaced it.
      lastingHarmMax: (settings) => Math.floor(((foundersOf(settings, settings.nodes) ?? settings.nodes) - 1) / 2),
      // A wiped node needs no quarantine by the simulator, because a member that restarts with an empty disk refuses to
      // vote.
      selfQuarantined: ["wipe"],
      intensityPerMille: variant.intensityPerMille ?? 1000,
      storms: variant.storms ?? false,
      coldStarts: { readsFirst: true },
      points: POINTS,
      // Unless a feature repairs or replaces a damaged node, it stays out of the group, so no chain tests its recovery.
      episodes: (settings) => ({ ...episodesOf(settings, variant), damage: [], lateCopiesUs: LATE_COPIES_US }),
    },
    network: ({ settings }) => ({
      link: linkOf(settings),
      stream: { sendBufferBytes: settings.bufferBytes, receiveBufferBytes: settings.bufferBytes },
    }),
    targets: RAFT_TARGETS,
    watch: (control, context, options) =>
      watchGroup(control, context, options, (host) => ledgerOf(context)?.isSpare(host) === true),
    checks: [linearizableAs(KV), durableWrites(), ...(variant.checks ?? [])],
    sentences: async () => (await import("./sentences.ts")).kvSentences(),
    specification: specificationFor(variant),
    ...(variant.plan === undefined ? {} : { plan: variant.plan }),
    floors: floorsOf(40),
  };
}

function clientOf(host: Host, context: KvContext, { plan, proxyPort }: KvVariant): Client {
  const { settings, clients } = context;
  const isLoyal = settings.hasLoyalClients && plan === undefined && clients.indexOf(host.name) < LOYAL_CLIENTS;
  const options = {
    ...storeOf(context),
    ...(isLoyal && { attemptTimeoutUs: DEPOSED_US, timeoutUs: DEPOSED_US + settings.operationTimeoutUs }),
    ...(proxyPort !== undefined && { clientPort: proxyPort, raft: {} }),
  };
  return storeClient(host, context, options, settings.hasFollowerReads && proxyPort === undefined && !isLoyal);
}

/** Returns the specification for the features that are on in every run. Each run varies it by its other features. */
function specificationFor({ settings: declared = {} }: KvVariant): NonNullable<KvScenario["specification"]> {
  const fixed = Object.entries(declared).map(([name, it]) => [name, it.kind === "choice" && it.of[0]]);
  const ofRun = ({ settings, nodes }: KvContext): Specification => specificationOf(settings, nodes.length);
  return {
    ...specificationOf(Object.fromEntries(fixed), 3),
    variant: (context) => {
      const { module, config, mapping } = ofRun(context);
      return { module, config, mapping };
    },
    observe: (control, context, report) => ofRun(context).observe(control, context, report),
  };
}

function episodesOf(settings: KvContext["settings"], { proxyPort }: KvVariant): FaultChains {
  const { transport, hasLoyalClients, chunkBytes, electionTimeoutUsMin } = settings;
  const transfers = [transport === "datagrams" ? "snapshot-chunk" : "stream"];
  const message = [transport === "datagrams" ? "append" : "stream"];
  // Only with small chunks does a snapshot take enough messages for a fault to interrupt its transfer.
  const mark = chunkBytes <= SMALL_CHUNK_BYTES ? { mark: SNAPSHOT_STEPS } : null;
  if (transport === "datagrams" && mark !== null) return { transfers, recovery: mark, perMillion: 900_000 };
  return {
    // Failover chains direct clients to a particular server, so omit them if proxies choose the server.
    ...(proxyPort === undefined ? { failoverUs: 2 * electionTimeoutUsMin } : {}),
    recovery: { disk: ["rename", "unlink", "sync"], message, state: ["snapshot-installed"], ...mark },
    ...(hasLoyalClients ? { deposedUs: DEPOSED_US } : {}),
    ...(transport === "connections" ? { transfers, stalledUs: STALLED_US } : {}),
  };
}

/** Returns the kinds of fault that a run's features allow. */
function kindsOf(settings: KvContext["settings"], kinds: readonly FaultKind[]): readonly FaultKind[] {
  const allowed = settings["hasLeaseReads"] === true ? leaseKinds(kinds) : kinds;
  // A drill puts a member's folder into a known state, which no fault may change or hide.
  return settings["hasDrills"] === true ? allowed.filter((it) => !isLasting(it) && it !== "disk-eio") : allowed;
}

/**
 * Returns `kinds` without "clock-rho". That fault exceeds the declared clock drift, and no lease is safe beyond that
 * drift.
 */
export function leaseKinds(kinds: readonly FaultKind[]): readonly FaultKind[] {
  return kinds.filter((kind) => kind !== "clock-rho");
}

function livenessOf(process: number, context: KvContext): PlannedOperation[] {
  const keys = kvKeys(context);
  const key = keys[process % keys.length]!;
  const value = `live.${process}`;
  // After healing, every kind of operation must work again, even on a key that other clients use at the same time.
  return [
    { process, afterUs: 0, f: "delete", key, value: null },
    { process, afterUs: 0, f: "get", key, value: null },
    { process, afterUs: 0, f: "put", key, value },
    { process, afterUs: 0, f: "get", key, value: null },
    { process, afterUs: 0, f: "cas", key, value: [value, `${value}.swapped`] },
    { process, afterUs: 0, f: "get", key, value: null },
  ];
}
