/**
 * Defines the optional features of the KV store, and selects the monitors and the TLA+ specification for a run's
 * features.
 */
import { RaftPromisesMonitor } from "../../checkers/raft/promises-monitor.ts";
import type { RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Specification, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Setting } from "../../run/settings.ts";
import type { Control } from "../../sim/control.ts";
import { type Feature, feature } from "../features.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { raftOptions } from "../raft/options.ts";
import { RAFT_SPECIFICATION, withLeaseReads, withRepairs } from "../raft/specification.ts";
import { watchRaft } from "../raft/watch.ts";
import { withLostLeader } from "./lost-leader.ts";
import type { KvContext } from "./settings.ts";

export type KvFeatures = {
  readonly hasMembershipChanges?: boolean;
  readonly hasLeaseReads?: boolean;
  readonly hasRepair?: boolean;
  readonly hasStorageDrills?: boolean;
};

/**
 * The optional features as settings, which only the scenarios `kv` and `stack` draw. The order matters: if two features
 * conflict, the earlier feature takes precedence.
 */
export const KV_FEATURES: { readonly [name in keyof KvFeatures]-?: Feature } = {
  hasMembershipChanges: feature(
    250_000,
    "three nodes form the group, and an operator adds, replaces and removes members",
    {
      nodes: [5, 4, 6, 7],
      hasPreVote: [true],
      hasCheckQuorum: [true],
      healing: ["all"],
    },
  ),
  hasLeaseReads: feature(250_000, "the leader serves reads under a lease; no clock-rho", { hasCheckQuorum: [true] }),
  // Repair excludes membership changes, with which a damaged node rejoins as a new member instead.
  hasRepair: feature(250_000, "a node repairs its damaged log or snapshot from its peers", {
    hasMembershipChanges: [false],
  }),
  hasStorageDrills: feature(200_000, "the last client's host also recovers Raft's storage from damaged files"),
};

const FIXED_GROUP = { hasMembershipChanges: [false], hasRepair: [false] };

const REPLICA = {
  ...FIXED_GROUP,
  hasUntidyData: [true],
  ...{ hasLeaseReads: [false], hasStorageDrills: [false], hasStrays: [false], transferEveryUs: [0] },
  ...{ sessions: [], sessionTtlUs: [], hasFollowerReads: [], hasLoyalClients: [], readsMax: [], batchBytesMax: [] },
};

/**
 * The features that run the KV store on `startReplica`. Only the scenario `kv` draws them. They are drawn before the
 * features that conflict with them, so that about a third of the runs test the library's public API.
 */
export const REPLICA_FEATURES: { readonly [name in "changesReplicas" | "isReplica"]: Feature } = {
  changesReplicas: feature(250_000, "isReplica with hasMembershipChanges: every member is asked to change the group", {
    ...REPLICA,
    ...{ isReplica: [true], hasMembershipChanges: [true] },
    ...{ nodes: [5, 4, 6, 7], hasPreVote: [true], hasCheckQuorum: [true] },
  }),
  isReplica: feature(200_000, "the nodes are a store that a user has built on startReplica", REPLICA),
};

/** Further feature settings, which only the scenario `kv` draws. */
export const DATA_FEATURES: { readonly [name in "hasUntidyData" | "hasOldLog" | "hasSoleCandidates"]: Feature } = {
  hasUntidyData: feature(100_000, "keys and values are any text, also empty or large"),
  hasOldLog: feature(350_000, "the folders are of release 0.11.0, with terms and indexes near 2^31 or 2^32", {
    ...FIXED_GROUP,
    isReplica: [false],
  }),
  // This feature needs the datagram transport, because only there can the simulated network delay messages by their
  // type.
  hasSoleCandidates: feature(150_000, "after the faults, each voter in turn is the only one that can win an election", {
    transport: ["datagrams"],
    hasPreVote: [true],
    hasCheckQuorum: [true],
    healing: ["all"],
  }),
};

