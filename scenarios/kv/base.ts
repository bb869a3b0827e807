/**
 * Builds the scenarios of the Raft-based KV store. kv, kv-partitions, kv-disk and the other variants share this
 * definition.
 */
import type { Host, Program } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { linkOf } from "../../run/environment.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { orExit } from "../../systems/kit/files.ts";
import { createKvAdmin, type KvOptions } from "../../systems/kv/index.ts";
import { settingsOf } from "../../systems/kv/options.ts";
import { startServer } from "../../systems/kv/server.ts";
import type { ReplicaStatus } from "../../systems/raft/index.ts";
import { KV } from "../../checkers/linearizability/registers.ts";
import { durableWrites, linearizableAs } from "../../run/checks.ts";
import { RAFT_STATES, RAFT_TARGETS } from "../raft/watch.ts";
import { countRaftWork } from "../raft/work.ts";
import { bootUsOf } from "../untidy.ts";
import { storeClient } from "./clients.ts";
import { foundersOf, type KV_FEATURES, type KvFeatures, specificationOf, watchFeatures } from "./features.ts";
import { FOLDER, formatOldFolder } from "./folders.ts";
import { revealFreeSpace, withFullDiskChecks } from "./full-disk.ts";
import { GroupOperator, groupOperatorOf } from "./group-operator.ts";
import { ALMOST_QUORUM, kvLastingChains, withLongCuts } from "./long-cuts.ts";
import { lostLeaderChain } from "./lost-leader.ts";
import { operate } from "./operator.ts";
import { firstPositionOf, raftOptions } from "../raft/options.ts";
import { type Strays, sendStrays } from "../raft/strays.ts";
import { replicaClient, replicaNode, watchReplicas } from "../raft/replica/replica.ts";
import { kvResources } from "./resources.ts";
import { RestoreDrill, restoreDrillOf } from "./restore-drill.ts";
import { has, KV_SETTINGS, type KvContext, type KvSettingsOverride } from "./settings.ts";
import { withSoleCandidates } from "./sole-candidates.ts";
import { withStoreMonitor } from "./store-watch.ts";
import { kvKeys, kvOperations } from "./workload.ts";
import { drillStorage } from "./storage.ts";
import { type Check, type PlannedOperation, type Scenario, type Specification, scenario } from "../../run/scenario.ts";
import { CORE_DISK_POINTS, type Feature } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { lastLoss } from "../last-losses.ts";
import { core } from "../listed.ts";

const RAFT_PORT = 7000;
export const CLIENT_PORT = 7001;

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
const SMALL_CHUNK_BYTES = 100;
/** A disk fills while a snapshot is encoded, and stays full long enough for a stall to be reported. */
const FULL_DISK = { forUs: 800_000, marks: ["raft.snapshot-slice"] };

type KvScenario = Scenario<typeof KV_SETTINGS>;

export type KvVariant = {
  readonly name: string;
  readonly title: string;
  readonly default: boolean;
  readonly kinds: readonly FaultKind[];
  readonly settings?: KvSettingsOverride & Partial<typeof KV_FEATURES> & { readonly losesLeader?: Feature };
  readonly intensityPerMille?: number;
  readonly storms?: boolean;
  readonly hasLastingChains?: boolean;
  readonly fillsDisks?: boolean;
  readonly covers?: Scenario["covers"];
  /**
   * If true, the run counts Raft's work in marks, which are compared with a baseline. This needs a record of each input
   * of a node, which slows the run down.
   */
  readonly countsWork?: boolean;
  readonly plan?: KvScenario["plan"];
  /**
   * Replaces the default monitors of the Raft group. A scenario without optional features can use it to call
   * `watchRaft` and add its own monitors.
   */
  readonly watch?: typeof watchFeatures;
  /** The names of the additional fault targets that the `watch` function provides. */
  readonly targets?: readonly string[];
  readonly operations?: KvScenario["operations"];
  readonly operationsMin?: number;
  /**
   * The features that are on in every run. Other features are on only if the scenario draws them as settings
   * (`KV_FEATURES`).
   */
  readonly features?: KvFeatures;
  readonly checks?: readonly Check[];
  /**
   * If set, clients connect only to the TCP proxies that listen on `port` of each node.
   */
  readonly proxy?: { readonly port: number; onServing(host: Host, replica: { status(): ReplicaStatus }): void };
};

