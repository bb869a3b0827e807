/** The settings of the etcd scenarios: those of a Raft group, plus those of the store. */
import type { ScenarioContext } from "../../run/scenario.ts";
import { RAFT_SETTINGS, STORE_CHECKS_SETTING } from "../raft/settings.ts";

/** Maximum number of operations in a transaction. The value is etcd's default. */
export const OPERATIONS_MAX = 128;

const OWN_SETTINGS = {
  compactions: {
    kind: "choice",
    of: ["none", "far", "near"],
    about: "how close to the newest revision clients compact; near overtakes slow watchers",
  },
  checkpointEveryUs: {
    kind: "choice",
    of: [0, 200_000],
    about: "interval at which remaining lease times are logged; with 0, a new leader restarts every TTL",
  },
  eventsPerTurn: {
    kind: "choice",
    of: [1_000, 4],
    about: "maximum events per batch for a lagging watcher; a small value keeps it lagging",
  },
  responseBytesMax: {
    kind: "choice",
    of: [1_572_864, 60],
    about: "maximum size of a watch response; a small value splits revisions for clients that allow fragments",
  },
  progressEveryUs: {
    kind: "choice",
    of: [600_000_000, 70_000],
    about: "interval between progress notifications, for watches that request them",
  },
  requestBytesMax: {
    kind: "choice",
    of: [1_572_864, 1_572_864, 2_000],
    about: "maximum size of a request",
  },
  pendingMax: {
    kind: "choice",
    of: [1_000, 1_000, 1_000, 2],
    about: "maximum pending commands at the leader; clients retry the rejected ones",
  },
  hasRepair: {
    kind: "boolean",
    truePerMillion: 800_000,
    about: "a member with a damaged log or snapshot repairs it from its peers",
  },
  uncommittedBytesMax: {
    kind: "choice",
    of: [1_073_741_824, 1_073_741_824, 150],
    about: "maximum bytes of uncommitted commands at the leader",
  },
  isOnDisk: {
    kind: "boolean",
    truePerMillion: 700_000,
    inOlderRepros: false,
    about: "the store is durable in an LSM tree, as in `seedbed serve etcd`, instead of the memory engine",
  },
  isAsServed: {
    kind: "boolean",
    truePerMillion: 850_000,
    inOlderRepros: false,
    about: "with isOnDisk, Raft has the options of `serve etcd`, and the store's pages and batches are scaled down",
  },
  pageEntries: { kind: "choice", of: [3, 16, 64], about: "with isAsServed, entries in a page of the store on disk" },
  beginsInMemory: {
    kind: "boolean",
    truePerMillion: 300_000,
    inOlderRepros: false,
    about: "with isOnDisk, each member moves its store to the disk at its first restart",
  },
  hasStoreChecks: STORE_CHECKS_SETTING as typeof STORE_CHECKS_SETTING,
  sessionTtl: {
    kind: "choice",
    of: [0, 0, 0, 1, 60],
    about: "TTL in seconds of the sessions that let clients retry writes; 0 disables sessions",
  },
  hashCheckEveryUs: {
    kind: "choice",
    of: [0, 400_000],
    about: "interval at which members compare their hash with the leader's; 0 disables the check",
  },
  quotaBytes: { kind: "choice", of: [2_147_483_648], about: "storage quota; exceeding it raises the NOSPACE alarm" },
  windowBytes: {
    kind: "choice",
    of: [65_536, 65_536, 65_536, 1_024],
    about: "buffer size of a connection; small buffers split responses and cause backpressure",
  },
  hasCoverage: {
    kind: "boolean",
    truePerMillion: 0,
    about: "track every method, option and error as a `sometimes` property; adds 20 kB to each result",
  },
  hasLeases: { kind: "boolean", about: "some keys have leases, which clients renew or let expire" },
} as const;

/** Obsolete settings that stored repros still contain. All their values are accepted, and have no effect. */
const RETIRED_SETTINGS = {
  transport: {
    kind: "choice",
    of: ["connections"],
    others: ["datagrams"],
    about: "no effect: members use connections",
  },
  hasForwarding: { kind: "choice", of: [true], others: [false], about: "no effect: followers forward writes" },
  engine: { kind: "choice", of: ["memory"], others: ["lsm", "blink"], about: "no effect: see isOnDisk" },
  engineUsMax: { kind: "choice", of: [0], others: [20, 400], about: "no effect: the memory engine is synchronous" },
} as const;

export const ETCD_SETTINGS: Omit<typeof RAFT_SETTINGS, "transport"> & typeof OWN_SETTINGS & typeof RETIRED_SETTINGS = {
  ...RAFT_SETTINGS,
  ...OWN_SETTINGS,
  ...RETIRED_SETTINGS,
};

export type EtcdContext = ScenarioContext<typeof ETCD_SETTINGS>;
