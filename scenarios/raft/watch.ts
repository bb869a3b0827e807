/** Watches a Raft group from inside: monitors, who leads, and the numbers that floors are stated in. */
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

/** Beyond what the liveness phase may take: an election, and snapshots in small pieces. */
export const APPLIED_US_MAX = 20_000_000;

/** What plans may name: the leader with the highest term, those that follow it, and the one that lags most. */
export const RAFT_TARGETS = ["leader", "follower", "laggard", "candidate"] as const;

/** States that triggers may wait for. */
export const RAFT_STATES = ["leader", "candidate", "snapshot-installed"] as const;

/** What this file reads of a scenario: any store on Raft may use it. */
type RaftContext = ScenarioContext<
  Pick<typeof RAFT_SETTINGS, "isWatchedClosely" | "hasInputChecks" | "snapshotThresholdEntries">
>;

type LastState = { record: RaftStateRecord };

/**
 * `founders`: how many nodes form the group at its start, where members come and go. `isSpare`: the host has no member, and
 * is right to take no part.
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
      leader: () => strongest(live()),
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

/** Acknowledgements and inputs are costly to check, so settings choose the runs that do. */
function monitorsOf(
  control: Control,
  { nodes, settings }: RaftContext,
  founders: number | null,
): Monitor<RaftRecords>[] {
  // Damage that a node can detect never excuses it for coming back with less than it had.
  const group = { voters: founders ?? nodes.length, isForgiven: (host: string) => control.quarantined.has(host) };
  const diskOf = (host: string): HostDisk => control.host(host).disk;
  const readDisk = (host: string): RaftDurableLog => readDurableLog(diskOf(host).durableFiles());
  // A rule that could judge nothing is left out: its silence must not pass for a verdict.
  return [
    ...(settings.isWatchedClosely
      ? [new RaftMonitor({ ...group, readDisk }), new RaftCountsMonitor()]
      : [new RaftMonitor(group)]),
    new RaftDistrustMonitor(),
    ...(settings.hasInputChecks ? [new RaftTurnsMonitor(), new RaftWireMonitor(), new RaftFilesMonitor(diskOf)] : []),
  ];
}

type Counts = { leaderChanges: number; snapshotInstalls: number };

/** Notes the last record of each node in `seen`, tells triggers of new states, and counts. */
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

/** The leader of the highest term: an older one that does not know yet is not what a plan means by "leader". */
export function strongest(records: readonly RaftStateRecord[]): string[] {
  const leading = records.filter(({ role }) => role === "leader");
  const term = Math.max(-1, ...leading.map((record) => record.term));
  return namesOf(leading.filter((record) => record.term === term));
}

export function laggards(records: readonly RaftStateRecord[]): string[] {
  const least = Math.min(Number.POSITIVE_INFINITY, ...records.map(({ commit }) => commit));
  return namesOf(records.filter(({ commit }) => commit === least)).slice(0, 1);
}
