/**
 * Tracks the latest state of every member of every Raft group on nested hosts, for fault targets and liveness
 * conditions.
 */
import { isQuorumOf } from "../../checkers/raft/configurations.ts";
import type { RaftStateRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";
import { membersOf } from "../../systems/raft/configuration.ts";
import type { GroupRecords } from "./group-monitors.ts";
import { type LiveNode, settling } from "./settled.ts";

/**
 * The latest state of one member of a group. `boot` is the incarnation number of the parent host in which the member
 * started.
 */
type Member = { record: RaftStateRecord; boot: number; isEnded: boolean };

type Group = {
  /** The members of the group, by Raft member id. */
  readonly members: Map<number, Member>;
  readonly ledTerms: Set<number>;
  readonly missing: ReturnType<typeof settling>;
  /** Sort key of the group: the more recently its leader has committed, the higher the value. */
  commitOrdinal: number;
};

export class GroupStates {
  readonly counts = { groups: 0, leaderChanges: 0, snapshotInstalls: 0 };
  readonly #control: Control;
  readonly #groups: Map<string, Group> = new Map();
  #commitCount = 0;

  constructor(control: Control) {
    this.#control = control;
    listenTo<GroupRecords>(control, {
      "nested/raft.state": ({ label, data }, { incarnation }) => this.#note(this.#groupOf(label), data, incarnation),
      "nested.life": ({ label, incarnation, isAlive }, { host }) => {
        for (const member of isAlive ? [] : (this.#groups.get(label)?.members.values() ?? []))
          if (member.record.host === host && member.record.incarnation === incarnation) member.isEnded = true;
      },
    });
  }

  /**
   * Returns the labels of the groups that have a running member, starting with the group that committed most recently.
   */
  labels(): string[] {
    return [...this.#groups]
      .filter(([label]) => this.running(label).length > 0)
      .sort(([, a], [, b]) => b.commitOrdinal - a.commitOrdinal)
      .map(([label]) => label);
  }

  running(label: string): RaftStateRecord[] {
    const members = [...(this.#groups.get(label)?.members.values() ?? [])];
    return members.filter((member) => this.#isRunning(member)).map(({ record }) => record);
  }

  /**
   * Describes why the group has not recovered after healing, or returns null if it has. Also returns null if too many
   * members are down or damaged to form a quorum.
   */
  missing(label: string): string | null {
    const group = this.#groupOf(label);
    const records = [...group.members.values()].map(({ record }) => record);
    const { configuration } = records.reduce((a, b) => (b.commit > a.commit ? b : a));
    if (configuration === undefined) return null;
    const nodes = new Map<number, LiveNode>();
    for (const id of membersOf(configuration)) {
      const member = group.members.get(id);
      if (member === undefined) continue;
      const { host } = member.record;
      if (this.#control.stateOf(host) === "down" || this.#control.quarantined.has(host)) continue;
      const record = this.#isRunning(member) ? member.record : undefined;
      nodes.set(id, { node: host, record, isSound: !this.#control.host(host).disk.hasLastingHarm });
    }
    // The host of a member that has never started is unknown, so that member counts as available only if all hosts are
    // up and undamaged.
    const isAllUp = this.#control.hosts.every(({ state, disk }) => state !== "down" && !disk.hasLastingHarm);
    const canTakePart = (id: number): boolean => (group.members.has(id) ? nodes.get(id)?.isSound === true : isAllUp);
    return isQuorumOf(configuration, canTakePart) ? group.missing([...nodes.values()]) : null;
  }

  #isRunning({ record: { host }, boot, isEnded }: Member): boolean {
    return !isEnded && this.#control.stateOf(host) !== "down" && this.#control.host(host).incarnationNumber === boot;
  }

  #groupOf(label: string): Group {
    let group = this.#groups.get(label);
    if (group === undefined) {
      const commitOrdinal = -++this.counts.groups;
      group = { members: new Map(), ledTerms: new Set(), missing: settling(Infinity), commitOrdinal };
      this.#groups.set(label, group);
    }
    return group;
  }

  #note(group: Group, record: RaftStateRecord, boot: number): void {
    const { role, term, change } = record;
    const member = group.members.get(record.node);
    const before = member?.record;
    if (member === undefined || change?.kind === "boot")
      group.members.set(record.node, { record, boot, isEnded: false });
    else member.record = record;
    if (role === "leader" && record.commit !== before?.commit) group.commitOrdinal = ++this.#commitCount;
    if (role === "leader" && !group.ledTerms.has(term) && group.ledTerms.add(term).size > 1)
      this.counts.leaderChanges++;
    if (before?.role !== role && (role === "leader" || role === "candidate")) this.#point(role, record);
    if (change?.kind !== "install") return;
    this.counts.snapshotInstalls++;
    this.#point("snapshot-installed", record);
  }

  #point(state: string, { host }: RaftStateRecord): void {
    this.#control.world.point("state", state, this.#control.host(host).incarnation);
  }
}
