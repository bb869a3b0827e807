/** The etcd store on Raft as a scenario: what kv-etcd and kv-lease share. */
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import { linkOf } from "../../run/phases.ts";
import { type Check, type Client, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import type { SettingsOverride } from "../../run/settings.ts";
import type { Host } from "../../sim/host.ts";
import { EtcdClient, type EtcdClientOptions } from "../../systems/etcd/client.ts";
import type { EtcdMember } from "../../systems/etcd/cluster.ts";
import { MemoryEngine, pausing } from "../../systems/etcd/memory-engine.ts";
import { etcdServer, type EtcdServerSettings } from "../../systems/etcd/server.ts";
import { instantQueue, type WorkQueue, waitingQueue } from "../../systems/etcd/work-queue.ts";
import { raftOptions } from "../raft/options.ts";
import { RAFT_STATES, RAFT_TARGETS } from "../raft/watch.ts";
import { etcdLeases, etcdLinearizable, etcdMembersAgree, etcdWatches } from "./checks.ts";
import { EtcdProcess, isRequest } from "./client.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import { ETCD_SETTINGS, type EtcdContext } from "./settings.ts";
import { etcdSpecification } from "./specification.ts";
import type { EtcdStub } from "./stub.ts";
import { watchEtcd } from "./watch.ts";
import { WATCHERS } from "./workload.ts";
import { floorsOf } from "../floors.ts";

const RAFT_PORT = 7000;
const CLIENT_PORT = 7001;
const WATCH_TO_END_US = 1_000_000;

export type EtcdVariant = {
  readonly name: string;
  readonly title: string;
  readonly default: boolean;
  readonly settings?: SettingsOverride<typeof ETCD_SETTINGS>;
  readonly operations: EtcdScenario["operations"];
  readonly checks?: readonly Check[];
  /** For operations that are not single requests, watches or hashes. */
  readonly client?: (host: Host, stub: EtcdStub) => Client;
  /** Members come and go: this many nodes form the group at its start. */
  readonly founders?: number;
  /** Runs on the host of each client. */
  readonly operate?: (host: Host, context: EtcdContext) => void;
  readonly plan?: EtcdScenario["plan"];
  /** Instead of watchEtcd; to call it, and watch more. */
  readonly watch?: EtcdScenario["watch"];
};

type EtcdScenario = Scenario<typeof ETCD_SETTINGS>;

export function etcdScenario(variant: EtcdVariant): Scenario {
  return scenario({
    name: variant.name,
    title: variant.title,
    default: variant.default,
    settings: { ...ETCD_SETTINGS, ...variant.settings },
    node: (_name, context) =>
      etcdServer({
        members: membersOf(context),
        settings: serverSettings(context.settings),
        founders: variant.founders ?? context.nodes.length,
        engine: (host) => engineOf(host, context.settings.engineUsMax),
      }),
    client: (host, context) => {
      variant.operate?.(host, context);
      const own = variant.client?.(host, new EtcdClient(host, clientOptions(context)));
      const process = new EtcdProcess(host, clientOptions(context));
      const isOwn = ({ f }: PlannedOperation): boolean => own !== undefined && !isRequest(f);
      return { invoke: (operation) => (isOwn(operation) ? own! : process).invoke(operation) };
    },
    operations: variant.operations,
    livenessOperations: livenessOf,
    finalOperations,
    faults: {
      // A clock that leaves its declared bound may end a lease early: no store can promise otherwise.
      kinds: FAULT_KINDS.filter((kind) => kind !== "clock-rho"),
      lastingHarmMax: ({ nodes }) => Math.floor(((variant.founders ?? nodes) - 1) / 2),
      // A member whose disk is empty at a later boot refuses to vote.
      selfQuarantined: ["wipe"],
      intensityPerMille: 1500,
      points: {
        message: ["append", "append-reply", "vote", "vote-reply", "snapshot-chunk", "heartbeat", "forward"],
        mark: ["raft.segment-changed", "raft.snapshot-taken"],
        state: RAFT_STATES,
      },
    },
    network: ({ settings }) => {
      const bytes = settings.windowBytes;
      const stream = { sendBufferBytes: bytes, receiveBufferBytes: bytes, segmentBytesMax: Math.ceil(bytes / 8) };
      return { link: linkOf(settings), stream };
    },
    targets: RAFT_TARGETS,
    watch: variant.watch ?? watchEtcd,
    checks: [etcdLinearizable(), etcdWatches(), etcdLeases(), etcdMembersAgree(), ...(variant.checks ?? [])],
    specification: etcdSpecification(variant.founders),
    ...(variant.plan === undefined ? {} : { plan: variant.plan }),
    floors: floorsOf(40),
  });
}

function engineOf(host: Host, pauseUsMax: number): WorkQueue {
  if (pauseUsMax === 0) return instantQueue(new MemoryEngine());
  const pause = (): Promise<void> => host.timers.sleep(host.random.between(1, pauseUsMax));
  return waitingQueue(host, pausing(new MemoryEngine(), pause));
}

export function membersOf({ nodes }: EtcdContext): EtcdMember[] {
  return nodes.map((host, i) => ({ id: i + 1, host, raftPort: RAFT_PORT, clientPort: CLIENT_PORT }));
}

export function clientOptions(context: EtcdContext): EtcdClientOptions {
  const { attemptTimeoutUs, operationTimeoutUs, sessionTtl } = context.settings;
  return {
    servers: membersOf(context).map(({ id, host }) => ({ id, address: { host, port: CLIENT_PORT } })),
    settings: { attemptTimeoutUs, requestTimeoutUs: operationTimeoutUs, backoffUsMax: 20_000, sessionTtl },
  };
}

function serverSettings(settings: EtcdContext["settings"]): EtcdServerSettings {
  return {
    hasForwarding: settings.hasForwarding,
    quotaBytes: settings.quotaBytes,
    hashCheckEveryUs: settings.hashCheckEveryUs,
    requestTimeoutUs: settings.operationTimeoutUs,
    pendingMax: settings.pendingMax,
    leaseExtraUs: 2 * settings.electionTimeoutUsMin,
    ttlMin: 1,
    tickUs: 50_000,
    checkpointEveryUs: settings.checkpointEveryUs,
    // No compaction would make room in a store that a few values fill.
    requestBytesMax: Math.min(settings.requestBytesMax, Math.floor(settings.quotaBytes / 3)),
    operationsMax: 128,
    eventsPerTurn: settings.eventsPerTurn,
    responseBytesMax: settings.responseBytesMax,
    progressEveryUs: settings.progressEveryUs,
    raft: {
      ...raftOptions(settings),
      hasRepair: settings.hasRepair,
      uncommittedBytesMax: settings.uncommittedBytesMax,
    },
  };
}

function livenessOf(process: number, context: EtcdContext): PlannedOperation[] {
  const keys = etcdKeys(context);
  const key = keys[process % keys.length]!; // below the length
  const value = `live.${process}`;
  const operations: Pick<PlannedOperation, "f" | "value">[] = [
    { f: "kv/put", value: { key, value, isFresh: true } },
    { f: "kv/range", value: { key } },
    { f: "lease/grant", value: { TTL: 1 } },
    {
      f: "kv/txn",
      value: { compare: [{ target: "MOD", key, near: 0 }], success: [{ request_delete_range: { key } }] },
    },
    { f: "kv/range", value: { ...ALL_KEYS, serializable: true } },
    { f: "kv/deleterange", value: { key } },
    { f: "cluster/member/list", value: {} },
  ];
  return operations.map((operation) => ({ process, afterUs: 0, ...operation }));
}

/** The watchers see what is left, and the members show their hashes. */
function finalOperations({ clients }: EtcdContext): PlannedOperation[] {
  const watch = { f: "watch", value: { forUs: WATCH_TO_END_US, isToEnd: true } };
  return clients.map((_, process) => {
    const read = process === WATCHERS ? { f: "hashes", value: null } : { f: "kv/range", value: ALL_KEYS };
    return { process, afterUs: 0, ...(process < WATCHERS ? watch : read) };
  });
}
