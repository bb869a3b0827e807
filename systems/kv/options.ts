/** The options of `seedbed/kv`, their defaults for production, and their validation. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { demand, demandLike, isPort } from "../kit/demands.ts";
import { OPTIONAL_NAMES, type RaftOptions } from "../raft/options.ts";
import { demandChangeable, demandNames, REPLICA_DEFAULTS, raftOptionsOf } from "../raft/replica/options.ts";

/** Describes one store. Pass the same object to its servers and to its clients. */
export type KvOptions = {
  /** The host names of all servers. The list and its order must be the same everywhere, and must never change. */
  readonly members: readonly string[];
  /** The port for traffic between the servers. */
  readonly raftPort: number;
  /** The port on which the servers accept clients. */
  readonly clientPort: number;
  /**
   * The number of initial members, which are the first names in `members`. The other servers wait until `addMember`
   * adds them. The number must never change. Default: all of them.
   */
  readonly founders?: number;
  /**
   * The bytes of a backup, from which a new store takes its data. Give every founder the same backup, an empty folder
   * and `isClusterFirst`. Later boots may keep this option.
   */
  readonly restore?: Uint8Array;
  /** The folder of a server's files, directly below the root of the host's disk. Default: "/kv". */
  readonly folder?: string;
  /**
   * Raft options of the servers, which override `REPLICA_DEFAULTS` of `seedbed/raft`. With the transport "datagrams",
   * clients use UDP too. The members can change only with `hasPreVote` and `hasCheckQuorum`, and without `hasRepair`.
   */
  readonly raft?: Partial<RaftOptions>;
  /** How long a client waits for the outcome of a call, including all its attempts. Default: 5 s. */
  readonly timeoutUs?: number;
  /**
   * How long a client waits for one server's reply before it tries the next server. The default is 1 s, and grows while
   * the store is slow. A value that you set does not grow.
   */
  readonly attemptTimeoutUs?: number;
};

/** The validated options of a store, with their defaults. */
export type KvSettings = Required<Omit<KvOptions, "founders" | "restore" | "raft">> & {
  readonly restore: Uint8Array | undefined;
  readonly founders: number | undefined;
  readonly raft: RaftOptions;
  readonly isAttemptTimeoutFixed: boolean;
};

/**
 * A value that is XORed into the cluster id of Raft's messages. It is part of the wire format: with another value,
 * these servers and those of the last release would ignore each other during a rolling upgrade.
 */
const CLUSTER_MASK = 0x4b56_0000;

/** Validates the options, and fills in the defaults. Throws RangeError for an invalid option. */
export function settingsOf(options: KvOptions): KvSettings {
  refuseUnknownOptions(options);
  demandLike("options", options, { members: [""] });
  const { raftPort, clientPort, founders, restore, folder = "/kv" } = options;
  const { timeoutUs = 5_000_000, attemptTimeoutUs = 1_000_000 } = options;
  const members = [...options.members];
  const count = members.length;
  demandNames("options.members", members);
  for (const [i, name] of members.entries())
    demand(members.indexOf(name) === i, `options.members[${i}]`, "a name that is listed only once", name);
  for (const [name, port] of Object.entries({ raftPort, clientPort }))
    demand(isPort(port), `options.${name}`, "an integer from 1 to 65535", port);
  demand(clientPort !== raftPort, "options.clientPort", "another port than raftPort", clientPort);
  for (const [name, value] of Object.entries({ timeoutUs, attemptTimeoutUs }))
    demand(Number.isSafeInteger(value) && value >= 1, `options.${name}`, "whole microseconds from 1", value);
  demand(typeof folder === "string" && /^\/[^/]+$/.test(folder), "options.folder", 'a path such as "/kv"', folder);
  if (options.raft !== undefined) demandLike("options.raft", options.raft, {});
  const given = raftOptionsOf(options.raft);
  const raft = { ...given, cluster: (given.cluster ^ CLUSTER_MASK) >>> 0 };
  if (founders !== undefined) {
    const isCount = Number.isInteger(founders) && founders >= 1 && founders <= count;
    demand(isCount, "options.founders", `an integer from 1 to ${count}`, founders);
    demandChangeable(raft);
  }
  const timeouts = { timeoutUs, attemptTimeoutUs, isAttemptTimeoutFixed: options.attemptTimeoutUs !== undefined };
  return { members, raftPort, clientPort, founders, restore, folder, raft, ...timeouts };
}

/** Throws RangeError if `options`, or an object nested in it, has an unknown key. */
function refuseUnknownOptions(options: KvOptions): void {
  const names = "members raftPort clientPort founders restore folder raft timeoutUs attemptTimeoutUs";
  refuseUnknown("The KV store", options, { names });
  refuseUnknown("options.raft", options.raft ?? {}, { defaults: REPLICA_DEFAULTS, names: OPTIONAL_NAMES });
}

/** Throws RangeError unless `name` is that of a server. */
export function demandMember({ members }: KvSettings, what: string, name: string): void {
  demand(members.includes(name), what, `one of the members ${members.join(", ")}`, name);
}
