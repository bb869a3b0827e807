/** The options of `seedbed/kv`, their defaults for production, and their validation. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { demand, demandLike, isPort } from "../../kit/demands.ts";
import { OPTIONAL_NAMES, type RaftOptions } from "../../raft/options.ts";
import { demandChangeable, demandNames, REPLICA_DEFAULTS, raftOptionsOf } from "../../raft/replica/options.ts";

/** Describes one store. Pass the same object to its servers and to its clients. */
export type KvOptions = {
  /** The host names of all servers. The list and its order must be the same everywhere, and must never change. */
  readonly members: readonly string[];
  /** The TCP port for traffic between the servers. */
  readonly raftPort: number;
  /** The TCP port on which the servers accept clients. */
  readonly clientPort: number;
  /**
   * Enables membership changes. This many of `members`, from the start of the list, form the initial group. A server
   * whose disk is damaged then erases its folder, and waits to be added again. The number must never change. By
   * default, the membership is fixed.
   */
  readonly founders?: number;
  /** The folder of a server's files, directly below the root of the host's disk. Default: "/kv". */
  readonly folder?: string;
  /** Raft options of the servers, which override `REPLICA_DEFAULTS` of `seedbed/raft`. */
  readonly raft?: Partial<Omit<RaftOptions, "transport">>;
  /** How long a client waits for the outcome of a call, including all its attempts. Default: 5 s. */
  readonly timeoutUs?: number;
  /** How long a client waits for one server's reply before it tries the next server. Default: 1 s. */
  readonly attemptTimeoutUs?: number;
};

/** The validated options of a store, with their defaults. */
export type KvSettings = Required<Omit<KvOptions, "founders" | "raft">> & {
  readonly founders: number | undefined;
  readonly raft: RaftOptions;
};

/** Validates the options, and fills in the defaults. Throws RangeError for an invalid option. */
export function settingsOf(options: KvOptions): KvSettings {
  refuseUnknownOptions(options);
  demandLike("options", options, { members: [""] });
  const { raftPort, clientPort, founders, folder = "/kv" } = options;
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
  const raft = raftOptionsOf(options.raft);
  // A datagram cannot hold the largest write.
  demand(raft.transport === "connections", "options.raft.transport", '"connections"', raft.transport);
  if (founders !== undefined) {
    const isCount = Number.isInteger(founders) && founders >= 1 && founders <= count;
    demand(isCount, "options.founders", `an integer from 1 to ${count}`, founders);
    demandChangeable(raft);
  }
  return { members, raftPort, clientPort, founders, folder, raft, timeoutUs, attemptTimeoutUs };
}

/** Throws RangeError if `options`, or an object nested in it, has an unknown key. */
function refuseUnknownOptions(options: KvOptions): void {
  const names = "members raftPort clientPort founders folder raft timeoutUs attemptTimeoutUs";
  refuseUnknown("The KV store", options, { names });
  refuseUnknown("options.raft", options.raft ?? {}, { defaults: REPLICA_DEFAULTS, names: OPTIONAL_NAMES });
}

/** Returns the position of a server in `members`, counted from 1. Throws RangeError for any other name. */
export function placeOf({ members }: KvSettings, what: string, name: string): number {
  demand(members.includes(name), what, `one of the members ${members.join(", ")}`, name);
  return members.indexOf(name) + 1;
}
