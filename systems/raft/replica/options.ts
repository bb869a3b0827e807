/** The options of `startReplica`, and their validation. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host } from "../../../sim/host.ts";
import { demand, demandLike, isPort, withOverrides } from "../../kit/demands.ts";
import {
  checkRaftOptions,
  fittedToTransport,
  OPTIONAL_NAMES,
  RAFT_DEFAULTS,
  type RaftOptions,
  SNAPSHOT_BYTES_MAX,
} from "../options.ts";
import type { PieceCodec, StateCodec } from "../pieces.ts";
import { jsonState } from "../replica-json.ts";
import { type Advice, REPLICA_ADVICE } from "./advice.ts";
import { type ApplyContext, VERSION_MAX } from "./versions.ts";
import type { CommandFormat } from "./command-format.ts";
import { decodeBackup, type Restore } from "./backup.ts";

/** The options of `startReplica`. */
export type ReplicaOptions<State, Command, Result> = {
  /**
   * The host names of the group's initial members. The list must be the same, in the same order, on each of them and at
   * every boot, even after membership changes. A member stays out of the group if the list contradicts its disk.
   */
  readonly members: readonly string[];
  /**
   * Enables `addMember`, `removeMember` and `replaceMember`. A member whose disk is lost or damaged then waits to be
   * replaced. It requires `hasPreVote` and `hasCheckQuorum`, and cannot be combined with `hasRepair`. Default: false.
   */
  readonly canChange?: boolean;
  /** The port for traffic between the members. It is the same on every member. */
  readonly port: number;
  /**
   * The bytes of a backup, from which a new group takes its initial state instead of from `initial`. Give every initial
   * member the same backup, an empty folder and `isClusterFirst`. Later boots may keep this option. A member refuses to
   * participate if its folder belongs to a group that was not restored from this backup.
   */
  readonly restore?: Uint8Array;
  /**
   * Returns the initial state: an object or array of JSON data, unless `stateCodec` is given. A new group stores its
   * first leader's result, and all members start from that.
   */
  readonly initial: () => State;
  /**
   * Applies a command by changing the state in place, and returns a result. It must be synchronous and deterministic,
   * so put times and random values in the command. If it throws, its earlier changes remain, so validate the command
   * first. After a restart, it replays the log before `startReplica` resolves, so it must work without the replica.
   * If a command throws in that replay although it had succeeded, `startReplica` rejects.
   */
  readonly apply: (state: State, command: Command) => Result;
  /**
   * Serializes a state that is not JSON data. A decoded state must behave like its original. Beyond JSON, the default
   * codec preserves objects that `apply` has put in several places, objects without a prototype, `undefined` and -0.
   */
  readonly stateCodec?: StateCodec<State>;
  /** How long `submit`, `read` and membership changes keep retrying before they reject. Default: 5 s. */
  readonly timeoutUs?: number;
  /**
   * The folder of the replica's files, directly below the root of the host's disk. Default: "/raft". Two groups on one
   * host need different folders and ports.
   */
  readonly folder?: string;
  /** Raft options that override `REPLICA_DEFAULTS`. */
  readonly raft?: Partial<RaftOptions>;
};

/**
 * The options of `startReplica` for a member that is added to a running group. They imply `canChange`.
 *
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { startReplica } from "seedbed/raft";
 *
 * // The program of n4. It joins when a member that has `canChange` calls `addMember("n4")`.
 * export const newcomer: Program = async (host) => {
 *   await startReplica(host, {
 *     join: ["n1", "n2", "n3"],
 *     port: 7000,
 *     initial: () => ({ total: 0 }),
 *     apply: (state, amount: number) => (state.total += amount),
 *   });
 * };
 * ```
 */
export type JoinOptions<State, Command, Result> = Omit<
  ReplicaOptions<State, Command, Result>,
  "members" | "restore"
> & {
  /**
   * The host names of some current members. A host with an empty disk waits until it is added by a group that contains
   * one of them. Later boots may keep this option.
   */
  readonly join: readonly string[];
};

/** The options that `startReplica` and `backUpFolder` take for a state machine that declares a version. */
export type VersionOptions<State, Command, Result> = {
  /**
   * The version of this code's state machine, an integer up to 65535. Raise it whenever `apply` changes its behaviour.
   * The group moves to a version once all voters have it, and a member with a lower version then stops serving. See
   * docs/libraries/raft-operations.md. Code without this option has version 0.
   */
  readonly version: number;
  /**
   * Converts the state in place from version `to - 1` to version `to`, at the log entry with which the group moves. It
   * must be synchronous and deterministic, and the leader first tries it on a copy.
   */
  readonly upgrade?: (state: State, to: number) => void;
  /** Applies a command, like the `apply` of ReplicaOptions. Its third argument has the group's version. */
  readonly apply: (state: State, command: Command, context: ApplyContext) => Result;
};

