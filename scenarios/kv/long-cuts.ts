/**
 * Adds long partitions to the KV scenarios. A leader's obligations have a generous time limit, so only a partition that
 * outlasts the limit tests them. The partitions start during intermediate states, such as a joint configuration. This
 * file also counts the runs that would have caught a leader that neglected an obligation.
 */
import { isQuorumOf } from "../../checkers/raft/configurations.ts";
import type {
  RaftConfigurationRecord,
  RaftRecords,
  RaftStateRecord,
  RaftTurnRecord,
} from "../../checkers/raft/record.ts";
import { ELECTION_TIMEOUTS_MAX } from "../../checkers/raft/turns/turn.ts";
import type { KvRecords } from "../../checkers/kv/record.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { feature, lastingChains } from "../features.ts";
import { outlasted } from "../floors.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvContext, KvExtension } from "./settings.ts";

/** Name of the fault target that selects the leader and as many other nodes as possible without forming a quorum. */
const ALMOST_QUORUM = "almost-quorum";

const OPTIONAL = ["hasPreVote", "hasLeaseReads", "hasRepair", "hasFollowerReads", "isReplica", "transferEveryUs"];

export const longCuts: KvExtension = {
  settings: {
    hasLongCut: feature(10_000, "a partition outlasts the time in which a leader must resign", {
      ...{ hasFaults: [true], storm: ["none"], hasInputChecks: [true], hasCheckQuorum: [true] },
      electionTimeoutUsMin: [60_000],
    }),
  },
  goals: [
    {
      importance: "minor",
      settings: { hasLongCut: [true], hasMembershipChanges: [true] },
      // The operator replaces disks only among five voters, and needs a fast network to get that far.
      prefers: { nodes: [5], latencyUs: [500], isReplica: [false], losesLeader: [false], hasSoleCandidates: [false] },
      // About one such run in three has a leader that must resign in a joint configuration, which .ci/bounds requires.
      fromRuns: Array.from({ length: 12 }, (_, i) => 20 + 25 * i),
    },
  ],
  targets: [ALMOST_QUORUM],
  episodes: chainsOf,
  start: (...run) => ({ watch: (earlier) => watchLongCuts(earlier, ...run) }),
};

function chainsOf(settings: KvContext["settings"]): FaultChains {
  const isChanging = settings["hasMembershipChanges"] === true;
  const states = [...(isChanging ? ["joint", "learner"] : []), ...(settings.transferEveryUs > 0 ? ["transfer"] : [])];
  const chains = lastingChains(settings, [settings.transport === "datagrams" ? "snapshot-chunk" : "stream"], {
    // Add two election timeouts to the limit, because a leader may notice the loss of its quorum only at its second
    // check.
    boundUs: (ELECTION_TIMEOUTS_MAX + 2) * raftOptions(settings).electionTimeoutUsMax,
    side: ALMOST_QUORUM,
    states,
    ...(isChanging && { perMillion: 500_000 }),
    ...(settings["hasLongCut"] === true && { perMillion: 1_000_000, ...(isChanging && { states: ["joint"] }) }),
  });
  const hasHandovers = settings.transferEveryUs > 0 && settings.transport === "datagrams";
  return hasHandovers ? { ...chains, handovers: ["timeout-now"] } : chains;
}

function watchLongCuts(earlier: Watch, control: Control, { settings }: KvContext, options: WatchOptions): Watch {
  const states = new Map<string, RaftStateRecord>();
  const point = (name: string, host: string): void => {
    control.world.point("state", name, control.host(host).incarnation);
  };
  listenTo<RaftRecords & KvRecords>(control, {
    "raft.state": (record, { host }) => {
      const { role, configuration, change } = record;
      states.set(host, record);
      if (role !== "leader" || !change?.entries.some((entry) => entry.configuration !== undefined)) return;
      if (configuration?.outgoing.length) point("joint", host);
      else if (configuration?.learners.length) point("learner", host);
    },
    "kv.transfer": (_record, { host }) => point("transfer", host),
  });
  const side = (): string[] =>
    earlier.targets!["leader"]!().flatMap((host) => almostQuorum(states.get(host)!, [...states.values()]));
  const bounds = options.hasMonitors && settings.hasInputChecks ? followBounds(control, settings) : {};
  return { targets: { [ALMOST_QUORUM]: side }, counts: () => outlasted(bounds) };
}

