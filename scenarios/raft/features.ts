/** Selects the monitors and the TLA+ specification of a Raft group, by the optional features of Raft that a run uses. */
import type { RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Eventually, Specification, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { membershipSpecification } from "./membership-specification.ts";
import type { ReplicaContext } from "./settings.ts";
import { RAFT_SPECIFICATION, withLeaseReads, withRepairs } from "./specification.ts";
import { watchRaft } from "./watch.ts";

/** A run's settings, of which this file reads `hasMembershipChanges`, `hasLeaseReads` and `hasRepair`. */
type Features = { readonly [name: string]: unknown };

const FOUNDERS = 3;
/** Time allowed after healing to complete a membership change, which needs an election and two log entries. */
const SETTLED_US_MAX = 15_000_000;

/** Returns the number of nodes in the initial Raft group, or null if the run has no membership changes. */
export function foundersOf(features: Features, nodes: number): number | null {
  return features["hasMembershipChanges"] === true ? Math.min(FOUNDERS, nodes) : null;
}

export function specificationOf(features: Features, nodes: number): Specification {
  const founders = foundersOf(features, nodes);
  const group = founders === null ? RAFT_SPECIFICATION : membershipSpecification(founders);
  const specification = features["hasRepair"] === true ? withRepairs(group) : group;
  return features["hasLeaseReads"] === true ? withLeaseReads(specification) : specification;
}

/**
 * Watches the Raft group. If its members change, this also counts completed changes and replaced disks, and `isSpare`
 * tells which hosts are no members.
 */
export function watchGroup(
  control: Control,
  { settings, ...hosts }: ReplicaContext,
  options: WatchOptions,
  isSpare: (host: string) => boolean,
): Watch {
  // The last write of a store on `startReplica` may leave a state that cannot be serialized. Such a run therefore has
  // `snapshotsTaken` instead of the usual check that snapshots are taken after healing.
  const snapshotThresholdEntries = settings["isReplica"] ? Infinity : settings.snapshotThresholdEntries;
  const context = { ...hosts, settings: { ...settings, snapshotThresholdEntries } };
  const founders = foundersOf(settings, context.nodes.length);
  if (founders === null) return watchRaft(control, context, options);
  const group = watchRaft(control, context, options, founders, isSpare);
  const { marks } = control.world.properties;
  const settles = groupSettles(control);
  return mergeWatches(group, {
    counts: () => ({
      groupChanges: marks.get("kv.group-changed") ?? 0,
      jointChanges: marks.get("raft.joint-left") ?? 0,
      replacedDisks: marks.get("kv.disk-replaced") ?? 0,
    }),
    // A majority of all hosts need not be a majority of the group, so list only the founders. The group always has at
    // least three voters, so it tolerates the loss of any one host.
    replicas: context.nodes.slice(0, founders),
    canRecover: (core) => !core.some((host) => control.host(host).disk.hasLastingHarm || control.quarantined.has(host)),
    silently: [settles],
    eventually: [settles],
  });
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
