/** Builds a scenario for the etcd store on Raft, from the parts that kv-etcd, kv-lease and their variants share. */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import { linkOf } from "../../run/environment.ts";
import { type Check, type Client, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import type { SettingsOverride } from "../../run/settings.ts";
import type { Host } from "../../sim/host.ts";
import { STORAGE_MARKS } from "../raft/recovery-plan.ts";
import { RAFT_STATES, RAFT_TARGETS } from "../raft/watch.ts";
import { etcdLeases, etcdLinearizable, etcdMembersAgree, etcdWatches } from "./checks.ts";
import { EtcdProcess, isRequest } from "./client.ts";
import { DirectClient } from "./direct.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import { runMember } from "./member.ts";
import { ObservedClient } from "./observed-client.ts";
import { clientOptions } from "./options-of.ts";
import { ETCD_SETTINGS, type EtcdContext } from "./settings.ts";
import { etcdSpecification } from "./specification.ts";
import type { EtcdStub } from "./stub.ts";
import { watchEtcd } from "./watch.ts";
import { WATCHERS } from "./workload.ts";
import { floorsOf } from "../floors.ts";
import { BUILT_IN } from "../listed.ts";

const WATCH_TO_END_US = 1_000_000;
/** The assumed size of a long response: several large values with their previous values. */
const RESPONSE_BYTES = 24_000;
const BACKUP_US_MAX = 3_000_000;
/** The default for the longest time to live of a workload's leases. */
const TTL_US = 1_000_000;
/**
 * How long a reader stalls: long enough for clients to compact several times, and to write more than small buffers
 * hold.
 */
const STALLED_US = 1_500_000;

/** The marks of the on-disk store at which a fault may be triggered. */
export const ETCD_MARKS: readonly string[] = ["etcd.journal-written", "etcd.database-filled"];

export type EtcdVariant = {
  readonly name: string;
  readonly title: string;
  readonly default: boolean;
  readonly settings?: SettingsOverride<typeof ETCD_SETTINGS>;
  readonly operations: EtcdScenario["operations"];
  readonly checks?: readonly Check[];
  /** Creates a client for the variant's own operations, which are those that `EtcdProcess` does not handle. */
  readonly client?: (host: Host, stub: EtcdStub) => Client;
  /** The number of nodes that form the initial cluster, for variants that change the membership. Default: all nodes. */
  readonly founders?: number;
  /**
   * Called on each client's host when the client starts. The function that it returns, if any, is called before each
   * operation of that client.
   */
  readonly operate?: (host: Host, context: EtcdContext) => (() => void) | null;
  /** The longest time to live of the workload's leases. Default: 1 s. */
  readonly ttlUsMax?: number;
  /** The fault kinds to inject. Default: all that the store must survive. */
  readonly kinds?: EtcdScenario["faults"]["kinds"];
  readonly operationsMin?: number;
  readonly plan?: EtcdScenario["plan"];
  /** The program of each node, which must run `etcdMember`. Default: `runMember`. */
  readonly node?: (host: Host, context: EtcdContext) => Promise<void>;
  /** A fixed delay for TCP retransmissions, for a variant whose links must work again soon after they are healed. */
  readonly retryUs?: number;
  /** Replaces `watchEtcd`, so that a variant can call it and add further monitors. */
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
    node: (_name, context) => (host) => (variant.node ?? runMember)(host, context),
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
      // Omit "clock-rho": a clock that drifts beyond its declared bound may expire a lease early, which no store can
      // prevent.
      kinds: variant.kinds ?? [
        ...FAULT_KINDS.filter((kind) => kind !== "clock-rho"),
        "reader-stall",
        ...CONNECTION_KINDS,
      ],
      lastingHarmMax: ({ nodes }) => Math.floor(((variant.founders ?? nodes) - 1) / 2),
      // A member that restarts with a wiped disk refuses to vote, so it needs no quarantine from the simulator.
      selfQuarantined: ["wipe"],
      intensityPerMille: 1500,
      points: {
        // Offer "stream" as the only message type for fault triggers. They see just the bytes of TCP connections, and
        // cannot distinguish kinds of Raft messages.
        message: ["stream"],
        mark: ["raft.segment-changed", ...STORAGE_MARKS, ...ETCD_MARKS],
        state: RAFT_STATES,
      },
      episodes: ({ electionTimeoutUsMin }) => ({
        recovery: {
          message: ["stream"],
          mark: ["raft.repair-begun", "raft.snapshot-taken", "raft.install-begun"],
          state: ["snapshot-installed"],
        },
        transfers: ["stream"],
        // Long enough for an election, the extra time that the new leader gives to leases, and their time to live.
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
        ...(variant.retryUs !== undefined && { retryUsMin: variant.retryUs, retryUsMax: variant.retryUs }),
      };
      return { link: linkOf(settings), stream };
    },
    targets: RAFT_TARGETS,
    watch: variant.watch ?? watchEtcd,
    checks: [etcdLinearizable(), etcdWatches(), etcdLeases(), etcdMembersAgree(), ...(variant.checks ?? [])],
    specification: etcdSpecification(variant.founders),
    ...(variant.plan === undefined ? {} : { plan: variant.plan }),
    floors: floorsOf(variant.operationsMin ?? 40),
  });
}

export function livenessOf(process: number, context: EtcdContext): PlannedOperation[] {
  const keys = etcdKeys(context);
  const key = keys[process % keys.length]!; // the index is below the length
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

/**
 * Returns the last operation of each client. The watchers catch up, and other clients collect the members' hashes, read
 * a backup, follow a watch or read all keys.
 */
function finalOperations({ clients, settings }: EtcdContext): PlannedOperation[] {
  // Extra time for a long response, which needs many round trips through a small buffer and shows no progress until it
  // ends.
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
