/** Runs a system as a server process: one UDP port for its peers, and one HTTP port for its clients. */
import { runProgram } from "../../../runtime/real/index.ts";
import type { Address, Host } from "../../../sim/host.ts";
import { addressText, onSinglePort } from "../single-port.ts";
import { warnIfExposed } from "./cluster-key.ts";
import { type HttpTls, listenHttp } from "./http.ts";
import { HttpError, type Route } from "./routes.ts";
import { diskProblemOf, type ProblemOf, startUpkeep } from "./upkeep.ts";

export type ServerOptions = {
  readonly directory: string;
  readonly http: Address;
  readonly tls: HttpTls | null;
  /** Further names by which clients may call the HTTP port. */
  readonly allowedHosts: readonly string[];
  readonly peer: Address;
  /** The address at which the other nodes reach `peer`. It is the node's name. */
  readonly name: string;
  readonly cluster: string;
  readonly clusterKey?: string | undefined;
};

export type Server = {
  readonly routes: readonly Route[];
  /** While there is one, `/health` fails. */
  readonly problem?: ProblemOf;
  /** Finishes the system's own work after SIGTERM, within this time. */
  readonly drain?: (withinUs: number) => Promise<unknown>;
  /** Leaves the cluster, within this time. It follows the drain, so that the last requests still reach the others. */
  readonly leave?: (withinUs: number) => Promise<unknown>;
};

export type System = {
  /** Names the format of the data directory, and of the datagrams. */
  readonly name: string;
  /** Of the data directory. Default: 1. */
  readonly formatVersion?: number;
  /** Further TCP addresses that `start` listens on. If given, TCP is for its clients, and has no cluster key. */
  readonly listens?: readonly Address[];
  /** The system opens only the peer port, and addresses its peers by "host:port" itself. */
  readonly hasOwnPort?: boolean;
  /** It cannot serve writes on a full disk. */
  readonly needsRoom?: boolean;
  /** The bound on the offset between wall clocks that the system relies on. */
  readonly offsetUsMax?: number;
  readonly start: (host: Host) => Promise<Server>;
};

/** Together, they are below the 10 s after which Docker kills a container. */
const DRAIN_MS = 8_000;
const LEAVE_MS = 1_000;

/** Resolves once the boot has begun; the process exits when it ends. Rejects with StartError. */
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
    startUpkeep(await running, directory, problemOf);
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
    isPlainPort: (_port, protocol) => protocol === "TCP" && system.listens !== undefined,
    // These systems need only that the number grows. The clock keeps that true when the directory is lost.
    incarnation: Date.now(),
    isClusterFirst: false,
    hasFreeBytes: system.needsRoom === true,
    ...(system.offsetUsMax === undefined ? {} : { offsetUsMax: system.offsetUsMax }),
  });
  try {
    warnIfExposed(await running, peer.host, clusterKey);
  } catch (error) {
    await listener.close(0);
    throw error;
  }
}
