/**
 * Implements `startReplica`: a replicated state machine on a Raft group. Any member accepts commands, reads and
 * membership changes.
 */
import type { Host } from "../../sim/host.ts";
import { demand, withFolders } from "../kit/demands.ts";
import { untilHostEnds } from "../kit/host-end.ts";
import { demandTransport } from "./replica/addresses.ts";
import { type CallOptions, optionsOf, type SubmitOptions } from "./replica/call-options.ts";
import type { ReplicaBackup } from "./replica/backup.ts";
import { copyOfResult, ReplicaError } from "./replica/calls.ts";
import type { ReplicaMember } from "./replica/group.ts";
import { healthOf, type ReplicaHealth } from "./replica/health.ts";
import { takeBackup } from "./replica/live-backup.ts";
import { HOST_ENDED, Member } from "./replica/member.ts";
import type { ReplicaStatus } from "./replica/notices.ts";
import {
  type GivenOptions,
  type JoinOptions,
  type MachineDefinition,
  type ReplicaOptions,
  type Settings,
  type WithVersion,
  settingsOf,
} from "./replica/options.ts";
import type { AppliedEvent } from "./replica/watchers.ts";

/** One member of a replicated state machine. Any member accepts commands, reads and membership changes. */
export type Replica<State, Command, Result> = {
  /**
   * Applies a command of JSON data at most once, and resolves with a copy of what `apply` returned. If `apply` throws,
   * it rejects with that error. With `options.client` and `options.sequence`, the call can be repeated safely.
   *
   * @throws {ReplicaError} With the code "indeterminate" if the command may or may not take effect. With "unavailable",
   * "too-large" or "refused" if this call certainly has no effect. "refused" means that the client has used the sequence
   * number for another command.
   * @throws {RangeError} If an option is invalid.
   * @throws {TypeError} If the command is not JSON data and was not applied, or if it was applied but `structuredClone`
   * cannot copy its result.
   */
  submit(command: Command, options?: SubmitOptions): Promise<Result>;
  /** `submit` without options. This signature lets the method be a callback, as for `map`. */
  submit(command: Command): Promise<Result>;
  /**
   * Performs a linearizable read, and resolves with a copy of the query's result. `query` must be synchronous, and must
   * not change the state.
   *
   * @throws {ReplicaError} With the code "unavailable" if no leader confirms the read within `timeoutUs`, or this
   * member is not serving calls.
   */
  read<T>(query: (state: State) => T, options?: CallOptions): Promise<T>;
  /** `read` without options. This signature lets the method be a callback, as for `map`. */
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
   * result may be stale, and after a restart even older than an earlier result.
   *
   * @throws {ReplicaError} With the code "unavailable" if this member is not serving calls.
   */
  readLocal<T>(query: (state: State) => T): T;
  /**
   * Takes a backup that has every command that was acknowledged before this call. The member encodes the state as for
   * a snapshot, and applies no command meanwhile, so call it on a follower if the state is large.
   *
   * @throws {ReplicaError} As `read` does.
   * @throws {TypeError} If the state is not JSON data at the moment, and there is no `stateCodec`.
   */
  backup(): Promise<ReplicaBackup>;
  /** Returns this member's current role, leader, term and applied index. */
  status(): ReplicaStatus;
  /**
   * Returns the commit index, the sizes of the log and the snapshot, and each member's lag and last contact. Changes of
   * these figures cause no notification. Call it on the leader to get the figures of all members.
   */
  health(): ReplicaHealth;
  /**
   * Calls the listener with the current status, and then after each change, always in a later event. Consecutive
   * notifications are merged only if they differ in nothing but `applied`. Errors of the listener are logged. Returns a
   * function that unsubscribes.
   */
  subscribe(listener: (status: ReplicaStatus) => unknown): () => void;
  /**
   * Calls the listener for each command that this member applies from now on: once, in log order, and in a later event.
   * If the listener returns a promise, its next call waits for that. It gets a notice with `isSnapshot` in place of
   * commands that a snapshot has replaced, or that exceed its backlog of 100,000 commands or 64 MiB. Errors of the
   * listener are logged. Returns a function that unsubscribes.
   */
  onApplied(listener: (event: AppliedEvent<Command, Result>) => unknown): () => void;
  /**
   * Returns the members of the group, according to the changes that this member has applied. Directly after a `read`,
   * the list is up to date.
   */
  members(): ReplicaMember[];
  /**
   * Adds a host that was started with `join` and an empty folder. Resolves when the host has caught up and is a voter.
   * It requires `canChange`. `removeMember` and `replaceMember` have the same requirement and the same errors.
   *
   * @throws {ReplicaError} With the code "indeterminate" if the change may still complete. Otherwise the group has not
   * changed: "unavailable" means that a retry may succeed, and "refused" that it will not.
   * @throws {RangeError} If the name is invalid.
   */
  addMember(name: string, options?: CallOptions): Promise<void>;
  /** `addMember` without options. This signature lets the method be a callback, as for `map`. */
  addMember(name: string): Promise<void>;
  /**
   * Removes a member, which may be down, the leader, or this member itself. Resolves when it is no longer in the
   * group's configuration.
   */
  removeMember(name: string, options?: CallOptions): Promise<void>;
  /** `removeMember` without options. This signature lets the method be a callback, as for `map`. */
  removeMember(name: string): Promise<void>;
  /**
   * Replaces a member whose disk is lost or damaged, and whose host is waiting to rejoin. That host erases its folder
   * and joins under a new id. Resolves when it is a voter again.
   */
  replaceMember(name: string, options?: CallOptions): Promise<void>;
  /** `replaceMember` without options. This signature lets the method be a callback, as for `map`. */
  replaceMember(name: string): Promise<void>;
  /**
   * Stops this replica. It refuses new calls, and waits up to two election timeouts for pending calls to end and for
   * its leadership to be transferred. Resolves when all calls have settled, and the port and the folder are free. The
   * host stays a member of the group.
   */
  stop(): Promise<void>;
};

