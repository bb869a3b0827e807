/**
 * A leader's duties have a generous bound, which only a longer partition tests. This aims such partitions at the
 * group's intermediate states, and counts the runs in which a leader that neglected a duty would have been caught.
 */
import { isQuorumOf } from "../../checkers/raft/configurations.ts";
import type {
  RaftConfigurationRecord,
  RaftRecords,
  RaftStateRecord,
  RaftTurnRecord,
} from "../../checkers/raft/record.ts";
import { PATIENCE_TIMEOUTS } from "../../checkers/raft/turns/turn.ts";
import type { KvRecords } from "../../checkers/kv/record.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Settings } from "../../run/settings.ts";
import type { Control } from "../../sim/control.ts";
import { lastingChains } from "../features.ts";
import { outlasted } from "../floors.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvContext } from "./settings.ts";

/** The target for the leader and as many others as do not make a quorum. */
export const ALMOST_QUORUM = "almost-quorum";

const OPTIONAL = ["hasPreVote", "hasLeaseReads", "hasRepair", "hasFollowerReads", "isReplica", "transferEveryUs"];

export function kvLastingChains(settings: KvContext["settings"], isChanging: boolean): FaultChains {
  const states = [...(isChanging ? ["joint", "learner"] : []), ...(settings.transferEveryUs > 0 ? ["transfer"] : [])];
  const chains = lastingChains(settings, [settings.transport === "datagrams" ? "snapshot-chunk" : "stream"], {
    // A leader may notice the silence only at its second check.
    boundUs: (PATIENCE_TIMEOUTS + 2) * raftOptions(settings).electionTimeoutUsMax,
    side: ALMOST_QUORUM,
    states,
    ...(isChanging && { perMillion: 500_000 }),
  });
  const hasHandovers = settings.transferEveryUs > 0 && settings.transport === "datagrams";
  return hasHandovers ? { ...chains, handovers: ["timeout-now"] } : chains;
}

export function withLongCuts(watch: Watch, control: Control, { settings }: KvContext, options: WatchOptions): Watch {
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
    watch.targets!["leader"]!().flatMap((host) => almostQuorum(states.get(host)!, [...states.values()]));
  const bounds = options.hasMonitors && settings.hasInputChecks ? followBounds(control, settings) : {};
  return {
    ...watch,
    targets: { ...watch.targets, [ALMOST_QUORUM]: side },
    counts: () => ({ ...watch.counts?.(), ...outlasted(bounds) }),
  };
}

/** In a joint configuration, it has a majority of one half if it can. The commit index picks that half. */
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

/** A node's latest leadership, until it hears of a successor. Times are those of its own clock. */
type Leadership = {
  readonly configuration: RaftConfigurationRecord;
  readonly sinceUs: number;
  readonly heardUs: Map<number, number>;
  /** When it first sent entries in reply to a follower's heartbeat response. */
  readonly resentUs: Map<number, number>;
};

/** The result changes while the run goes on. */
function followBounds(control: Control, settings: KvContext["settings"]): { readonly [name: string]: boolean } {
  const boundUs = PATIENCE_TIMEOUTS * raftOptions(settings).electionTimeoutUsMax;
  const all: Settings = settings;
  const features = OPTIONAL.filter((name) => all[name]).map((name) => `resignation with ${name}`);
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
  // The monitor excuses a leader's own pause.
  listenTo<RaftRecords>(
    control,
    { "raft.turn": onTurn, "host.paused": () => leaderships.clear() },
    control.hosts.map(({ name }) => name),
  );
  return bounds;
}