export function kvScenario(variant: KvVariant): Scenario {
  const featuresOf = (settings: object): KvFeatures => ({ ...settings, ...variant.features });
  const specificationFor = (context: KvContext): Specification =>
    specificationOf(featuresOf(context.settings), context);
  return scenario({
    name: variant.name,
    title: variant.title,
    ...core(variant.name),
    covers: variant.covers ?? [],
    checksLeaks: (context) => kvResources(context, variant.proxy !== undefined),
    aimsFaults: variant.plan === undefined,
    default: variant.default,
    settings: { ...KV_SETTINGS, ...variant.settings },
    node: (_name, context) => {
      if (has(context.settings, "isReplica")) return replicaNode(context, RAFT_PORT);
      return storeNode(context, storeOf(context, featuresOf(context.settings)), variant);
    },
    client: (host, context) => {
      const { settings, clients } = context;
      if (has(settings, "isReplica")) return replicaClient(host, context);
      const features = featuresOf(settings);
      const store = storeOf(context, features);
      if (host.name === clients[0]) {
        operate(host, context, createKvAdmin(host, store));
        groupOperatorOf(context)?.start(host, store);
      }
      if (host.name === clients.at(-1)) restoreDrillOf(context)?.start(host, store);
      if (settings.hasStrays && host.name === clients.at(-1)) sendStrays(host, straysOf(host, context, store));
      if (features.hasStorageDrills && host.name === clients.at(-1)) drillStorage(host);
      const isLoyal =
        settings.hasLoyalClients && variant.plan === undefined && clients.indexOf(host.name) < LOYAL_CLIENTS;
      const { proxy } = variant;
      const options = {
        ...store,
        ...(isLoyal && { attemptTimeoutUs: DEPOSED_US, timeoutUs: DEPOSED_US + settings.operationTimeoutUs }),
        ...(proxy && { clientPort: proxy.port, raft: {} }),
      };
      return storeClient(host, context, options, settings.hasFollowerReads && proxy === undefined && !isLoyal);
    },
    operations: variant.operations ?? kvOperations,
    livenessOperations: (process, context) => livenessOf(process, context),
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
        ...(featuresOf(settings).hasLeaseReads && { kinds: leaseKinds(variant.kinds) }),
        // Over connections, fault triggers see only stream data, so they cannot distinguish kinds of Raft messages.
        ...(settings.transport === "connections" && { points: { ...POINTS, message: ["stream"] } }),
      }),
      // Only a minority of the founding members may have lasting disk damage. With membership changes, a host may lose
      // its disk again once a new member has replaced it.
      lastingHarmMax: (settings) =>
        Math.floor(((foundersOf(featuresOf(settings), settings.nodes) ?? settings.nodes) - 1) / 2),
      // A wiped node needs no quarantine by the simulator, because a member that restarts with an empty disk refuses to
      // vote.
      selfQuarantined: ["wipe"],
      intensityPerMille: variant.intensityPerMille ?? 1000,
      storms: variant.storms ?? false,
      coldStarts: { readsFirst: true },
      points: POINTS,
      episodes: (settings) => ({
        ...episodesOf(settings, variant),
        ...(variant.hasLastingChains && kvLastingChains(settings, featuresOf(settings).hasMembershipChanges === true)),
        ...lostLeaderChain(settings),
        ...lastLoss(settings),
        damage: damageOf(featuresOf(settings)),
        lateCopiesUs: LATE_COPIES_US,
        // Only with small chunks does a snapshot have a draft, which competes with the log for space.
        ...(variant.fillsDisks && settings.chunkBytes <= SMALL_CHUNK_BYTES && { fullDisk: FULL_DISK }),
      }),
    },
    network: ({ settings }) => ({
      link: linkOf(settings),
      stream: { sendBufferBytes: settings.bufferBytes, receiveBufferBytes: settings.bufferBytes },
    }),
    targets: [...RAFT_TARGETS, ...(variant.targets ?? []), ...(variant.hasLastingChains ? [ALMOST_QUORUM] : [])],
    watch: (control, context, watchOptions) => {
      const isReplica = has(context.settings, "isReplica");
      if (variant.countsWork) countRaftWork(control);
      // In the other runs, a server learns of a full disk only from its writes, as it does under a quota.
      if (context.settings.transferDraw % 5 === 0) revealFreeSpace(control, context);
      const features = featuresOf(context.settings);
      const changes = features.hasMembershipChanges === true && !isReplica;
      const operator = changes ? new GroupOperator(control, context, variant.proxy === undefined) : null;
      const watchGroup = isReplica ? watchReplicas : (variant.watch ?? watchFeatures);
      const isSpare = (host: string): boolean => operator?.ledger.isSpare(host) === true;
      const watched = watchGroup(control, context, watchOptions, features, isSpare);
      const operated = operator?.withRepair(watched) ?? watched;
      const drill = has(context.settings, "hasRestores") ? new RestoreDrill(control, context) : null;
      const group = drill?.withDeadline(operated) ?? operated;
      const cut = variant.hasLastingChains ? withLongCuts(group, control, context, watchOptions) : group;
      const watch = withSoleCandidates(cut, control, context);
      return isReplica ? watch : withStoreMonitor(watch, control, watchOptions);
    },
    checks: [linearizableAs(KV), durableWrites(), ...(variant.checks ?? [])],
    sentences: async () => (await import("./sentences.ts")).kvSentences(),
    specification: {
      ...specificationOf(variant.features ?? {}, { nodes: ["n1", "n2", "n3"] }),
      variant: (context) => {
        const { module, config, mapping } = specificationFor(context);
        return { module, config, mapping };
      },
      observe: (control, context, report) => specificationFor(context).observe(control, context, report),
    },
    ...(variant.plan === undefined ? {} : { plan: variant.plan }),
    floors: floorsOf(variant.operationsMin ?? 40),
  });
}

