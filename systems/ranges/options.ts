/** The settings of a node and of a client. */
import type { Host } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import { readAddress } from "../kit/single-port.ts";
import type { Checksum } from "../lsm/files.ts";
import type { Tuning } from "../lsm/options.ts";
import { checkRaftOptions, RAFT_DEFAULTS, type RaftOptions } from "../raft/options.ts";
import type { AnyService } from "./service.ts";

/** What nodes and clients share. */
export type RouterOptions = {
  /** Some nodes of the cluster. A node's name is "host:port", or a host name alone if it listens on `port`. */
  readonly nodes: readonly string[];
  /** Default: 7400. */
  readonly port?: number;
  /** Messages of a cluster with another name are dropped. Default: "ranges". */
  readonly cluster?: string;
  /** The largest difference between two wall clocks, the same everywhere. Default: the host's bound, or 250 ms. */
  readonly offsetUsMax?: number;
  /** How long a request is tried. Default: 5 s. */
  readonly timeoutUs?: number;
  /** How long one node may take to answer before another is asked. Default: 250 ms. */
  readonly attemptUs?: number;
  /** Whether a request to a range without a leader pauses after each attempt, rather than each third. Default: false. */
  readonly hasBackOff?: boolean;
};

/** At the cluster's first boot, `nodes` are its founders, in the same order on each. Any other node joins through them. */
export type RangeNodeOptions = RouterOptions & {
  /** The name under which the others reach this node. Default: the host's name. */
  readonly name?: string;
  readonly services: readonly AnyService[];
  /** Whole keys at which the first ranges are divided; the same on every founder. */
  readonly initialSplits?: readonly Bytes[];
  /** Whether a founder with an empty disk founds the cluster, rather than joins it. Default: `boot.isClusterFirst`. */
  readonly isNew?: boolean;
  /** Whether the node's router calls the node's own replicas directly, rather than over UDP. Default: false. */
  readonly hasDirectPath?: boolean;
  /** Whether one founder of a new range campaigns after a heartbeat interval, not an election timeout. Default: false. */
  readonly hasEarlyElections?: boolean;
  /** Keeps the rows on disk. A directory without an engine is migrated, and then needs this option. Default: in memory. */
  readonly engine?: EngineOptions | undefined;
  readonly limits?: Partial<RangeLimits>;
  /** Overrides RANGE_RAFT_DEFAULTS. */
  readonly raft?: Partial<Omit<RaftOptions, "cluster" | "transport" | "hasRepair" | "firstElectionUs">>;
};

export type EngineOptions = {
  /** Decoded rows in memory, for all ranges. Default: 32 MiB. */
  readonly cacheBytes?: number;
  /** Changed rows and log entries in memory, for all ranges. Beyond it, the largest ranges are saved. Default: 16 MiB. */
  readonly unsavedBytes?: number;
  /** A request with this many keys reads their rows in one scan, past the cache. Default: 32. */
  readonly prefetchKeysMin?: number;
  /** Options of the LSM tree. */
  readonly lsm?: Partial<Tuning>;
  /** A faster implementation of CRC-32. */
  readonly checksum?: Checksum;
  /** For tests: also keeps all rows in memory, checks each read against them, and shows them to `inspect`. Default: false. */
  readonly isChecked?: boolean;
};

export type RangeLimits = {
  /** Replicas of each range, if there are as many nodes. */
  readonly replicas: number;
  /** How long a lease is usable after it was taken or extended. It lasts for the clock offset bound beyond that. */
  readonly leaseUs: number;
  /** A range splits when its rows exceed this size. */
  readonly splitBytes: number;
  /** A range splits when it gets more requests in a second. 0: never. */
  readonly splitRequestsPerSecond: number;
  /** Two neighbours merge when their rows together are below this size and they have little load. 0: never. */
  readonly mergeBytes: number;
  /** Load is measured over this time, and a range is at least this old before it merges. */
  readonly loadWindowUs: number;
  /** A replica that has been silent for this long is replaced. */
  readonly deadUs: number;
  /** How often a node reports to the metadata range, and may start one step of rebalancing. */
  readonly reportUs: number;
  /** How often a node looks after its ranges. */
  readonly tickUs: number;
  /** How long the result of a write is kept for retries. It should exceed the clients' `timeoutUs`. */
  readonly resultUs: number;
  /** Requests that one range handles at a time. Further ones are told to try again. */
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
  // The node's own transport carries messages of any size, as connections do.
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

/** What hundreds of idle groups keep of their logs has to be small. */
const ENGINE_RAFT_DEFAULTS: Partial<RaftOptions> = {
  snapshotKeepEntries: 128,
  snapshotKeepBytes: 65_536,
  segmentBytes: 262_144,
};

export const PORT_DEFAULT = 7_400;
/** Names that a cluster can know, those of nodes that have left included. */
export const NODES_MAX = 1_024;

export type RouterSettings = { readonly offsetUsMax: number; readonly timeoutUs: number; readonly attemptUs: number };

/** Throws RangeError for the first option that is invalid. */
export function routerSettingsOf(host: Pick<Host, "clock">, options: RouterOptions): RouterSettings {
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
  const limits = { ...RANGE_LIMITS, ...options.limits };
  for (const [name, value] of Object.entries(limits)) {
    if (!Object.hasOwn(RANGE_LIMITS, name)) throw new RangeError(`There is no limit ${name}.`);
    if (name !== "isBalancing") checkInteger(name, value, /^(mergeBytes|splitRequestsPerSecond)$/.test(name) ? 0 : 1);
  }
  if (limits.mergeBytes > limits.splitBytes)
    throw new RangeError(`mergeBytes (${limits.mergeBytes}) must not exceed splitBytes (${limits.splitBytes}).`);
  return limits;
}

/** Raft's options with their defaults. Throws RangeError for the first one that is invalid. */
export function raftOptionsOf(options: Pick<RangeNodeOptions, "raft" | "engine">): RaftOptions {
  const defaults = { ...RANGE_RAFT_DEFAULTS, ...(options.engine === undefined ? {} : ENGINE_RAFT_DEFAULTS) };
  const raft: RaftOptions = { ...defaults, ...options.raft, transport: "connections", hasRepair: false };
  checkRaftOptions(raft);
  return raft;
}

export function checkInteger(name: string, value: unknown, min: number): void {
  if (!Number.isSafeInteger(value) || (value as number) < min)
    throw new RangeError(`${name} is ${value}: it has to be an integer from ${min}.`);
}
