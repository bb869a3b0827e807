/** A server of the KV store: a replica of `seedbed/raft` whose state machine is store.ts, with a port for clients. */
import type { Host, Program } from "../../sim/host.ts";
import type { Replica, ReplicaBackup } from "../raft/index.ts";
import { backUpWith } from "../raft/replica/offline-backup.ts";
import { type MachineDefinition, type Settings, settingsOf as replicaSettingsOf } from "../raft/replica/options.ts";
import { startMember } from "../raft/replica.ts";
import { AdminService } from "./admin-service.ts";
import { adviceOf } from "./advice.ts";
import { COMMANDS, type Write } from "./command.ts";
import { EARLIER_LOG } from "./earlier-log.ts";
import { Exposure } from "./exposure.ts";
import { demandMember, type KvOptions, type KvSettings, settingsOf } from "./options.ts";
import { isRequest } from "./protocol.ts";
import { Service } from "./service.ts";
import { applyWrite, emptyStore, STORE_CODEC, STORE_PIECES, type Store } from "./store.ts";
import { acceptDatagrams, acceptStreams } from "./transport.ts";

const MACHINE = { initial: emptyStore, apply: applyWrite, stateCodec: STORE_CODEC };
const FORMAT = { ...COMMANDS, earlier: EARLIER_LOG };

/**
 * Returns the program that every server of the store runs, in a scenario or with `runProgram`. The program rejects
 * with RangeError on a host that is not in `members`, if its folder is already in use, or if `restore` is not a whole
 * backup of a store. In a simulation, it exposes a `KvServerState` to invariants, and calls `agree` for each command.
 *
 * @throws {RangeError} If an option is invalid.
 * @example
 * ```ts
 * import { runProgram } from "seedbed/host";
 * import { kvServer } from "seedbed/kv";
 *
 * const server = kvServer({ members: ["n1"], raftPort: 7000, clientPort: 7001 });
 * await runProgram(server, { name: "n1", directory: "data/n1" });
 * ```
 */
export function kvServer(options: KvOptions): Program {
  const settings = settingsOf(options);
  return async (host) => void (await startServer(host, settings, new Exposure(host)));
}

/** Starts a server, and resolves with its Raft replica. It opens the client port even if the replica cannot serve. */
export async function startServer(
  host: Host,
  settings: KvSettings,
  exposure?: Exposure,
): Promise<Replica<Store, Write, boolean>> {
  const { members, clientPort, raft } = settings;
  demandMember(settings, "host.name", host.name);
  const service = new Service(host, members);
  const machine: MachineDefinition<Store, Write> = {
    ...MACHINE,
    pieceCodec: STORE_PIECES,
    format: {
      ...FORMAT,
      onApplied: (applied) => {
        exposure?.onApplied(applied);
        service.onApplied(applied);
      },
    },
  };
  service.member = await startMember(host, memberSettingsOf(host, settings), machine);
  exposure?.follow(service.member);
  const admin = new AdminService(host, service.member);
  acceptStreams(host, clientPort, (message, from, reply, drain) => {
    if (isRequest(message)) service.onRequest(message, from, reply);
    else if (message.kind === "admin") void admin.onCall(message, reply, drain);
  });
  // An operator's call is not accepted in a datagram, because the network could repeat it.
  if (raft.transport === "datagrams")
    acceptDatagrams(host, clientPort, (message, from, reply) => {
      if (isRequest(message)) service.onRequest(message, from, reply);
    });
  return admin.replica;
}

/**
 * Returns a backup of the folder of a stopped server, for a store that has lost its quorum. It works like
 * `backUpFolder` of `seedbed/raft`, and has the same errors.
 */
export async function backUpKvFolder(host: Host, options: KvOptions): Promise<ReplicaBackup> {
  const { folder } = settingsOf(options);
  const settings = replicaSettingsOf(host, { ...MACHINE, members: [host.name], port: 1, folder });
  return await backUpWith(host, settings, { ...MACHINE, format: FORMAT });
}

function memberSettingsOf(host: Host, settings: KvSettings): Settings {
  const { members, raftPort: port, folder, raft, timeoutUs, restore } = settings;
  const founders = members.slice(0, settings.founders);
  const canChange = raft.hasPreVote && raft.hasCheckQuorum && !raft.hasRepair;
  const group = founders.includes(host.name) ? { members: founders, ...(restore && { restore }) } : { join: members };
  return {
    ...replicaSettingsOf(host, { ...MACHINE, ...group, canChange, port, folder, raft, timeoutUs }),
    // Use all servers as contacts, so that an initial member that has lost its disk can rejoin even if all other
    // initial members have left.
    contacts: members,
    advice: adviceOf(canChange),
    ...(settings.founders !== undefined && { earlierHosts: members }),
  };
}
