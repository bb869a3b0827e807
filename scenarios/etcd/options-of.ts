/**
 * Derives from a run's settings the options of etcd's members and clients, and the limits that the monitors enforce.
 */
import type { ClientLimits } from "../../checkers/etcd/clients-monitor.ts";
import type { EtcdLimits } from "../../checkers/etcd/group.ts";
import type { Host } from "../../sim/host.ts";
import type { EtcdClientOptions } from "../../systems/etcd/client.ts";
import { foundingOf, type NamedPeer } from "../../systems/etcd/open/founding.ts";
import type { MemberOptions } from "../../systems/etcd/open/member.ts";
import type { EtcdServerSettings } from "../../systems/etcd/server.ts";
import type { DiskSettings } from "../../systems/etcd/stored/database.ts";
import type { LsmOptions } from "../../systems/lsm/options.ts";
import type { RaftOptions } from "../../systems/raft/options.ts";
import { raftOptions } from "../raft/options.ts";
import { type EtcdContext, OPERATIONS_MAX } from "./settings.ts";

const RAFT_PORT = 7000;
const CLIENT_PORT = 7001;
/**
 * Size of a write batch of the on-disk store, small enough that some snapshots need several batches and thus the
 * journal.
 */
const BATCH_BYTES = 8_000;
/** Numbers of pending commands and bytes that no workload reaches. A limit this high never throttles clients. */
const PENDING = { commandsMax: 1_000, bytesMax: 1_000_000 };

/** Options of the LSM engine, small enough for a run to write tables and compact them. */
export const SMALL_LSM: LsmOptions = {
  memtableBytes: 4_096,
  blockBytes: 512,
  tableBytes: 4_096,
  level1Bytes: 16_384,
  cacheBytes: 16_384,
};

/**
 * A host that can run an etcd member. `id` is the host's position among the nodes, counted from 1. An initial member of
 * the cluster has that number as its member id.
 */
export type EtcdHost = {
  readonly id: number;
  readonly host: string;
  readonly raftPort: number;
  readonly clientPort: number;
};

export function peerUrlOf({ host, raftPort }: EtcdHost): string {
  return `http://${host}:${raftPort}`;
}

export function membersOf({ nodes }: EtcdContext): EtcdHost[] {
  return nodes.map((host, i) => ({ id: i + 1, host, raftPort: RAFT_PORT, clientPort: CLIENT_PORT }));
}

export function peersOf(context: EtcdContext): NamedPeer[] {
  return membersOf(context).map((member) => ({ name: member.host, peerURLs: [peerUrlOf(member)] }));
}

/** Returns the options of `etcdMember` for a booting host, in a cluster whose initial members are all the nodes. */
export function memberOptions(host: Host, context: EtcdContext): MemberOptions & { readonly clientPort: number } {
  return {
    name: host.name,
    peerPort: RAFT_PORT,
    clientPort: CLIENT_PORT,
    clientURLs: [`http://${host.name}:${CLIENT_PORT}`],
    initialCluster: peersOf(context),
    settings: serverSettings(context.settings, host),
  };
}

export function clientOptions(context: EtcdContext): EtcdClientOptions {
  const { attemptTimeoutUs, operationTimeoutUs, sessionTtl } = context.settings;
  return {
    servers: membersOf(context).map(({ id, host }) => ({ id, address: { host, port: CLIENT_PORT } })),
    settings: { attemptTimeoutUs, requestTimeoutUs: operationTimeoutUs, backoffUsMax: 20_000, sessionTtl },
  };
}

/** Returns the options that `productionSettings` adds for an on-disk store, scaled down to the size of a run. */
function scaledDown({ pageEntries, hasInputChecks }: EtcdContext["settings"]): {
  disk: DiskSettings;
  raft: Partial<RaftOptions>;
} {
  return {
    disk: {
      pageEntries,
      pieceBytes: 64 * pageEntries,
      batchBytes: 512 * pageEntries,
      cacheBytes: 256 * pageEntries,
      level0Tables: 2,
    },
    // Omit these Raft options when Raft's inputs are checked, because those checks do not model them.
    raft: hasInputChecks
      ? {}
      : { hasCommitNotices: true, hasEagerBacklog: true, snapshotThresholdBytes: 6_000, snapshotKeepBytes: 200 },
  };
}

/** Returns a member's settings. `host` is the host that is booting, whose first boot may keep the store in memory. */
export function serverSettings(settings: EtcdContext["settings"], host?: Host): EtcdServerSettings {
  const hasDisk = settings.isOnDisk && !(settings.beginsInMemory && host?.boot.isClusterFirst === true);
  const served = hasDisk && settings.isAsServed ? scaledDown(settings) : null;
  return {
    ...(hasDisk ? { disk: { ...SMALL_LSM, batchBytes: BATCH_BYTES, ...served?.disk } } : {}),
    hasForwarding: true,
    quotaBytes: settings.quotaBytes,
    hashCheckEveryUs: settings.hashCheckEveryUs,
    requestTimeoutUs: settings.operationTimeoutUs,
    pendingMax: settings.pendingMax,
    leaseExtraUs: 2 * settings.electionTimeoutUsMin,
    ttlMin: 1,
    tickUs: 50_000,
    checkpointEveryUs: settings.checkpointEveryUs,
    // Limit a request to a third of the quota. If a few values could fill the store, no compaction would free enough
    // space.
    requestBytesMax: Math.min(settings.requestBytesMax, Math.floor(settings.quotaBytes / 3)),
    operationsMax: OPERATIONS_MAX,
    eventsPerTurn: settings.eventsPerTurn,
    responseBytesMax: settings.responseBytesMax,
    progressEveryUs: settings.progressEveryUs,
    raft: {
      ...raftOptions(settings),
      ...served?.raft,
      transport: "connections",
      hasRepair: settings.hasRepair,
      uncommittedBytesMax: settings.uncommittedBytesMax,
    },
  };
}

/** Returns the limits that the store has with this run's settings. `founders` are the cluster's initial members. */
export function limitsOf(context: EtcdContext, founders: readonly NamedPeer[]): EtcdLimits {
  const { chaosUs, isOnDisk, sessionTtl, pendingMax, uncommittedBytesMax } = context.settings;
  const { raft, ...server } = serverSettings(context.settings);
  return {
    ...server,
    hosts: membersOf(context),
    clusterId: String(foundingOf(founders, "").cluster),
    confirmTimeoutUs: 2 * raft.electionTimeoutUsMax,
    // A call to an on-disk engine blocks during a disk stall, which can last for the whole chaos phase.
    engineUsMax: isOnDisk ? chaosUs : 0,
    hasSessions: sessionTtl > 0,
    isThrottled: pendingMax < PENDING.commandsMax || uncommittedBytesMax < PENDING.bytesMax,
  };
}

export function clientLimitsOf(context: EtcdContext): ClientLimits {
  const { servers, settings } = clientOptions(context);
  return { ...settings, servers: servers.length, hasSessions: context.settings.sessionTtl > 0 };
}
