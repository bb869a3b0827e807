/** The options and limits of range store nodes and clients. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Host } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import { readAddress } from "../kit/single-port.ts";
import type { Checksum } from "../lsm/files.ts";
import type { Tuning } from "../lsm/options.ts";
import { checkRaftOptions, RAFT_DEFAULTS, type RaftOptions, OPTIONAL_NAMES } from "../raft/options.ts";
import type { AnyService } from "./service.ts";

/** Options shared by nodes and clients of the range store. */
export type RouterOptions = {
  /** Some nodes of the cluster. A node's name is "host:port", or a host name alone if it listens on `port`. */
  readonly nodes: readonly string[];
  /** The port of the nodes whose names do not include one. Default: 7400. */
  readonly port?: number;
  /** The cluster's name. Messages from a cluster with another name are dropped. Default: "ranges". */
  readonly cluster?: string;
  /**
   * The maximum difference between any two wall clocks. Use the same value on all nodes and clients. Default: the
   * host's bound, or 250 ms.
   */
  readonly offsetUsMax?: number;
  /** How long a request is retried before it fails. Default: 5 s. */
  readonly timeoutUs?: number;
  /** How long to wait for one node's reply before trying another node. Default: 250 ms. */
  readonly attemptUs?: number;
  /**
   * Whether a request to a range without a leader backs off after every attempt, rather than after every third.
   * Default: false.
   */
  readonly hasBackOff?: boolean;
};

/**
 * Options of a range store node. At the cluster's first boot, `nodes` lists the founding nodes, in the same order on
 * each of them. Any other node joins through those nodes.
 */
export type RangeNodeOptions = RouterOptions & {
  /** The name by which other nodes and clients reach this node. Default: the host's name. */
  readonly name?: string;
  readonly services: readonly AnyService[];
  /**
   * The boundaries of the initial ranges, as keys with their service prefix (see `wholeKey`). Must be the same on every
   * founding node.
   */
  readonly initialSplits?: readonly Bytes[];
  /**
   * Whether a node that is listed in `nodes` and has an empty disk creates the cluster, rather than joins it. Default:
   * `boot.isClusterFirst`.
   */
  readonly isNew?: boolean;
  /** Whether the node's router calls the node's own replicas directly, rather than over UDP. Default: false. */
  readonly hasDirectPath?: boolean;
  /**
   * Whether one member of a new range starts an election after a heartbeat interval, instead of after an election
   * timeout. Default: false.
   */
  readonly hasEarlyElections?: boolean;
  /**
   * Keeps the rows in an on-disk storage engine. Existing data without an engine is migrated, and requires this option
   * from then on. Default: rows are kept in memory.
   */
  readonly engine?: EngineOptions | undefined;
  readonly limits?: Partial<RangeLimits>;
  /** Raft options for every range, which override RANGE_RAFT_DEFAULTS. */
  readonly raft?: Partial<Omit<RaftOptions, "cluster" | "transport" | "hasRepair" | "firstElectionUs">>;
};

export type EngineOptions = {
  /** Size of the cache of decoded rows, shared by all ranges. Default: 32 MiB. */
  readonly cacheBytes?: number;
  /**
   * Memory budget for unsaved rows and log entries, shared by all ranges. When it is exceeded, the ranges that use the
   * most are saved. Default: 16 MiB.
   */
  readonly unsavedBytes?: number;
  /** A request with at least this many keys reads their rows in one scan, bypassing the cache. Default: 32. */
  readonly prefetchKeysMin?: number;
  /** Options of the LSM tree. */
  readonly lsm?: Partial<Tuning>;
  /** A CRC-32 function to use instead of the built-in one, such as a faster native implementation. */
  readonly checksum?: Checksum;
  /**
   * For tests: also keeps all rows in memory, checks each read against that copy, and serves `inspect` from it.
   * Default: false.
   */
  readonly isChecked?: boolean;
};

export type RangeLimits = {
  /** The number of replicas of each range, if the cluster has that many nodes. */
  readonly replicas: number;
  /** How long a lease is usable after it is acquired or extended. It expires one maximum clock offset after that. */
  readonly leaseUs: number;
  /** A range splits when its rows exceed this size. */
  readonly splitBytes: number;
  /** A range splits when it receives more than this many requests per second. 0 disables splitting by load. */
  readonly splitRequestsPerSecond: number;
  /**
   * Two neighbouring ranges merge when their combined rows are below this size and both have little load. 0 disables
   * merging.
   */
  readonly mergeBytes: number;
  /**
   * The window over which a range's load is measured. A range must be at least this old before it merges automatically.
   */
  readonly loadWindowUs: number;
  /** A replica that has not responded for this long is replaced. */
  readonly deadUs: number;
  /** How often a node reports to the metadata range, and may start one step of rebalancing. */
  readonly reportUs: number;
  /** The interval at which a node runs the background work of its ranges. */
  readonly tickUs: number;
  /** How long the result of a write is kept for retries. It should exceed the clients' `timeoutUs`. */
  readonly resultUs: number;
  /** Maximum number of requests that one range handles at a time. Further requests must be retried. */
  readonly requestsMax: number;
  /** Whether replicas and leases are spread evenly. Lost replicas are replaced and leaving nodes drained either way. */
  readonly isBalancing: boolean;
};

