/** A replicated state machine on a Raft group. Any member takes commands, reads and changes of the group. */
import type { Host } from "../../sim/host.ts";
import { demand, withFolders } from "../kit/demands.ts";
import { copyOfResult, ReplicaError } from "./replica/calls.ts";
import type { ReplicaMember } from "./replica/group.ts";
import { Member } from "./replica/member.ts";
import type { ReplicaStatus } from "./replica/notices.ts";
import { type JoinOptions, type ReplicaOptions, settingsOf } from "./replica/options.ts";

/** One member of a replicated state machine. Any member accepts commands, reads and changes of the group. */
export type Replica<State, Command, Result> = {
  /**
   * Applies a command of JSON data at most once, and resolves with a copy of what `apply` returned. Rejects with what
   * `apply` threw, or with ReplicaError. A TypeError reports a command that is not JSON data and was not applied, or a
   * result that `structuredClone` cannot copy, whose command was applied.
   */
  submit(command: Command): Promise<Result>;
  /** A linearizable read. Resolves with a copy of the result. `query` must be synchronous and change nothing. */
  read<T>(query: (state: State) => T): Promise<T>;
  /** The name of the leader, as far as this member knows. */
  leader(): string | null;
  /** Begins to hand the leadership over. False unless this member leads, `to` is another, and no transfer is under way. */
  transferLeadership(to: string): boolean;
  /**
   * Returns a copy of the query's result on this member's own state, at once and without a quorum. It may be stale,
   * and after a restart older than an earlier one. Throws ReplicaError if this member serves no calls.
   */
  readLocal<T>(query: (state: State) => T): T;
  /** What this member knows now. */
  status(): ReplicaStatus;
  /**
   * Calls the listener with the present status, and then after each change, in a later event. Only notices that differ
   * in nothing but `applied` are merged. An error of the listener is logged. Returns a function that unsubscribes.
   */
  subscribe(listener: (status: ReplicaStatus) => unknown): () => void;
  /** The group, as far as this member has applied its changes. After a `read`, the list is up to date. */
  members(): ReplicaMember[];
  /**
   * Adds a host that was started with `join` and an empty folder. Resolves when it has caught up and votes. Like the
   * next two methods, it needs `canChange`, and rejects with ReplicaError, or with RangeError for an invalid name.
   */
  addMember(name: string): Promise<void>;
  /** Removes a member, which may be down, the leader or this one. Resolves when the group no longer counts it. */
  removeMember(name: string): Promise<void>;
  /**
   * Gives a member's place to the empty or damaged disk with which its host now waits, and erases that folder. Resolves
   * when the new disk votes.
   */
  replaceMember(name: string): Promise<void>;
  /**
   * Refuses new calls, and for at most two election timeouts lets open calls end and hands the leadership over. Resolves
   * when all calls have settled, and the port and the folder are free. The host stays a member of the group.
   */
  stop(): Promise<void>;
};

/**
 * Recovers this member from the host's disk and joins its group. Rejects with RangeError for invalid options. It also
 * resolves for a member that cannot take part yet, whose `status` has the reason.
 */
export async function startReplica<State, Command, Result>(
  host: Host,
  options: ReplicaOptions<State, Command, Result> | JoinOptions<State, Command, Result>,
): Promise<Replica<State, Command, Result>> {
  const settings = settingsOf(host, options);
  const member = new Member(host, settings, options);
  await withFolders(host, [settings.folder], () => member.start());
  const { calls, machine, group, requests, notices } = member;
  return {
    submit: (command) => machine.submit(command),
    read: (query) => calls.read(() => query(machine.state)),
    leader: () => member.status().leader,
    transferLeadership: (to) => {
      const seat = machine.roster.seats.find(({ name, isLeaving }) => name === to && !isLeaving);
      return seat !== undefined && (member.node?.transferLeadership(seat.id) ?? false);
    },
    readLocal: (query) => {
      demand(typeof query === "function", "query", "a function", query);
      if (member.obstacle !== null) throw new ReplicaError("unavailable", member.obstacle);
      return copyOfResult(query(machine.state), true);
    },
    status: () => member.status(),
    subscribe: (listener) => notices.subscribe(listener),
    members: () => group.members(),
    addMember: (name) => requests.change({ kind: "add", name }),
    removeMember: (name) => requests.change({ kind: "remove", name }),
    replaceMember: (name) => requests.change({ kind: "replace", name }),
    stop: () => member.stop(),
  };
}
