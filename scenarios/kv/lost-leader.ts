/**
 * The leader of a changing group stops for good while its members disagree about the configuration. The others must
 * elect a leader and commit again without it. The operator keeps three voters on different hosts in every
 * configuration, so sound survivors are a quorum of each.
 */
import { isSameConfiguration, membersIn } from "../../checkers/raft/configurations.ts";
import type { RaftConfigurationRecord, RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext, Watch } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { type Feature, feature } from "../features.ts";
import { outlasted } from "../floors.ts";

/** An entry enters a joint configuration, leaves it, changes one voter, or changes only learners. */
type Step = "joint" | "final" | "voter" | "learner";

/** A leader's latest configuration entry. */
type Change = { readonly step: Step; readonly index: number; readonly configuration: RaftConfigurationRecord };

/** A change of learners moves no quorum, so it is drawn less often. */
const STEPS: readonly Step[] = ["joint", "joint", "final", "final", "voter", "voter", "learner"];

/** `requires` is what the feature needs of a scenario's own settings. */
export function losesLeader(perMillion: number, requires: Feature["requires"] = {}): Feature {
  const about = "the leader stops for good while a member lacks its latest configuration";
  return feature(perMillion, about, { ...requires, hasFaults: [true], healing: ["core"] });
}

export function lostLeaderChain(settings: { readonly [name: string]: unknown }): FaultChains {
  if (settings["losesLeader"] !== true) return {};
  return {
    lostLeader: STEPS.flatMap((step) => [
      { crashAt: `${step}-appended` },
      { cutAt: `${step}-begun`, crashAt: `${step}-appended` },
      // A commit seldom overtakes a follower by itself.
      { cutAt: `${step}-begun`, crashAt: `${step}-committed` },
      { cutAt: `${step}-begun`, crashAt: `${step}-committed` },
    ]),
  };
}

/**
 * Offers three states of a leader to triggers. It has "begun" a step when it has the entry. The step is "appended"
 * once a peer has the entry too, and "committed" at its commit. These two count only while some member lacks it.
 */
export function withLostLeader(watch: Watch, control: Control, { settings }: ScenarioContext): Watch {
  if (settings["losesLeader"] !== true) return watch;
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
  return { ...watch, counts: () => ({ ...watch.counts?.(), ...outlasted({ "a leader lost in a change": isLost }) }) };
}

/** The configuration entry that a leader has appended in this step. */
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