export const RANGE_LIMITS: RangeLimits = {
  replicas: 3,
  leaseUs: 1_000_000,
  splitBytes: 4_194_304,
  splitRequestsPerSecond: 2_500,
  mergeBytes: 524_288,
  loadWindowUs: 10_000_000,
  deadUs: 60_000_000,
  reportUs: 1_000_000,
  tickUs: 100_000,
  resultUs: 30_000_000,
  requestsMax: 1_024,
  isBalancing: true,
};

export const RANGE_RAFT_DEFAULTS: RaftOptions = {
  ...RAFT_DEFAULTS,
  // The range node's transport carries messages of any size, so Raft can treat it like connections.
  transport: "connections",
  heartbeatUs: 100_000,
  electionTimeoutUsMin: 400_000,
  electionTimeoutUsMax: 800_000,
  uncommittedBytesMax: 16_777_216,
  snapshotThresholdEntries: 10_000,
  snapshotKeepEntries: 1_000,
  snapshotThresholdBytes: 8_388_608,
  segmentBytes: 1_048_576,
  chunkBytes: 49_152,
};

/**
 * Raft defaults for a node with a storage engine. It may have hundreds of idle ranges, so each must retain little of
 * its log.
 */
const ENGINE_RAFT_DEFAULTS: Partial<RaftOptions> = {
  snapshotKeepEntries: 128,
  snapshotKeepBytes: 65_536,
  segmentBytes: 262_144,
};

export const PORT_DEFAULT = 7_400;
/** Maximum number of node names that a cluster can record, including nodes that have left. */
export const NODES_MAX = 1_024;

const OPTION_NAMES = `nodes port cluster offsetUsMax timeoutUs attemptUs hasBackOff name services initialSplits isNew
  hasDirectPath hasEarlyElections engine limits raft`;

export type RouterSettings = { readonly offsetUsMax: number; readonly timeoutUs: number; readonly attemptUs: number };

/** Validates a router's options and fills in the defaults. Throws RangeError for the first invalid option. */
export function routerSettingsOf(host: Pick<Host, "clock">, options: RouterOptions): RouterSettings {
  // Accept the nodes' options too, so that a program can pass one object to both nodes and clients.
  refuseUnknown("The range store", options as RangeNodeOptions, { names: OPTION_NAMES });
  const { nodes, port = PORT_DEFAULT, timeoutUs = 5_000_000, attemptUs = 250_000 } = options;
  const { offsetUsMax = host.clock.offsetUsMax ?? 250_000 } = options;
  if (nodes.length === 0 || new Set(nodes).size < nodes.length)
    throw new RangeError(`The nodes must be distinct, and at least one: ${JSON.stringify(nodes)}.`);
  for (const name of nodes) checkNodeName(name);
  if (readAddress(`host:${port}`) === null) throw new RangeError(`port is ${port}: it has to be from 1 to 65535.`);
  checkInteger("offsetUsMax", offsetUsMax, 0);
  checkInteger("timeoutUs", timeoutUs, 1);
  checkInteger("attemptUs", attemptUs, 1);
  return { offsetUsMax, timeoutUs, attemptUs };
}

export function checkNodeName(name: string): void {
  if (readAddress(name) === null && readAddress(`${name}:1`) === null)
    throw new RangeError(`${JSON.stringify(name)} is not the name of a node: expected "host" or "host:port".`);
}

/** The limits with their defaults. Throws RangeError for the first one that is invalid. */
export function limitsOf(options: Pick<RangeNodeOptions, "limits">): RangeLimits {
  refuseUnknown("options.limits", options.limits, { defaults: RANGE_LIMITS });
  const limits = { ...RANGE_LIMITS, ...options.limits };
  for (const [name, value] of Object.entries(limits)) {
    if (name !== "isBalancing") checkInteger(name, value, /^(mergeBytes|splitRequestsPerSecond)$/.test(name) ? 0 : 1);
  }
  if (limits.mergeBytes > limits.splitBytes)
    throw new RangeError(`mergeBytes (${limits.mergeBytes}) must not exceed splitBytes (${limits.splitBytes}).`);
  return limits;
}

/** Raft's options with their defaults. Throws RangeError for the first one that is invalid. */
export function raftOptionsOf(options: Pick<RangeNodeOptions, "raft" | "engine">): RaftOptions {
  refuseUnknown("options.raft", options.raft, { defaults: RAFT_DEFAULTS, names: OPTIONAL_NAMES });
  const defaults = { ...RANGE_RAFT_DEFAULTS, ...(options.engine === undefined ? {} : ENGINE_RAFT_DEFAULTS) };
  const raft: RaftOptions = { ...defaults, ...options.raft, transport: "connections", hasRepair: false };
  checkRaftOptions(raft);
  return raft;
}

export function checkInteger(name: string, value: unknown, min: number): void {
  if (!Number.isSafeInteger(value) || (value as number) < min)
    throw new RangeError(`${name} is ${value}: it has to be an integer from ${min}.`);
}