function episodesOf(settings: KvContext["settings"], { proxy }: KvVariant): FaultChains {
  const { transport, hasLoyalClients, chunkBytes, electionTimeoutUsMin } = settings;
  const transfers = [transport === "datagrams" ? "snapshot-chunk" : "stream"];
  const message = [transport === "datagrams" ? "append" : "stream"];
  // Only with small chunks does a snapshot take enough messages for a fault to interrupt its transfer.
  const mark = chunkBytes <= SMALL_CHUNK_BYTES ? { mark: SNAPSHOT_STEPS } : null;
  if (transport === "datagrams" && mark !== null) return { transfers, recovery: mark, perMillion: 900_000 };
  return {
    // Failover chains direct clients to a particular server, so omit them if proxies choose the server.
    ...(proxy === undefined ? { failoverUs: 2 * electionTimeoutUsMin } : {}),
    recovery: { disk: ["rename", "unlink", "sync"], message, state: ["snapshot-installed"], ...mark },
    ...(hasLoyalClients ? { deposedUs: DEPOSED_US } : {}),
    ...(transport === "connections" ? { transfers, stalledUs: STALLED_US } : {}),
  };
}

/**
 * Returns the kinds of disk damage that a node with these features recovers from. After any other damage, the node
 * stays out of the group.
 */
function damageOf({ hasRepair, hasMembershipChanges }: KvFeatures): Required<FaultChains>["damage"] {
  if (hasMembershipChanges) return ["disk-rot", "wipe"];
  return hasRepair ? ["disk-rot"] : [];
}

/**
 * Returns `kinds` without "clock-rho". That fault exceeds the declared clock drift, and no lease is safe beyond that
 * drift.
 */
export function leaseKinds(kinds: readonly FaultKind[]): readonly FaultKind[] {
  return kinds.filter((kind) => kind !== "clock-rho");
}

function storeOf({ nodes, settings }: KvContext, features: KvFeatures): KvOptions {
  const { hasLeaseReads = false, hasRepair = false } = features;
  const { batchBytesMax, readsMax, attemptTimeoutUs } = settings;
  const founders = foundersOf(features, nodes.length);
  const hasCommitNotices = settings.transferDraw % 2 === 0;
  return {
    members: nodes,
    raftPort: RAFT_PORT,
    clientPort: CLIENT_PORT,
    folder: FOLDER,
    ...(founders !== null && { founders }),
    raft: { ...raftOptions(settings), hasLeaseReads, hasRepair, batchBytesMax, readsMax, hasCommitNotices },
    timeoutUs: settings.operationTimeoutUs,
    attemptTimeoutUs,
  };
}

function storeNode(context: KvContext, store: KvOptions, { proxy }: KvVariant): Program {
  const firstPosition = firstPositionOf(context.settings);
  const settings = settingsOf(store);
  return async (given) => {
    if (firstPosition !== undefined && given.boot.isClusterFirst)
      await orExit(given, () => formatOldFolder(given, context.nodes, firstPosition));
    const host = (await groupOperatorOf(context)?.prepareServer(given)) ?? given;
    restoreDrillOf(context)?.servers.operate(given);
    const server = await withFullDiskChecks(host, context, (checked) => startServer(checked, settings));
    proxy?.onServing(host, server);
  };
}

function straysOf(host: Host, { nodes, settings }: KvContext, store: KvOptions): Strays {
  return {
    addresses: nodes.map((name) => ({ host: name, port: RAFT_PORT })),
    options: settingsOf(store).raft,
    random: new Random(String(settings.transferDraw), `strays/${host.boot.incarnation}`),
    untilUs: bootUsOf(settings) + settings.chaosUs,
  };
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
