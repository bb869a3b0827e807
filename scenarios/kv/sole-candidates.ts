/**
 * Makes each voter in turn the only node that can win an election, once the group has recovered from the faults. The
 * network holds back the heartbeats and pre-vote requests of all other nodes, and the voter reaches only a bare quorum.
 * A node that acts on an outdated view of its group then leaves the group without a leader.
 */
import { isQuorumOf, isSameConfiguration, isVoterOf } from "../../checkers/raft/configurations.ts";
import type { RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Eventually } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { configurationOf } from "../../systems/raft/configuration.ts";
import { feature, has } from "../features.ts";
import { APPLIED_US_MAX } from "../raft/watch.ts";
import type { KvExtension } from "./settings.ts";

/**
 * A period in which only one voter can win an election. `quorum` has the states of the nodes that this voter reaches,
 * with the voter itself first. `releases` removes the network rules that block the others.
 */
type Turn = { readonly quorum: readonly RaftStateRecord[]; readonly releases: readonly (() => void)[] };

/** The delay of a message that is held back. It outlasts the run. */
const HELD = { shape: "constant", minUs: 600_000_000, meanUs: 600_000_000 } as const;

export const soleCandidates: KvExtension = {
  settings: {
    // Only with the datagram transport can the simulated network delay messages by their type.
    hasSoleCandidates: feature(
      150_000,
      "after the faults, each voter in turn is the only one that can win an election",
      {
        transport: ["datagrams"],
        hasPreVote: [true],
        hasCheckQuorum: [true],
        healing: ["all"],
      },
    ),
  },
  isOn: has("hasSoleCandidates"),
  start: (control, { nodes }) => ({
    watch: ({ silently = [] }) => ({ silently: [eachVoterCanLead(control, nodes, silently)] }),
    // If the sole candidate fails to win, the other liveness conditions fail too.
    isReportedFirst: true,
  }),
};

/** Returns the condition that every voter has won its turn. The turns begin once the conditions in `silently` hold. */
function eachVoterCanLead(control: Control, nodes: readonly string[], silently: readonly Eventually[]): Eventually {
  const random = control.random("sole-candidates");
  const states = new Map<string, RaftStateRecord>();
  const winners = new Set<string>();
  let turn: Turn | null = null;
  listenTo<RaftRecords>(
    control,
    {
      "raft.state": (record, { host }) => void states.set(host, record),
      "host.down": (host) => void states.delete(host),
    },
    nodes,
  );
  const groupOf = (state: RaftStateRecord): NonNullable<RaftStateRecord["configuration"]> =>
    state.configuration ?? configurationOf(nodes.map((_, i) => i + 1));
  const hold = (type: string, from: readonly string[], to: readonly string[]): (() => void) =>
    control.network.addRule({ from, to, props: { delay: { type, ...HELD } }, fault: null });

  /**
   * Picks a voter that has not yet won as the sole candidate, and blocks all other candidates. Returns null if no such
   * voter is left, or if it would have no quorum.
   */
  const begin = (leader: RaftStateRecord): Turn | null => {
    const group = groupOf(leader);
    const isSound = (host: string): boolean =>
      !control.host(host).disk.hasLastingHarm && !control.quarantined.has(host);
    const voters = random.shuffle([...states.values()].filter((it) => isVoterOf(group, it.node) && isSound(it.host)));
    const candidate = voters.find(({ host }) => host !== leader.host && !winners.has(host));
    if (candidate === undefined) return null;
    const quorum = [candidate];
    const isEnough = (): boolean => isQuorumOf(group, (id) => quorum.some(({ node }) => node === id));
    for (const voter of voters) if (voter !== candidate && !isEnough()) quorum.push(voter);
    if (!isEnough()) return null;
    const others = nodes.filter((host) => host !== candidate.host);
    const outside = nodes.filter((host) => !quorum.some((voter) => voter.host === host));
    const releases = [hold("heartbeat", others, nodes), hold("pre-vote", others, nodes)];
    return { quorum, releases: [...releases, hold("pre-vote", [candidate.host], outside)] };
  };

  /**
   * Returns true while the candidate can win: all nodes of its quorum are running, have the same configuration, and
   * have durable logs as long as the candidate's.
   */
  const isWinnable = ({ quorum }: Turn): boolean =>
    quorum.every((before) => {
      const now = states.get(before.host);
      const isSame = now?.node === before.node && isSameConfiguration(groupOf(now), groupOf(quorum[0]!));
      return isSame && now.durableIndex === quorum[0]!.durableIndex;
    });

  const pending = (): string | null => {
    if (turn !== null) {
      const [candidate, ...voters] = turn.quorum.map(({ host }) => host);
      if (states.get(candidate!)?.role === "leader") {
        winners.add(candidate!);
        control.world.properties.mark("kv.sole-candidate-won");
      } else if (isWinnable(turn))
        return `${candidate} alone campaigns, and reaches ${voters.join(" and ")}, but does not become the leader`;
      for (const release of turn.releases) release();
      turn = null;
    }
    // Wait for the group to recover before picking a candidate. Returning null does not end the run, because another
    // liveness condition is still pending.
    if (silently.some((it) => it.applies?.() !== false && it.pending() !== null)) return null;
    const [leader] = [...states.values()].filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term);
    if (leader === undefined) return null;
    turn = begin(leader);
    return turn === null ? null : "a voter has not had its turn";
  };
  return { name: "each-voter-can-lead", withinUs: APPLIED_US_MAX, pending };
}