/** The settings of the test that restores a backup (restore-drill.ts). Only the scenario `kv` draws them. */
export const RESTORE_SETTINGS: { readonly [name in "hasRestores" | "restoresNear"]: Setting } = {
  hasRestores: feature(150_000, "a backup is restored as a second store on three nodes", {
    isReplica: [false],
    nodes: [3, 4, 5, 6, 7],
    healing: ["all"],
  }),
  restoresNear: {
    kind: "choice",
    of: ["nothing", "nothing", "nothing", "snapshot", "snapshot", "snapshot", "sessions"],
    inOlderRepros: "nothing",
    about: "with hasRestores: the limit that the store crosses after a second restore",
  },
};

const FOUNDERS = 3;
/** Time allowed after healing to complete a membership change, which needs an election and two log entries. */
const SETTLED_US_MAX = 15_000_000;

/** Returns the number of nodes in the initial Raft group, or null if the run has no membership changes. */
export function foundersOf({ hasMembershipChanges }: KvFeatures, nodes: number): number | null {
  return hasMembershipChanges === true ? Math.min(FOUNDERS, nodes) : null;
}

export function specificationOf(features: KvFeatures, { nodes }: Pick<ScenarioContext, "nodes">): Specification {
  const founders = foundersOf(features, nodes.length);
  const group = founders === null ? RAFT_SPECIFICATION : membershipSpecification(founders);
  const specification = features.hasRepair === true ? withRepairs(group) : group;
  return features.hasLeaseReads === true ? withLeaseReads(specification) : specification;
}

export function watchFeatures(
  control: Control,
  context: KvContext,
  options: WatchOptions,
  features: KvFeatures,
  isSpare?: (host: string) => boolean,
): Watch {
  const founders = foundersOf(features, context.nodes.length);
  const watch =
    founders === null
      ? watchRaft(control, context, options)
      : watchGroup(control, context, options, { founders, isSpare });
  // Only runs with lease reads need the monitor of lease promises. A single node has no followers that could make such
  // a promise.
  if (features.hasLeaseReads !== true || !options.hasMonitors || context.nodes.length === 1) return watch;
  const { electionTimeoutUsMin, clockDriftPpmMax } = raftOptions(context.settings);
  // Subtract one microsecond, because clocks round to whole microseconds.
  const promiseUs = Math.floor((electionTimeoutUsMin * 1_000_000) / (1_000_000 + clockDriftPpmMax)) - 1;
  const { monitors } = watchMonitors(control, context.nodes, options, [new RaftPromisesMonitor(promiseUs)]);
  return { ...watch, monitors: [...(watch.monitors ?? []), ...monitors] };
}

type Group = { readonly founders: number; readonly isSpare: ((host: string) => boolean) | undefined };

/** Watches a Raft group with membership changes. It also counts completed changes and replaced disks. */
function watchGroup(control: Control, context: KvContext, options: WatchOptions, { founders, isSpare }: Group): Watch {
  const watch = withLostLeader(watchRaft(control, context, options, founders, isSpare), control, context);
  const { marks } = control.world.properties;
  const counts = (): { readonly [name: string]: number } => ({
    ...watch.counts?.(),
    groupChanges: marks.get("kv.group-changed") ?? 0,
    jointChanges: marks.get("raft.joint-left") ?? 0,
    replacedDisks: marks.get("kv.disk-replaced") ?? 0,
  });
  const settles = groupSettles(control);
  return {
    ...watch,
    counts,
    // A majority of all hosts need not be a majority of the group, so list only the founders. The group always has at
    // least three voters, so it tolerates the loss of any one host.
    replicas: context.nodes.slice(0, founders),
    canRecover: (core) => !core.some((host) => control.host(host).disk.hasLastingHarm || control.quarantined.has(host)),
    silently: [...(watch.silently ?? []), settles],
    eventually: [...(watch.eventually ?? []), settles],
  };
}

/**
 * Returns the liveness condition that the leader leaves a joint configuration, without further requests from the
 * operator.
 */
function groupSettles(control: Control): Eventually {
  let newest: RaftStateRecord | null = null;
  listenTo<RaftRecords>(control, {
    "raft.state": (record) => {
      if (record.role === "leader" && record.term >= (newest?.term ?? 0)) newest = record;
    },
  });
  const pending = (): string | null => {
    const outgoing = newest?.configuration?.outgoing ?? [];
    return outgoing.length === 0
      ? null
      : `${newest?.host} leads, and voters of before (${outgoing.join(" ")}) have a say`;
  };
  return { name: "group-settles", withinUs: SETTLED_US_MAX, pending };
}
