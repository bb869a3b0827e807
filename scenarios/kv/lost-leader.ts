/**
 * A fault chain that stops the leader permanently during a membership change, while the members disagree about the
 * configuration. The other members must elect a leader and commit again. The operator keeps three voters on different
 * hosts in every configuration, so the undamaged survivors are a quorum of each.
 */
import { isSameConfiguration, membersIn } from "../../checkers/raft/configurations.ts";
import type { RaftConfigurationRecord, RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Watch } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { type Feature, feature, has } from "../features.ts";
import { outlasted } from "../floors.ts";
import type { KvExtension } from "./settings.ts";

/**
 * The kind of a configuration entry: it enters a joint configuration, leaves it ("final"), changes one voter, or
 * changes only learners.
 */
type Step = "joint" | "final" | "voter" | "learner";

/** The latest configuration entry that a leader has appended: its kind, its log index and its configuration. */
type Change = { readonly step: Step; readonly index: number; readonly configuration: RaftConfigurationRecord };

/**
 * The kinds of configuration entry at which the leader is stopped, repeated by weight. A change of learners affects no
 * quorum, so it is drawn less often.
 */
const STEPS: readonly Step[] = ["joint", "joint", "final", "final", "voter", "voter", "learner"];

const CHAINS: FaultChains = {
  lostLeader: STEPS.flatMap((step) => [
    { crashAt: `${step}-appended` },
    { cutAt: `${step}-begun`, crashAt: `${step}-appended` },
    // Cut the network first, because otherwise the leader seldom commits an entry that some follower still lacks.
    { cutAt: `${step}-begun`, crashAt: `${step}-committed` },
    { cutAt: `${step}-begun`, crashAt: `${step}-committed` },
  ]),
};

/** `requires` lists the values that the feature needs of the scenario's other settings. */
export function lostLeader(perMillion: number, requires: Feature["requires"] = {}): KvExtension {
  const about = "the leader stops for good while a member lacks its latest configuration";
  return {
    settings: { losesLeader: feature(perMillion, about, { ...requires, hasFaults: [true], healing: ["core"] }) },
    isOn: has("losesLeader"),
    episodes: () => CHAINS,
    start: (control) => ({ watch: () => watchChanges(control) }),
  };
}

/**
 * Reports the leader's progress with a configuration entry as states that fault triggers can wait for. The entry is
 * "begun" when the leader has it, "appended" when a peer has it too, and "committed" at its commit. The last two are
 * reported only while some member lacks the entry.
 */
function watchChanges(control: Control): Watch {
  const states = new Map<number, RaftStateRecord>();
  let leading: { readonly leader: RaftStateRecord; readonly change: Change; hasSpread: boolean } | null = null;
  let isLost = false;
  const offer = (name: string, { host, incarnation }: RaftStateRecord): void => {
    if (control.stateOf(host) === "down" || control.host(host).incarnationNumber !== incarnation) return;
    control.world.point("state", name, control.host(host).incarnation);
    isLost ||= control.stateOf(host) === "down";
  };
  const holds = (node: number, { configuration }: Change): boolean => {
    const own = states.get(node)?.configuration;
    return own !== undefined && isSameConfiguration(own, configuration);
  };
  const onState = (record: RaftStateRecord): void => {
    const before = states.get(record.node)?.configuration;
    states.set(record.node, record);
    if (leading !== null) {
      const { leader, change } = leading;
      const isOwn = record.node === leader.node && record.term === leader.term && record.role === "leader";
      const isUneven = membersIn(change.configuration).some((node) => !holds(node, change));
      if (isOwn && record.commit >= change.index) {
        leading = null;
        if (isUneven) offer(`${change.step}-committed`, leader);
      } else if (record.node !== leader.node && !leading.hasSpread && holds(record.node, change)) {
        leading.hasSpread = true;
        if (isUneven) offer(`${change.step}-appended`, leader);
      }
    }
    const change = before === undefined ? null : changeIn(record, before);
    if (change === null) return;
    leading = { leader: record, change, hasSpread: false };
    offer(`${change.step}-begun`, record);
  };
  listenTo<RaftRecords>(control, { "raft.state": onState });
  return { counts: () => outlasted({ "a leader lost in a change": isLost }) };
}

/** Returns the last configuration entry that a leader appended in the given state record, or null if there is none. */
function changeIn({ role, change }: RaftStateRecord, before: RaftConfigurationRecord): Change | null {
  if (role !== "leader" || change?.kind !== "suffix") return null;
  const offset = change.entries.findLastIndex((entry) => entry.configuration !== undefined);
  const configuration = change.entries[offset]?.configuration;
  if (configuration === undefined) return null;
  return { step: stepBetween(before, configuration), index: change.from + offset, configuration };
}

function stepBetween(before: RaftConfigurationRecord, after: RaftConfigurationRecord): Step {
  if (after.outgoing.length > 0) return "joint";
  if (before.outgoing.length > 0) return "final";
  return before.voters.length === after.voters.length ? "learner" : "voter";
}