/** Starts a member whose state machine declares a version, so that a changed `apply` can be deployed safely. */
export function startReplica<State, Command, Result>(
  host: Host,
  options:
    | WithVersion<ReplicaOptions<State, Command, Result>, State, Command, Result>
    | WithVersion<JoinOptions<State, Command, Result>, State, Command, Result>,
): Promise<Replica<State, Command, Result>>;
/**
 * Starts a member of a replicated state machine: recovers its state from the host's disk, and joins its group. It also
 * resolves if the member cannot participate yet, and `status()` then gives the reason.
 *
 * @throws {RangeError} If an option is invalid, or the folder is already in use on this host.
 * @throws {ReplicaError} With the code "refused" if a command throws in the replay of the log, although it had
 * succeeded before.
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { startReplica } from "seedbed/raft";
 *
 * export const member: Program = async (host) => {
 *   const replica = await startReplica(host, {
 *     members: ["n1", "n2", "n3"],
 *     port: 7000,
 *     initial: () => ({ total: 0 }),
 *     apply: (state, amount: number) => (state.total += amount),
 *   });
 *   await replica.submit(5);
 *   host.log(`The total is ${await replica.read((state) => state.total)}.`);
 * };
 * ```
 */
export function startReplica<State, Command, Result>(
  host: Host,
  options: ReplicaOptions<State, Command, Result> | JoinOptions<State, Command, Result>,
): Promise<Replica<State, Command, Result>>;
export async function startReplica<State, Command, Result>(
  host: Host,
  options: GivenOptions<State, Command, Result>,
): Promise<Replica<State, Command, Result>> {
  const member = await startMember(host, settingsOf(host, options), options);
  return replicaOf(host, member);
}

/** Starts a member with validated options. The KV store uses it directly, to supply the format of its commands. */
export async function startMember<State, Command>(
  host: Host,
  settings: Settings,
  options: MachineDefinition<State, Command>,
): Promise<Member<State, Command>> {
  demandTransport(host, settings);
  const member = new Member(host, settings, options);
  const start = (): Promise<void> => withFolders(host, [settings.folder], () => member.start());
  await untilHostEnds(host, start, () => throwEnded(false));
  const { machine } = member;
  if (machine.hasFailedReplay) {
    await member.stop();
    throw new ReplicaError("refused", machine.problem!);
  }
  machine.checkReplay(host);
  member.watchHost();
  return member;
}

/** Returns the public interface of a member. */
export function replicaOf<State, Command, Result>(
  host: Host,
  member: Member<State, Command>,
): Replica<State, Command, Result> {
  // These wrappers reject a call if the host ends. A write that has begun may still take effect.
  const reading = <T>(call: () => Promise<T>): Promise<T> => untilHostEnds(host, call, () => throwEnded(false));
  const writing = <T>(call: () => Promise<T>): Promise<T> => untilHostEnds(host, call, throwEnded);
  const { calls, machine, group, requests, notices } = member;
  const change = (kind: "add" | "remove" | "replace") => (name: string, given?: CallOptions) =>
    writing(() => requests.change({ kind, name }, optionsOf(given)));
  return {
    submit: (command: Command, given?: SubmitOptions) => writing(() => machine.submit(command, optionsOf(given))),
    read: <T>(query: (state: State) => T, given?: CallOptions) =>
      reading(() => calls.read(() => query(machine.state), optionsOf(given))),
    leader: () => member.status().leader,
    transferLeadership: (to) => {
      const seat = machine.roster.seats.find(({ name, isLeaving }) => name === to && !isLeaving);
      if (seat === undefined || host.lifetime?.hasEnded === true) return false;
      return member.node?.transferLeadership(seat.id) ?? false;
    },
    readLocal: (query) => {
      demand(typeof query === "function", "query", "a function", query);
      if (member.problem !== null) throw new ReplicaError("unavailable", member.problem);
      return copyOfResult(query(machine.state), true);
    },
    backup: () => reading(() => takeBackup(host, member)),
    status: () => member.status(),
    health: () => healthOf(member, host.clock.monotonicUs()),
    subscribe: (listener) => notices.subscribe(listener),
    onApplied: (listener) => machine.watchers.add({ host, listener, appliedIndex: () => member.status().applied }),
    members: () => group.members(),
    addMember: change("add"),
    removeMember: change("remove"),
    replaceMember: change("replace"),
    stop: () =>
      untilHostEnds(
        host,
        () => member.stop(),
        () => undefined,
      ),
  };
}

/** Throws the error of a call whose host has ended. */
function throwEnded(mayTakeEffect: boolean): never {
  if (mayTakeEffect) throw new ReplicaError("indeterminate", `The call may or may not take effect. ${HOST_ENDED}`);
  throw new ReplicaError("unavailable", HOST_ENDED);
}
