/**
 * Checks that no response lists the members of an uncommitted configuration. Clients would notice that only if the
 * configuration were rolled back.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { RaftConfigurationRecord, RaftRecords } from "../raft/record.ts";
import { votersIn } from "./group.ts";
import type { ListedMember } from "./member-lists.ts";
import type { EtcdRecords } from "./record.ts";

export class EtcdMembersMonitor implements Monitor<EtcdRecords & RaftRecords> {
  readonly name: string = "etcd.members-committed";
  readonly listens: Monitor<EtcdRecords & RaftRecords>["listens"] = {
    "raft.state": ({ commit, change, configuration }) => {
      this.#commit = Math.max(this.#commit, commit);
      if (this.#indexes.size === 0) this.#note(configuration, 0);
      if (change?.kind === "suffix")
        for (const [i, entry] of change.entries.entries()) this.#note(entry.configuration, change.from + i);
    },
    "etcd.answered": (record, { host }) => {
      const { members }: { members?: readonly ListedMember[] } = "response" in record ? record.response : {};
      if (members === undefined) return;
      const list = listOf(members.map(({ ID, isLearner }) => (isLearner ? `${ID} (learner)` : ID)));
      const index = this.#indexes.get(list);
      if (index === undefined) return;
      this.#judged++;
      if (index <= this.#commit) return;
      const message = `${host} listed the members ${list} of entry ${index}, but the commit index is ${this.#commit}.`;
      this.violations.push({ message, host });
    },
  };
  readonly violations: Violation[] = [];
  /** For each list of members, the lowest index at which it has appeared in any log. */
  readonly #indexes: Map<string, number> = new Map();
  #commit = 0;
  #judged = 0;

  judged(): number {
    return this.#judged;
  }

  #note(configuration: RaftConfigurationRecord | undefined, index: number): void {
    if (configuration === undefined) return;
    const list = listOf(
      [...votersIn(configuration), ...configuration.learners.map((id) => `${id} (learner)`)].map(String),
    );
    if (list !== "") this.#indexes.set(list, Math.min(index, this.#indexes.get(list) ?? index));
  }
}

function listOf(members: readonly string[]): string {
  return [...new Set(members)].sort().join(", ");
}
