/** The server of `seedbed/kv`, which runs the store's server (../server.ts) on TCP, with settings for production. */
import type { Program } from "../../../sim/host.ts";
import { withFolders } from "../../kit/demands.ts";
import { KV_SERVER_DEFAULTS } from "../options.ts";
import { kvServer as serverProgram } from "../server.ts";
import type { SessionLimits } from "../sessions.ts";
import { acceptStreams } from "../transport.ts";
import { type KvOptions, placeOf, settingsOf } from "./options.ts";

/**
 * The limits of client sessions. They decide the results of logged commands, so servers with different limits would
 * diverge. They are therefore not options, and no release may change them. Sessions do not expire by time, because an
 * idle client's next write would then have an unknown outcome.
 */
const SESSION_LIMITS: SessionLimits = {
  sessionsMax: 10_000,
  sessionTtlUs: Number.MAX_SAFE_INTEGER,
  logTimeAdvanceUsMax: 100_000,
};

/**
 * Returns the program that every server of the store runs, in a scenario or with `runProgram`. The program rejects
 * with RangeError on a host that is not in `members`, or whose folder is already in use.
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
  const { members, raftPort, clientPort, founders, folder, raft } = settings;
  const program = serverProgram({
    members: members.map((host, i) => ({ id: i + 1, host, raftPort, clientPort })),
    ...(founders !== undefined && { founders }),
    settings: { ...KV_SERVER_DEFAULTS, ...SESSION_LIMITS, raft },
    transport: acceptStreams,
    folder,
  });
  return async (host) => {
    placeOf(settings, "host.name", host.name);
    await withFolders(host, [folder], async () => program(host));
  };
}
