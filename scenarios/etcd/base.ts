/** The etcd store on Raft as a scenario: what kv-etcd and kv-lease share. */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import { linkOf } from "../../run/environment.ts";
import { type Check, type Client, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import type { SettingsOverride } from "../../run/settings.ts";
import type { Host, Program } from "../../sim/host.ts";
import { etcdServer } from "../../systems/etcd/server.ts";
import { STORAGE_MARKS } from "../raft/recovery-plan.ts";
import { RAFT_STATES, RAFT_TARGETS } from "../raft/watch.ts";
import { etcdLeases, etcdLinearizable, etcdMembersAgree, etcdWatches } from "./checks.ts";
import { EtcdProcess, isRequest } from "./client.ts";
import { DirectClient } from "./direct.ts";
import { engineOf } from "./engines.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import { ObservedClient } from "./observed-client.ts";
import { clientOptions, membersOf, serverSettings } from "./options-of.ts";
import { ETCD_SETTINGS, type EtcdContext } from "./settings.ts";
import { etcdSpecification } from "./specification.ts";
import type { EtcdStub } from "./stub.ts";
import { watchEtcd } from "./watch.ts";
import { WATCHERS } from "./workload.ts";
import { floorsOf } from "../floors.ts";
import { BUILT_IN } from "../listed.ts";

const WATCH_TO_END_US = 1_000_000;
/** Several large values, with their previous values. */
const RESPONSE_BYTES = 24_000;
const BACKUP_US_MAX = 3_000_000;
/** Of the leases that most workloads grant. */
const TTL_US = 1_000_000;
/** Clients compact several times meanwhile, and write more than small buffers hold. */
const STALLED_US = 1_500_000;

/** Steps of the store on disk at which a fault may be injected. */
export const ETCD_MARKS: readonly string[] = ["etcd.journal-written", "etcd.database-filled"];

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
  /** Runs on the host of each client. What it returns is called at each operation of that client. */
  readonly operate?: (host: Host, context: EtcdContext) => (() => void) | null;
  /** The longest time to live of the workload's leases. Default: 1 s. */
  readonly ttlUsMax?: number;
  /** Default: all that the store must survive. */
  readonly kinds?: EtcdScenario["faults"]["kinds"];
  readonly operationsMin?: number;
  readonly plan?: EtcdScenario["plan"];
  /** Instead of etcdServer, unless it returns null. Its runs are not validated against the specification. */
  readonly node?: (name: string, context: EtcdContext) => Program | null;
  /** Instead of watchEtcd; to call it, and watch more. */
  readonly watch?: EtcdScenario["watch"];
};

type EtcdScenario = Scenario<typeof ETCD_SETTINGS>;

export function etcdScenario(variant: EtcdVariant): Scenario {
  return scenario({
    name: variant.name,
    title: variant.title,
    ...BUILT_IN,
    aimsFaults: variant.plan === undefined,
    default: variant.default,
    settings: { ...ETCD_SETTINGS, ...variant.settings },
    node: (name, context) =>
      variant.node?.(name, context) ??
      ((host) =>
        etcdServer({
          members: membersOf(context),
          settings: serverSettings(context.settings, host),
          founders: variant.founders ?? context.nodes.length,
          engine: (host) => engineOf(host, context.settings),
        })(host)),
    client: (host, context) => {
      const onInvoke = variant.operate?.(host, context);
      const own = variant.client?.(host, new ObservedClient(host, clientOptions(context)));
      const process = new EtcdProcess(host, {
        client: new ObservedClient(host, clientOptions(context)),
        servers: context.nodes.length,
        direct: (knowledge) => new DirectClient(host, clientOptions(context), knowledge),
      });
      const isOwn = ({ f }: PlannedOperation): boolean => own !== undefined && !isRequest(f);
      return {
        invoke: (operation) => {
          onInvoke?.();
          return (isOwn(operation) ? own! : process).invoke(operation);
        },
      };
    },
    operations: variant.operations,
    livenessOperations: livenessOf,
    finalOperations,
    faults: {
      // A clock that leaves its declared bound may end a lease early: no store can promise otherwise.
      kinds: variant.kinds ?? [
        ...FAULT_KINDS.filter((kind) => kind !== "clock-rho"),
        "reader-stall",
        ...CONNECTION_KINDS,
      ],
      lastingHarmMax: ({ nodes }) => Math.floor(((variant.founders ?? nodes) - 1) / 2),
      // A member whose disk is empty at a later boot refuses to vote.
      selfQuarantined: ["wipe"],
      intensityPerMille: 1500,
      points: {
        message: ["append", "append-reply", "vote", "vote-reply", "snapshot-chunk", "heartbeat", "forward"],
        mark: ["raft.segment-changed", ...STORAGE_MARKS, ...ETCD_MARKS],
        state: RAFT_STATES,
      },
      episodes: ({ electionTimeoutUsMin }) => ({
        recovery: {
          message: ["append", "snapshot-chunk"],
          mark: ["raft.repair-begun", "raft.snapshot-taken", "raft.install-begun"],
          state: ["snapshot-installed"],
        },
        transfers: ["snapshot-chunk"],
        // An election, the grace that its winner gives to leases, and their time to live.
        deposedUs: 4 * electionTimeoutUsMin + (variant.ttlUsMax ?? TTL_US),
        stalledUs: STALLED_US,
      }),
    },
    network: ({ settings }) => {
      const bytes = settings.windowBytes;
      const stream = {
        sendBufferBytes: bytes,
        receiveBufferBytes: bytes,
        segmentBytesMax: Math.max(256, Math.ceil(bytes / 8)),
      };
      return { link: linkOf(settings), stream };
    },
    targets: RAFT_TARGETS,
    watch: variant.watch ?? watchEtcd,
    checks: [etcdLinearizable(), etcdWatches(), etcdLeases(), etcdMembersAgree(), ...(variant.checks ?? [])],
    ...(variant.node === undefined ? { specification: etcdSpecification(variant.founders) } : {}),
    ...(variant.plan === undefined ? {} : { plan: variant.plan }),
    floors: floorsOf(variant.operationsMin ?? 40),
  });
}

export function livenessOf(process: number, context: EtcdContext): PlannedOperation[] {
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

/** The watchers see what is left, the members show their hashes, and the client's longer tasks have to complete. */
function finalOperations({ clients, settings }: EtcdContext): PlannedOperation[] {
  // A long response passes a small buffer in many round trips, and shows no progress until its end.
  const transferUs = Math.floor(RESPONSE_BYTES / settings.windowBytes) * 4 * settings.latencyUs;
  const watch = { f: "watch", value: { forUs: WATCH_TO_END_US, isToEnd: true, isPatient: true } };
  const tasks = [
    { f: "hashes", value: null },
    { f: "maintenance/snapshot", value: { forUs: BACKUP_US_MAX + 2 * transferUs } },
    { f: "watch", value: { ...watch.value, isFollowed: true, transferUs } },
  ];
  return clients.map((_, process) => {
    const read = tasks[process - WATCHERS] ?? { f: "kv/range", value: ALL_KEYS };
    return { process, afterUs: 0, ...(process < WATCHERS ? watch : read) };
  });
}