/** The type `Options` for a state machine that declares a version. */
export type WithVersion<Options, State, Command, Result> = Omit<Options, "apply"> &
  VersionOptions<State, Command, Result>;

/** The options that define a state machine, which declares a version or not. */
export type MachineOptions<State, Command, Result> = Pick<
  ReplicaOptions<State, Command, Result>,
  "initial" | "stateCodec"
> &
  (
    | VersionOptions<State, Command, Result>
    | (Pick<ReplicaOptions<State, Command, Result>, "apply"> & {
        readonly version?: undefined;
        readonly upgrade?: undefined;
      })
  );

/** The definition of a state machine. Only built-in systems, such as the KV store, set `format` and `pieceCodec`. */
export type MachineDefinition<State, Command> = MachineOptions<State, Command, unknown> & {
  readonly format?: CommandFormat<State, Command>;
  /** A piecewise form of `stateCodec`. Both must use the same encoding. */
  readonly pieceCodec?: PieceCodec<State>;
};

/** The options of any signature of `startReplica`. */
export type GivenOptions<State, Command, Result> = Omit<ReplicaOptions<State, Command, Result>, "apply" | "members"> &
  MachineOptions<State, Command, Result> & { readonly members?: readonly string[]; readonly join?: readonly string[] };

/** The default Raft options of `startReplica`. The transport "connections" is TCP. */
export const REPLICA_DEFAULTS: RaftOptions = {
  ...RAFT_DEFAULTS,
  transport: "connections",
  electionTimeoutUsMin: 400_000,
  electionTimeoutUsMax: 800_000,
  snapshotThresholdEntries: 10_000,
  snapshotKeepEntries: 1_000,
  snapshotThresholdBytes: 16_777_216,
  hasGrowingSnapshotThreshold: true,
  largeSnapshotBytes: 4_194_304,
  snapshotBytesMax: SNAPSHOT_BYTES_MAX,
  batchBytesMax: 262_144,
  chunkBytes: 262_144,
  hasCommitNotices: true,
  segmentBytes: 4_194_304,
};

/**
 * The default of `snapshotBytesPerEntry`. With this value, snapshots add a few percent to the processor time per
 * command.
 */
const SNAPSHOT_BYTES_PER_ENTRY = 256;

/**
 * Returns the defaults that suit the user's Raft options. A snapshot threshold grows with the state only if the user
 * has not set that threshold. Batches of entries and snapshot chunks stay small on the datagram transport, because one
 * lost fragment loses the whole message.
 */
function defaultsFor(given: Partial<RaftOptions> | undefined): RaftOptions {
  const { batchBytesMax, chunkBytes } = RAFT_DEFAULTS;
  return {
    ...REPLICA_DEFAULTS,
    ...(given?.snapshotThresholdEntries === undefined && { snapshotBytesPerEntry: SNAPSHOT_BYTES_PER_ENTRY }),
    ...(given?.snapshotThresholdBytes !== undefined && { hasGrowingSnapshotThreshold: false }),
    ...(given?.transport === "datagrams" && { batchBytesMax, chunkBytes }),
  };
}

/** Validates the option `raft`, and fills in the defaults. Throws RangeError for an invalid option. */
export function raftOptionsOf(given: Partial<RaftOptions> | undefined): RaftOptions {
  const overridden = withOverrides(defaultsFor(given), given);
  demandLike("options.raft", overridden, REPLICA_DEFAULTS);
  const raft = fittedToTransport(overridden);
  const { cluster, transport } = raft;
  demand(cluster <= 0xffff_ffff, "options.raft.cluster", "an integer below 2^32", cluster);
  const isKnown = transport === "datagrams" || transport === "connections";
  demand(isKnown, "options.raft.transport", '"datagrams" or "connections"', transport);
  checkRaftOptions(raft);
  return raft;
}

/** The validated options of a replica, without those that define its state machine. */
export type Settings = {
  /** The host names in `options.members`, or null if the replica was started with `join`. */
  readonly members: readonly string[] | null;
  /** The host names in `options.members` or `options.join`, whichever was given. */
  readonly contacts: readonly string[];
  readonly canChange: boolean;
  readonly port: number;
  readonly folder: string;
  readonly timeoutUs: number;
  readonly raft: RaftOptions;
  /** The contents of `options.restore`, or null without that option. */
  readonly restore: Restore | null;
  readonly advice: Advice;
  /**
   * All hosts of a KV store whose membership may have changed under release 0.11.0. That release stored no host names:
   * the member `id` ran on `earlierHosts[(id - 1) % earlierHosts.length]`.
   */
  readonly earlierHosts?: readonly string[];
};

