/**
 * Watches the internal state of a Raft group. It provides monitors, fault targets such as "leader", a liveness
 * condition, and counts such as the number of leader changes.
 */
import type { Monitor } from "../../checkers/monitor.ts";
import { RaftCountsMonitor } from "../../checkers/raft/counts-monitor.ts";
import { RaftDistrustMonitor } from "../../checkers/raft/distrust-monitor.ts";
import { RaftFilesMonitor } from "../../checkers/raft/files-monitor.ts";
import { RaftMonitor } from "../../checkers/raft/monitor.ts";
import type { RaftDurableLog, RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { RaftTurnsMonitor } from "../../checkers/raft/turns/monitor.ts";
import { RaftWireMonitor } from "../../checkers/raft/wire-monitor.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { HostDisk } from "../../sim/disk/host-disk.ts";
import { readDurableLog } from "../../systems/raft/durable-log.ts";
import type { RAFT_SETTINGS } from "./settings.ts";
import { type LiveNode, settling } from "./settled.ts";

/**
 * Time allowed after healing for all members to apply the committed entries. It is generous enough for an election, and
 * for snapshots that are sent in small chunks.
 */
export const APPLIED_US_MAX = 20_000_000;

/**
 * The fault targets that plans may name. "leader" is the leader with the highest term, and "laggard" the node with the
 * lowest commit index.
 */
export const RAFT_TARGETS = ["leader", "follower", "laggard", "candidate"] as const;

/** The states of a Raft node that fault triggers can wait for. */
export const RAFT_STATES = ["leader", "candidate", "snapshot-installed"] as const;

/** The part of a scenario's context that `watchRaft` needs. Every Raft-based scenario has these settings. */
type RaftContext = ScenarioContext<
  Pick<typeof RAFT_SETTINGS, "isWatchedClosely" | "hasInputChecks" | "snapshotThresholdEntries">
>;

type LastState = { record: RaftStateRecord };

/**
 * Watches one Raft group. `founders` is the size of the initial group, or null if all nodes are members. `isSpare`
 * returns true for a host that is not a member, and so need not participate.
 */
export function watchRaft(
  control: Control,
  context: RaftContext,
  options: WatchOptions,
  founders: number | null = null,
  isSpare: (host: string) => boolean = () => false,
): Watch {
  const { monitors } = watchMonitors(
    control,
    context.nodes,
    options,
    options.hasMonitors ? monitorsOf(control, context, founders) : [],
  );
  const seen = new Map<string, LastState>();
  const counts = follow(control, seen);
  const live = (): RaftStateRecord[] =>
    [...seen.values()]
      .map(({ record }) => record)
      .filter(
        ({ host, incarnation }) =>
          control.stateOf(host) !== "down" && control.host(host).incarnationNumber === incarnation,
      );
  const applied = (): Eventually => {
    const missing = settling(context.settings.snapshotThresholdEntries);
    const members = (): string[] => context.nodes.filter((node) => !isSpare(node));
    return {
      name: "raft-applied",
      withinUs: APPLIED_US_MAX,
      pending: () => missing(liveNodes(control, members(), seen)),
    };
  };
  return {
    targets: {
      leader: () => newestLeaders(live()),
      follower: () => namesOf(live().filter(({ role }) => role === "follower")),
      candidate: () => namesOf(live().filter(({ role }) => role === "candidate" || role === "pre-candidate")),
      laggard: () => laggards(live()),
    },
    monitors,
    states: {
      "raft.state": ({ role, term, commit, durableIndex, durableTerm, configuration }: RaftStateRecord) => ({
        role,
        term,
        commit,
        durableIndex,
        isTermDurable: durableTerm === term,
        isJoint: (configuration?.outgoing.length ?? 0) > 0,
      }),
    },
    silently: [applied()],
    eventually: [applied()],
    counts: () => ({ ...counts, segmentChanges: control.world.properties.marks.get("raft.segment-changed") ?? 0 }),
  };
}

/**
 * Returns the Raft monitors of a run. Checking acknowledgements and inputs is expensive, so settings enable those
 * monitors only in some runs.
 */
function monitorsOf(
  control: Control,
  { nodes, settings }: RaftContext,
  founders: number | null,
): Monitor<RaftRecords>[] {
  // Only a quarantined node, whose disk damage is undetectable, may restart without state that it had reported as
  // durable.
  const group = { voters: founders ?? nodes.length, isForgiven: (host: string) => control.quarantined.has(host) };
  const diskOf = (host: string): HostDisk => control.host(host).disk;
  const readDisk = durableLogs(diskOf);
  // Omit the monitors that are disabled in this run, so that they do not report a pass without having checked anything.
  return [
    ...(settings.isWatchedClosely
      ? [new RaftMonitor({ ...group, readDisk }), new RaftCountsMonitor()]
      : [new RaftMonitor(group)]),
    new RaftDistrustMonitor(),
    ...(settings.hasInputChecks ? [new RaftTurnsMonitor(), new RaftWireMonitor(), new RaftFilesMonitor(diskOf)] : []),
  ];
}

/**
 * Returns a function that reads a host's durable log. A follower often acknowledges the same entry again, so results
 * are kept until the disk's durable state changes.
 */
function durableLogs(diskOf: (host: string) => HostDisk): (host: string) => RaftDurableLog {
  const latest = new Map<string, { readonly version: number; readonly log: RaftDurableLog }>();
  return (host) => {
    const disk = diskOf(host);
    const known = latest.get(host);
    if (known?.version === disk.durableVersion) return known.log;
    const { snapshotIndex, at } = readDurableLog(disk.durableFiles());
    const entries = new Map<number, ReturnType<typeof at>>();
    const log: RaftDurableLog = {
      snapshotIndex,
      at: (index) => entries.get(index) ?? entries.set(index, at(index)).get(index),
    };
    latest.set(host, { version: disk.durableVersion, log });
    return log;
  };
}

type Counts = { leaderChanges: number; snapshotInstalls: number };

/**
 * Keeps each node's latest state in `seen`, and reports new states to the fault triggers. Returns counters that are
 * updated during the run.
 */
function follow(control: Control, seen: Map<string, LastState>): Counts {
  const { world } = control;
  const leaders = new Set<number>();
  const counts: Counts = { leaderChanges: 0, snapshotInstalls: 0 };
  listenTo<RaftRecords>(control, {
    "raft.state": (record, { host }) => {
      const last = seen.get(host);
      const before = last?.record;
      if (last === undefined) seen.set(host, { record });
      else last.record = record;
      if (before?.role === record.role && before.term === record.term && record.change?.kind !== "install") return;
      if (record.change?.kind === "install") counts.snapshotInstalls++;
      if (record.role === "leader" && !leaders.has(record.term)) {
        leaders.add(record.term);
        if (leaders.size > 1) counts.leaderChanges++;
      }
      const { incarnation } = control.host(host);
      if (before?.role !== record.role && (record.role === "leader" || record.role === "candidate"))
        world.point("state", record.role, incarnation);
      if (record.change?.kind === "install") world.point("state", "snapshot-installed", incarnation);
    },
  });
  return counts;
}

function liveNodes(control: Control, nodes: readonly string[], seen: ReadonlyMap<string, LastState>): LiveNode[] {
  return nodes
    .filter((node) => control.stateOf(node) !== "down" && !control.quarantined.has(node))
    .map((node) => {
      const record = seen.get(node)?.record;
      const { incarnationNumber, disk } = control.host(node);
      return {
        node,
        record: record?.incarnation === incarnationNumber ? record : undefined,
        isSound: !disk.hasLastingHarm,
      };
    });
}

export function namesOf(records: readonly RaftStateRecord[]): string[] {
  return records.map(({ host }) => host).sort();
}

/**
 * Returns the host of the leader with the highest term, as a list that is empty if no node leads. A deposed leader that
 * has not noticed yet is not the fault target "leader".
 */
export function newestLeaders(records: readonly RaftStateRecord[]): string[] {
  const leading = records.filter(({ role }) => role === "leader");
  const term = Math.max(-1, ...leading.map((record) => record.term));
  return namesOf(leading.filter((record) => record.term === term));
}

export function laggards(records: readonly RaftStateRecord[]): string[] {
  const least = Math.min(Number.POSITIVE_INFINITY, ...records.map(({ commit }) => commit));
  return namesOf(records.filter(({ commit }) => commit === least)).slice(0, 1);
}
