/**
 * The kv-operator scenario, in which an operator replaces members of the etcd store. A voter that is wiped, damaged
 * beyond repair or quarantined must eventually be removed and replaced.
 */
import { EtcdMembersMonitor } from "../../checkers/etcd/members-monitor.ts";
import type { RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, Scenario } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Listing } from "../listed.ts";
import { listed } from "./index.ts";
import { type EtcdVariant, etcdScenario } from "./base.ts";
import { ClusterOperator, VOTERS } from "./cluster-operator.ts";
import { runOperatedHost } from "./operated-host.ts";
import { watchEtcd } from "./watch.ts";
import { etcdOperations } from "./workload.ts";
import { mergeWatches } from "../../run/merge-watches.ts";

/**
 * Time allowed for replacing a lost voter. It covers the operator's timeouts for that voter and a few learners, and a
 * snapshot transfer in small chunks.
 */
const REPLACED_US_MAX = 30_000_000;

export const kvOperator: Scenario = etcdScenario({
  ...listed("kv-operator"),
  ...operatedVariant({ movesMembers: false }),
});

/**
 * Returns the options that the etcd scenarios with an operator share. With `movesMembers`, the operator also changes
 * the members' URLs.
 */
export function operatedVariant({
  movesMembers,
}: {
  readonly movesMembers: boolean;
}): Omit<EtcdVariant, keyof Listing> {
  return {
    settings: {
      nodes: { kind: "choice", of: [5], about: "hosts, three of which form the initial group" },
      hasPreVote: { kind: "choice", of: [true], about: "a removed member cannot raise the term" },
      hasCheckQuorum: { kind: "choice", of: [true], about: "a member with a live leader ignores a removed member" },
      hasRepair: { kind: "boolean", truePerMillion: 0, about: "no effect: a damaged member is replaced" },
      healing: {
        kind: "choice",
        of: ["all"],
        about: "all hosts are healed, because a majority of hosts may not be a majority of the group",
      },
    },
    founders: VOTERS,
    node: runOperatedHost,
    operations: etcdOperations,
    operate: (host, context) => {
      if (host.name !== context.clients[0]) return null;
      const operator = new ClusterOperator(host, context, movesMembers);
      host.spawn("operator", () => operator.run());
      return () => operator.notice();
    },
    watch: (control, context, options) => {
      const watch = watchEtcd(control, context, options, VOTERS, !movesMembers);
      const { monitors } = watchMonitors(control, context.nodes, options, [new EtcdMembersMonitor()]);
      return mergeWatches({ eventually: [votersReplaced(control)] }, watch, { monitors });
    },
  };
}

function votersReplaced(control: Control): Eventually {
  const members = new Map<number, RaftStateRecord>();
  let leader: RaftStateRecord | null = null;
  listenTo<RaftRecords>(control, {
    "raft.state": (record) => {
      members.set(record.node, record);
      if (record.role === "leader" && record.term >= (leader?.term ?? 0)) leader = record;
    },
  });
  const isRunning = (id: number): boolean => {
    const { host, incarnation } = members.get(id) ?? {};
    if (host === undefined || control.quarantined.has(host)) return false;
    return control.stateOf(host) !== "down" && control.host(host).incarnationNumber === incarnation;
  };
  const pending = (): string | null => {
    const voters = leader?.configuration?.voters ?? [];
    const lost = voters.find((id) => !isRunning(id));
    if (lost !== undefined) return `member ${lost} is lost, and still a voter`;
    const learner = leader?.configuration?.learners.find(isRunning);
    if (learner !== undefined) return `member ${learner} is still a learner`;
    return voters.length < VOTERS ? `the group has ${voters.length} voters` : null;
  };
  return { name: "voters-replaced", withinUs: REPLACED_US_MAX, pending };
}
