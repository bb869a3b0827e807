/** Runs a front end as a process: with a store of its own, or on a cluster of `seedbed serve ranges`. */
import { randomUUID } from "node:crypto";
import { isIPv4 } from "node:net";
import { join } from "node:path";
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

/** Without `engine`, all rows are in memory. */
type OwnStore = { readonly directory: string; readonly engine?: EngineOptions | undefined };
type Cluster = { readonly nodes: readonly string[]; readonly cluster: string; readonly offsetUsMax: number };

export type FrontEndOptions = Omit<SqlEngineOptions, "parse"> & {
  readonly listen: Address;
  readonly store: OwnStore | Cluster;
  /** Null accepts every client. */
  readonly password: string | null;
  /** Statements to run before the first client is accepted. */
  readonly script?: string | undefined;
};

type Hooks = Pick<ProgramOptions, "onEnd" | "onObserve" | "onLog" | "clusterKey"> & {
  /** Accepts the clients instead of the host, on a port that is already bound. */
  readonly listenTls?: Net["listen"] | undefined;
  /** With a store of its own: binds the port only when it can serve, since a simulation takes that for readiness. */
  readonly bindsLate?: boolean;
  /** With a store of its own: watches the free space, and marks the directory as used. A simulation needs neither. */
  readonly hasUpkeep?: boolean;
  /** The channels whose records are built. */
  readonly observed?: readonly string[];
};

export const PASSWORD_VARIABLE = "SEEDBED_SQL_PASSWORD";
const JOIN_PAUSE_US = 200_000;
/** For running commits: below the 10 s after which Docker kills a container, and less on a full disk. */
const DRAIN_US = 8_000_000;
const FULL_DRAIN_US = 1_000_000;

/** A DNS name does not count: it may resolve to any address. */
export function isLoopback(host: string): boolean {
  return isIPv4(host) && host.startsWith("127.");
}

/** Resolves once the boot has begun; the process exits when it ends. Rejects with StartError. */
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
      // A commit that is still waiting was never answered, so it may be left as a crash would leave it.
      const drainUs = diskProblemOf(host) === null ? DRAIN_US : FULL_DRAIN_US;
      host.timers.after(drainUs, () => host.exit("asked to stop; commits that were still waiting got no response"));
      return true;
    });
    host.log("serving", () => ({ url: `postgres://${addressText(listen)}` }));
  };
  const tcp = listenTls === undefined ? [{ port: listen.port, address: listen.host }] : [];
  const isPlainPort = (port: number, protocol: string): boolean => protocol === "TCP" && port === listen.port;
  const common = { ...hooks, ports: { tcp }, isPlainPort };
  // The socket for the cluster's replies does not follow the address for SQL.
  const isLocal = "nodes" in store && store.nodes.every((node) => isLoopback(readAddress(node)!.host));
  const address = isLocal ? "127.0.0.1" : "0.0.0.0";
  const running: Promise<RunningProgram> =
    "directory" in store
      ? runProgram(program, {
          ...(bindsLate ? { ...hooks, address: listen.host } : common),
          directory: store.directory,
          format: { name: "sql", version: store.engine === undefined ? 1 : 3 },
          hasFreeBytes: hasUpkeep,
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

/** Waits until the cluster answers. Ends the boot if it refuses this client. */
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
