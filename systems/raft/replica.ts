/**
 * Implements `startReplica`: a replicated state machine on a Raft group. Any member accepts commands, reads and
 * membership changes.
 */
import type { Host } from "../../sim/host.ts";
import { demand, withFolders } from "../kit/demands.ts";
import { copyOfResult, ReplicaError } from "./replica/calls.ts";
import type { ReplicaMember } from "./replica/group.ts";
import { Member } from "./replica/member.ts";
import type { ReplicaStatus } from "./replica/notices.ts";
import { type JoinOptions, type ReplicaOptions, settingsOf } from "./replica/options.ts";

/** One member of a replicated state machine. Any member accepts commands, reads and membership changes. */
export type Replica<State, Command, Result> = {
  /**
   * Applies a command of JSON data at most once, and resolves with a copy of what `apply` returned. Rejects with what
   * `apply` threw, or with ReplicaError. A TypeError means either that the command is not JSON data and was not
   * applied, or that it was applied but `structuredClone` cannot copy its result.
   */
  submit(command: Command): Promise<Result>;
  /**
   * Performs a linearizable read, and resolves with a copy of the query's result. `query` must be synchronous, and must
   * not change the state.
   */
  read<T>(query: (state: State) => T): Promise<T>;
  /** Returns the host name of the leader, or null if this member knows none. */
  leader(): string | null;
  /**
   * Starts to transfer the leadership to the member named `to`. Returns false unless this member leads, `to` is another
   * voter, and no transfer is in progress.
   */
  transferLeadership(to: string): boolean;
  /**
   * Runs the query on this member's local state, without contacting a quorum, and returns a copy of the result. The
   * result may be stale, and after a restart even older than an earlier result. Throws ReplicaError if this member is
   * not serving calls.
   */
  readLocal<T>(query: (state: State) => T): T;
  /** Returns this member's current role, leader, term and applied index. */
  status(): ReplicaStatus;
  /**
   * Calls the listener with the current status, and then after each change, always in a later event. Consecutive
   * notifications are merged only if they differ in nothing but `applied`. Errors of the listener are logged. Returns a
   * function that unsubscribes.
   */
  subscribe(listener: (status: ReplicaStatus) => unknown): () => void;
  /**
   * Returns the members of the group, according to the changes that this member has applied. Directly after a `read`,
   * the list is up to date.
   */
  members(): ReplicaMember[];
  /**
   * Adds a host that was started with `join` and an empty folder. Resolves when the host has caught up and is a voter.
   * Like `removeMember` and `replaceMember`, it requires `canChange`, and rejects with ReplicaError, or with RangeError
   * for an invalid name.
   */
  addMember(name: string): Promise<void>;
  /**
   * Removes a member, which may be down, the leader, or this member itself. Resolves when it is no longer in the
   * group's configuration.
   */
  removeMember(name: string): Promise<void>;
  /**
   * Replaces a member whose disk is lost or damaged, and whose host is waiting to rejoin. That host erases its folder
   * and joins under a new id. Resolves when it is a voter again.
   */
  replaceMember(name: string): Promise<void>;
  /**
   * Stops this replica. It refuses new calls, and waits up to two election timeouts for pending calls to end and for
   * its leadership to be transferred. Resolves when all calls have settled, and the port and the folder are free. The
   * host stays a member of the group.
   */
  stop(): Promise<void>;
};

/**
 * Starts a member of a replicated state machine: recovers its state from the host's disk, and joins its group. Rejects
 * with RangeError for invalid options. It also resolves if the member cannot participate yet, and `status()` then gives
 * the reason.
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
      if (member.problem !== null) throw new ReplicaError("unavailable", member.problem);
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
