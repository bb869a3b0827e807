/** Runs a system as a server process: one UDP port for its peers, and one HTTP port for its clients. */
import { runProgram, StartError } from "../../../runtime/real/index.ts";
import { type Address, type Disk, DiskError, type Host } from "../../../sim/host.ts";
import type { DiskHost } from "../files.ts";
import { DataLossError } from "../journal-damage.ts";
import { addressText, onSinglePort } from "../single-port.ts";
import { type HttpTls, listenHttp } from "./http.ts";
import { HttpError, type Route } from "./routes.ts";
import { diskProblemOf, type ProblemOf, startHousekeeping } from "./housekeeping.ts";

export type ServerOptions = {
  readonly directory: string;
  readonly http: Address;
  readonly tls: HttpTls | null;
  /** Additional host names that clients may use to reach the HTTP port (`--allow-host`). */
  readonly allowedHosts: readonly string[];
  readonly peer: Address;
  /** The "host:port" at which other nodes reach this node's peer port. It is also the node's name. */
  readonly name: string;
  readonly cluster: string;
  readonly clusterKey?: string | undefined;
  readonly acceptsOpenAccess: boolean;
};

export type Server = {
  readonly routes: readonly Route[];
  /** Returns the reason why the node cannot serve, or null. While there is a reason, `/health` fails. */
  readonly problem?: ProblemOf;
  /** Called after SIGTERM to finish the system's pending work within `withinUs`. */
  readonly drain?: (withinUs: number) => Promise<unknown>;
  /**
   * Leaves the cluster within `withinUs`. It is called after `drain`, so that the last requests still reach the other
   * nodes.
   */
  readonly leave?: (withinUs: number) => Promise<unknown>;
};

export type System = {
  /** The system's name. It identifies the format of the data directory and of the datagrams. */
  readonly name: string;
  /** The format version of the data directory. Default: 1. */
  readonly formatVersion?: number;
  /**
   * Additional TCP addresses that `start` listens on. If this is set, TCP is used for clients, so the cluster key does
   * not protect it.
   */
  readonly listens?: readonly Address[];
  /**
   * True if the system opens only the peer port and addresses its peers by "host:port" itself, so that it needs no
   * `onSinglePort`.
   */
  readonly hasOwnPort?: boolean;
  /** True if the system cannot serve writes on a full disk. */
  readonly needsRoom?: boolean;
  /** The maximum offset between the nodes' wall clocks that the system tolerates. */
  readonly offsetUsMax?: number;
  /** Reads the files of earlier boots, and rejects with DataLossError if the server must not start with them. */
  readonly verify?: (host: DiskHost) => Promise<void>;
  readonly start: (host: Host) => Promise<Server>;
};

/**
 * Time allowed for pending work at shutdown. Together with `LEAVE_MS`, it is below the 10 s after which Docker kills a
 * container.
 */
const DRAIN_MS = 8_000;
const LEAVE_MS = 1_000;

/**
 * Starts a system as a server. Resolves once its program has begun to run, and the process exits when that program
 * ends. Rejects with StartError.
 */
export async function runServer(system: System, options: ServerOptions): Promise<void> {
  const { directory, name, peer, clusterKey } = options;
  const own = [options.http.host, name.replace(/:\d+$/, "")];
  const listener = await listenHttp(options.http, options.tls, {
    allowed: options.allowedHosts,
    own,
    flag: "--allow-host",
  });
  const program = async (real: Host): Promise<void> => {
    const cluster = `${system.name}/${options.cluster}`;
    const host = system.hasOwnPort === true ? real : onSinglePort(real, { port: peer.port, name, cluster });
    const { routes, drain, leave, problem } = await system.start(host);
    const problemOf = (): string | null => problem?.() ?? diskProblemOf(real);
    startHousekeeping(await running, directory, problemOf);
    const check = (): object => {
      const reason = problemOf();
      if (reason !== null) throw new HttpError(503, reason);
      return { status: "ok", node: name };
    };
    const health: Route = { method: "GET", path: "/health", handle: check };
    listener.serve([health, ...routes], (error) =>
      host.log("request failed", () => (error instanceof Error ? (error.stack ?? error.message) : String(error))),
    );
    host.onStop(() => {
      host.spawn("drain", async () => {
        await Promise.all([listener.close(DRAIN_MS), drain?.(1_000 * DRAIN_MS)]);
        await leave?.(1_000 * LEAVE_MS);
        host.exit("asked to stop");
      });
      return true;
    });
    host.log("serving", () => ({ url: `${options.tls === null ? "http" : "https"}://${addressText(options.http)}` }));
  };
  const running = runProgram(program, {
    directory,
    name,
    format: { name: system.name, version: system.formatVersion ?? 1 },
    address: peer.host,
    resolve: (host) => host,
    ports: { udp: [peer.port], tcp: (system.listens ?? []).map(({ host, port }) => ({ port, address: host })) },
    clusterKey,
    acceptsOpenAccess: options.acceptsOpenAccess,
    isPlainPort: (_port, protocol) => protocol === "TCP" && system.listens !== undefined,
    verify: (disk) => verify(system, disk, directory),
    // These systems only need an incarnation number that grows with each start. The wall clock provides that even if
    // the data directory is lost.
    incarnation: Date.now(),
    isClusterFirst: false,
    ...(system.offsetUsMax === undefined ? {} : { offsetUsMax: system.offsetUsMax }),
  });
  try {
    await running;
  } catch (error) {
    await listener.close(0);
    throw error;
  }
}

/** Refuses to start if data in the directory is damaged and no other node has a copy. It changes no file. */
async function verify(system: System, disk: Disk, directory: string): Promise<void> {
  try {
    // Pass a stub for `timers`. The file helpers need timers only to retry writes, and `verify` only reads.
    await system.verify?.({ disk, mark: () => undefined, timers: {} as DiskHost["timers"] });
  } catch (error) {
    if (error instanceof DiskError) throw new StartError("disk", `${directory} cannot be read: ${error.message}`);
    if (!(error instanceof DataLossError)) throw error;
    throw new StartError(
      "damaged",
      `The data directory ${directory} is damaged: ${error.problem.replaceAll(/(?<=^| )\//g, "data/")}. No other ` +
        "node has a copy. Restore a backup, or give --accept-data-loss once to go on with the intact records.",
    );
  }
}