/**
 * Maximum number of members in a group that can change. With this limit and that on the length of names, a list of all
 * members fits in a datagram.
 */
export const MEMBERS_MAX = 64;
const NAME_LENGTH_MAX = 255;

/** Validates the options of `startReplica`, and fills in the defaults. Throws RangeError for invalid options. */
export function settingsOf<State, Command, Result>(
  host: Host,
  options: GivenOptions<State, Command, Result>,
): Settings {
  demand(Object(options) === options, "options", "an object", options);
  const isJoining = options.join !== undefined;
  demandLike("options", options, { [isJoining ? "join" : "members"]: [""], initial: Function, apply: Function });
  const { port, apply, stateCodec = jsonState<State>(), timeoutUs = 5_000_000, folder = "/raft" } = options;
  demandLike("options.stateCodec", stateCodec, jsonState());
  const raft = raftOptionsOf(options.raft);
  const names = "members join canChange port restore initial apply version upgrade stateCodec timeoutUs folder raft";
  refuseUnknown("The replica", options, { names });
  refuseUnknown("options.raft", raft, { defaults: RAFT_DEFAULTS, names: OPTIONAL_NAMES });
  demand(isPort(port), "options.port", "an integer from 1 to 65535", port);
  demand(apply.constructor.name === "Function", "options.apply", "a synchronous function", apply);
  checkVersion(options);
  const contacts = [...(options.join ?? options.members!)];
  if (!isJoining && (!contacts.includes(host.name) || new Set(contacts).size < contacts.length)) {
    const rule = `The members must be distinct and include this host, ${host.name}: ${contacts.join(", ")}.`;
    throw new RangeError(`${rule} A host that is added later has the option join instead.`);
  }
  if (!Number.isSafeInteger(timeoutUs) || timeoutUs < 1)
    throw new RangeError(`timeoutUs is ${timeoutUs}: it has to be an integer from 1.`);
  const { canChange = isJoining } = options;
  demand(typeof canChange === "boolean", "options.canChange", "a boolean", canChange);
  if (isJoining) {
    demand(options.members === undefined, "options.members", "none together with join", options.members);
    if (options.restore !== undefined)
      throw new RangeError("options.restore founds a group, so it needs members, not join.");
    demand(canChange, "options.canChange", "true together with join", canChange);
  }
  if (canChange) {
    demandNames(isJoining ? "options.join" : "options.members", contacts);
    demandChangeable(raft);
  }
  const restore = options.restore === undefined ? null : decodeBackup(options.restore);
  return {
    members: isJoining ? null : contacts,
    contacts,
    canChange,
    port,
    folder,
    timeoutUs,
    raft,
    restore,
    advice: REPLICA_ADVICE,
  };
}

function checkVersion({
  version,
  upgrade,
}: {
  readonly version?: number | undefined;
  readonly upgrade?: unknown;
}): void {
  const isVersion = version === undefined || (Number.isInteger(version) && version >= 0 && version <= VERSION_MAX);
  demand(isVersion, "options.version", `an integer from 0 to ${VERSION_MAX}`, version);
  if (upgrade === undefined) return;
  const isSynchronous = typeof upgrade === "function" && upgrade.constructor.name === "Function";
  demand(isSynchronous, "options.upgrade", "a synchronous function", upgrade);
  demand(version !== undefined, "options.version", "given together with upgrade", version);
}

/** Throws RangeError unless the names can be those of a group's members. */
export function demandNames(what: string, names: readonly string[]): void {
  const count = names.length;
  demand(count >= 1 && count <= MEMBERS_MAX, what, `from 1 to ${MEMBERS_MAX} names`, count);
  for (const [i, name] of names.entries()) demandName(`${what}[${i}]`, name);
}

/** Throws RangeError unless a group with these Raft options can change its members. */
export function demandChangeable(raft: RaftOptions): void {
  // Without PreVote and CheckQuorum, a removed member would keep deposing the leader.
  demand(raft.hasPreVote, "options.raft.hasPreVote", "true in a group that can change", false);
  demand(raft.hasCheckQuorum, "options.raft.hasCheckQuorum", "true in a group that can change", false);
  demand(
    !raft.hasRepair,
    "options.raft.hasRepair",
    "false in a group that can change, which replaces a damaged member",
    true,
  );
}

/** Throws RangeError unless the value can be the name of a member. */
export function demandName(what: string, name: string): void {
  const isName = typeof name === "string" && name.length <= NAME_LENGTH_MAX && /^[^\s\p{C}]+$/u.test(name);
  demand(isName, what, `a host name of at most ${NAME_LENGTH_MAX} characters`, name);
}
