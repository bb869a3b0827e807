/** Runs a SQL front end as a process, either with an embedded store or on a cluster of `seedbed serve ranges`. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { isLoopback } from "../../../runtime/real/names.ts";
import {
  type ProgramOptions,
  type RunningProgram,
  runProgram,
  runStateless,
} from "../../../runtime/real/run-program.ts";
import type { Address, Host, Net } from "../../../sim/host.ts";
import { diskProblemOf, startHousekeeping } from "../../kit/node/housekeeping.ts";
import { addressText, readAddress } from "../../kit/single-port.ts";
import { adminOf, type EngineOptions, openRouter, RangesError } from "../../ranges/index.ts";
import { startEmbeddedStore, type TransactionClient, transactionClient } from "../../transactions/index.ts";
import { type SqlEngineOptions, sqlEngine } from "../session/engine.ts";
import { serveSql } from "../wire/server.ts";
import { loadParser } from "./parser.ts";
import { scramAuthenticator } from "./scram.ts";

/** Options of the embedded store. Without the storage `engine`, all rows are kept in memory. */
type OwnStore = { readonly directory: string; readonly engine?: EngineOptions | undefined };
type Cluster = { readonly nodes: readonly string[]; readonly cluster: string; readonly offsetUsMax: number };

export type FrontEndOptions = Omit<SqlEngineOptions, "parse"> & {
  readonly listen: Address;
  readonly store: OwnStore | Cluster;
  /** The password that clients must give, or null to accept every client. */
  readonly password: string | null;
  /** Statements to run before the first client is accepted. */
  readonly script?: string | undefined;
};

type Hooks = Pick<ProgramOptions, "onEnd" | "onObserve" | "onLog" | "clusterKey"> & {
  /**
   * If set, the server accepts clients through this function instead of the host's `net.listen`. Its TLS port is
   * already bound.
   */
  readonly listenTls?: Net["listen"] | undefined;
  /**
   * If true, a front end with an embedded store binds its port only once it can serve, because a simulation treats a
   * bound port as readiness.
   */
  readonly bindsLate?: boolean;
  /**
   * If true, a front end with an embedded store monitors the free disk space, and marks its data directory as used. A
   * simulation needs neither.
   */
  readonly hasUpkeep?: boolean;
  /** Names of the observation channels that have a subscriber. Records for other channels are not built. */
  readonly observed?: readonly string[];
};

export const PASSWORD_VARIABLE = "SEEDBED_SQL_PASSWORD";
const JOIN_PAUSE_US = 200_000;
/**
 * How long a stopping server waits for running commits. It is below the 10 s after which Docker kills a container. The
 * shorter FULL_DRAIN_US applies when the disk is full.
 */
const DRAIN_US = 8_000_000;
const FULL_DRAIN_US = 1_000_000;

/**
 * Starts a SQL front end. Resolves once its program has started, and the process exits when that program ends. Rejects
 * with StartError if it cannot start.
 */
export async function runFrontEnd(
  { listen, store, password, script, ...options }: FrontEndOptions,
  { observed = [], bindsLate = false, hasUpkeep = false, listenTls, ...hooks }: Hooks = {},
): Promise<void> {
  const parse = await loadParser();
  const authenticator = password === null ? undefined : scramAuthenticator(password);
  const program = async (host: Host): Promise<void> => {
    const db = await ("directory" in store ? openStore(host, store) : joinCluster(host, store));
    if (db === null) return;
    if (hasUpkeep && "directory" in store) startHousekeeping(await running, store.directory, () => diskProblemOf(host));
    const channel: Host["channel"] = (kind) => ({ ...host.channel(kind), hasSubscribers: observed.includes(kind) });
    const engine = sqlEngine({ ...host, channel }, db, { ...options, parse });
    if (script !== undefined) {
      const session = engine.connect();
      await session.query(script).finally(() => session.close());
    }
    const net = { ...host.net, listen: listenTls ?? host.net.listen };
    const server = serveSql({ ...host, net }, engine, { port: listen.port, authenticator });
    host.onStop(() => {
      host.spawn("drain", () => server.close().then(() => host.exit("asked to stop")));
      // After this delay the server exits anyway. A commit that is still pending was never acknowledged, so abandoning
      // it is as safe as a crash.
      const drainUs = diskProblemOf(host) === null ? DRAIN_US : FULL_DRAIN_US;
      host.timers.after(drainUs, () => host.exit("asked to stop; commits that were still waiting got no response"));
      return true;
    });
    host.log("serving", () => ({ url: `postgres://${addressText(listen)}` }));
  };
  const tcp = listenTls === undefined ? [{ port: listen.port, address: listen.host }] : [];
  const isPlainPort = (port: number, protocol: string): boolean => protocol === "TCP" && port === listen.port;
  // Skip the host's check for ports that are open without a cluster key. start.ts has already checked that SQL clients
  // are authenticated, and the only other port just receives replies.
  const base = { ...hooks, acceptsOpenAccess: true };
  const common = { ...base, ports: { tcp }, isPlainPort };
  // The socket that receives the cluster's replies binds to loopback only if all cluster nodes are on loopback. It does
  // not depend on the address for SQL clients.
  const isLocal = "nodes" in store && store.nodes.every((node) => isLoopback(readAddress(node)!.host));
  const address = isLocal ? "127.0.0.1" : "0.0.0.0";
  const running: Promise<RunningProgram> =
    "directory" in store
      ? runProgram(program, {
          ...(bindsLate ? { ...base, address: listen.host } : common),
          directory: store.directory,
          format: { name: "sql", version: store.engine === undefined ? 1 : 3 },
          hasFreeBytes: hasUpkeep,
          // Skip the host's check for lost files. The command has already made that check, honouring
          // `--accept-data-loss`.
          acceptsDataLoss: true,
        })
      : runStateless(program, { ...common, name: `sql-${randomUUID()}`, address, resolve: (name) => name });
  await running;
}

async function openStore(host: Host, { directory, engine }: OwnStore): Promise<TransactionClient | null> {
  try {
    return (await startEmbeddedStore(host, { encoding: "latin1" }, engine)).db;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    host.exit(`In ${join(directory, "data")}, ${error.message} Restore the whole directory from a backup.`);
    return null;
  }
}

/**
 * Returns a transaction client once the cluster responds, and retries until then. If the cluster rejects this client,
 * exits the program and returns null.
 */
async function joinCluster(host: Host, options: Cluster): Promise<TransactionClient | null> {
  const router = openRouter(host, options);
  for (;;) {
    try {
      await adminOf(router).nodes();
      return transactionClient(host, router, { encoding: "latin1" });
    } catch (error) {
      if (!(error instanceof RangesError)) throw error;
      if (error.code === "invalid") {
        host.exit(error.message);
        return null;
      }
      host.log("waiting for the cluster", () => options);
      await host.timers.sleep(JOIN_PAUSE_US);
    }
  }
}