/**
 * Returns the leader's host and as many other hosts as possible without forming a quorum. In a joint configuration, the
 * result includes a majority of either the old or the new voters if it can. The parity of the commit index selects
 * which.
 */
function almostQuorum(leader: RaftStateRecord, all: readonly RaftStateRecord[]): string[] {
  const { configuration, commit } = leader;
  if (configuration === undefined) return [leader.host];
  const avoided = commit % 2 === 0 ? configuration.voters : configuration.outgoing;
  const rankOf = ({ node }: RaftStateRecord): number => Number(avoided.includes(node));
  const side = new Map([[leader.node, leader.host]]);
  for (const { node, host } of all.toSorted((x, y) => rankOf(x) - rankOf(y) || x.node - y.node))
    if (!isQuorumOf(configuration, (id) => id === node || side.has(id))) side.set(node, host);
  return [...side.values()];
}

/** A node's most recent period as leader, kept until it learns of a successor. Times are on the node's own clock. */
type Leadership = {
  readonly configuration: RaftConfigurationRecord;
  readonly sinceUs: number;
  readonly heardUs: Map<number, number>;
  /**
   * For each follower, the time at which the leader first sent an append in reply to one of its heartbeat responses.
   */
  readonly resentUs: Map<number, number>;
};

/**
 * Returns, for each obligation of a leader, whether its situation has lasted beyond the monitor's time limit. The
 * returned object is updated during the run.
 */
function followBounds(control: Control, settings: KvContext["settings"]): { readonly [name: string]: boolean } {
  const boundUs = ELECTION_TIMEOUTS_MAX * raftOptions(settings).electionTimeoutUsMax;
  const features = OPTIONAL.filter((name) => settings[name]).map((name) => `resignation with ${name}`);
  const bounds: { [name: string]: boolean } = { retransmission: false };
  const noteResignation = ({ learners, outgoing }: RaftConfigurationRecord, isDue: boolean): void => {
    for (const name of ["resignation", ...features]) bounds[name] ||= isDue;
    if (learners.length > 0) bounds["resignation with learners"] ||= isDue;
    if (outgoing.length > 0) bounds["resignation in a joint configuration"] ||= isDue;
  };
  const leaderships = new Map<number, Leadership>();
  const onTurn = ({ node, nowUs, input, sent, after }: RaftTurnRecord): void => {
    if (input.kind === "boot" || (after.leader !== 0 && after.leader !== node)) leaderships.delete(node);
    if (after.role === "leader" && leaderships.get(node)?.configuration !== after.configuration) {
      leaderships.set(node, {
        configuration: after.configuration,
        sinceUs: nowUs,
        heardUs: new Map(),
        resentUs: new Map(),
      });
      noteResignation(after.configuration, false);
    }
    const leadership = leaderships.get(node);
    if (leadership === undefined) return;
    const { configuration, sinceUs, heardUs, resentUs } = leadership;
    if ("from" in input) heardUs.set(input.from, nowUs);
    if (after.role !== "leader") {
      const isHeard = (id: number): boolean => id === node || nowUs - (heardUs.get(id) ?? sinceUs) <= boundUs;
      noteResignation(configuration, settings.hasCheckQuorum && !isQuorumOf(configuration, isHeard));
      resentUs.clear();
    } else if (input.kind === "heartbeat-reply") {
      if (!resentUs.has(input.from) && sent.some(({ kind }) => kind === "append")) resentUs.set(input.from, nowUs);
      bounds["retransmission"] ||= nowUs - (resentUs.get(input.from) ?? nowUs) > boundUs;
    }
  };
  // A pause discards the measurements, because the monitor restarts its time limits when a leader resumes.
  listenTo<RaftRecords>(
    control,
    { "raft.turn": onTurn, "host.paused": () => leaderships.clear() },
    control.hosts.map(({ name }) => name),
  );
  return bounds;
}
