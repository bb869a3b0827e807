/** Watches a Raft group from inside: monitors, who leads, and the numbers that floors are stated in. */
import type { Monitor } from "../../checkers/monitor.ts";
import { RaftCountsMonitor } from "../../checkers/raft/counts-monitor.ts";
import { RaftMonitor } from "../../checkers/raft/monitor.ts";
import type { RaftDurableLog, RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import type { Control } from "../../sim/control.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import { membersOf } from "../../systems/raft/configuration.ts";
import { readDurableLog } from "../../systems/raft/durable-log.ts";
import { dueIndex } from "./due-index.ts";
import type { RAFT_SETTINGS } from "./settings.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";

/** Beyond what the liveness phase may take: an election, and snapshots in small pieces. */
const APPLIED_US_MAX = 20_000_000;

/** What plans may name: the leader with the highest term, those that follow it, and the one that lags most. */
export const RAFT_TARGETS = ["leader", "follower", "laggard", "candidate"] as const;

/** States that triggers may wait for. */
export const RAFT_STATES = ["leader", "candidate", "snapshot-installed"] as const;

/** What this file reads of a scenario: any store on Raft may use it. */
type RaftContext = ScenarioContext<Pick<typeof RAFT_SETTINGS, "isWatchedClosely">>;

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
    eventually: [appliedEverywhere(control, () => context.nodes.filter((node) => !isSpare(node)), seen)],
    counts: () => ({ ...counts, segmentChanges: control.world.properties.marks.get("raft.segment-changed") ?? 0 }),
  };
}

/** Acknowledgements and single steps cost a look at the disk, or at the core, each: a share of the runs is enough. */
function monitorsOf(
  control: Control,
  { nodes, settings }: RaftContext,
  founders: number | null,
): Monitor<RaftRecords>[] {
  const group =
    founders === null
      ? { voters: nodes.length }
      : { voters: founders, isForgiven: (host: string) => control.quarantined.has(host) };
  // A rule that could judge nothing is left out: its silence must not pass for a verdict.
  if (!settings.isWatchedClosely) return [new RaftMonitor(group)];
  const readDisk = (host: string): RaftDurableLog => readDurableLog(control.host(host).disk.durableFiles());
  return [new RaftMonitor({ ...group, readDisk }), new RaftCountsMonitor()];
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

/**
 * Every node that is up and whose disk was not harmed applies what any of them has committed, without a new command to
 * carry the news: a follower that never catches up is not a copy of anything.
 */
function appliedEverywhere(
  control: Control,
  nodes: () => readonly string[],
  seen: ReadonlyMap<string, LastState>,
): Eventually {
  const dueOf = dueIndex();
  const pending = (): string | null => {
    const sound = nodes().filter(
      (node) =>
        control.stateOf(node) !== "down" && !control.host(node).disk.hasLastingHarm && !control.quarantined.has(node),
    );
    const records = sound.map((node) => {
      const record = seen.get(node)?.record;
      return { node, record: record?.incarnation === control.host(node).incarnationNumber ? record : undefined };
    });
    const commit = Math.max(0, ...records.map(({ record }) => record?.commit ?? 0));
    const due = dueOf(commit);
    const group = records.find(({ record }) => record?.commit === commit)?.record?.configuration;
    for (const { node, record } of records) {
      if (record === undefined) return `${node} is up and its disk sound, but it takes no part`;
      if (group !== undefined && !membersOf(group).includes(record.node)) continue;
      if (record.applied < due) return `${node} has applied up to ${record.applied}, ${commit} is committed`;
    }
    return null;
  };
  return { name: "raft-applied", withinUs: APPLIED_US_MAX, pending };
}

function namesOf(records: readonly RaftStateRecord[]): string[] {
  return records.map(({ host }) => host).sort();
}

/** The leader of the highest term: an older one that does not know yet is not what a plan means by "leader". */
function strongest(records: readonly RaftStateRecord[]): string[] {
  const leading = records.filter(({ role }) => role === "leader");
  const term = Math.max(-1, ...leading.map((record) => record.term));
  return namesOf(leading.filter((record) => record.term === term));
}

function laggards(records: readonly RaftStateRecord[]): string[] {
  const least = Math.min(Number.POSITIVE_INFINITY, ...records.map(({ commit }) => commit));
  return namesOf(records.filter(({ commit }) => commit === least)).slice(0, 1);
}
