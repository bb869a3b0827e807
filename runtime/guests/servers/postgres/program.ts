/** `postgres({ engine: "installed" })`: the program of a host that the machine's own Postgres serves. */
import { parseArgs } from "node:util";
import type { Program } from "../../../../sim/host.ts";
import { quoted, UsageError } from "../../../errors.ts";
import { eventHooks } from "../../../event-hooks.ts";
import { runAs } from "../../../guards.ts";
import { INSTALL_POSTGRES, type Installed, installedPostgres } from "../../../installed.ts";
import { POSTGRES, POSTGRES_VERSION, WITHOUT_DISK } from "../../../undecided.ts";
import type { GuestOptions } from "../../boot.ts";
import { writableCacheOf } from "../../project/cache.ts";
import { withTls } from "../../tls-terminator.ts";
import { ServerError } from "../channel.ts";
import { Cluster } from "./cluster.ts";
import { rewrite } from "./rewrite.ts";
import { Server } from "./server.ts";
import { FIXED, TIMEOUTS, timeoutUs } from "./settings.ts";

type Flags = {
  readonly port: number;
  readonly sql: string | undefined;
  readonly settings: readonly (readonly [string, string])[];
};

const FLAGS = {
  port: { type: "string", default: "5432" },
  sql: { type: "string" },
  set: { type: "string", short: "c", multiple: true },
} as const;
const PORT_MAX = 65_535;
/** These would lead the server to other files. */
const PLACES = /^(?:include\w*|\w+_(?:file|directory|command)|unix_socket_\w+)$/;

/** Those of this process that no run uses now. */
const spare: Cluster[] = [];
/** The latest boot of each host of the present run. */
const servers = new Map<string, Server>();

/** Throws UsageError if there is none. */
export function requirePostgres(): Installed {
  const installed = runAs(null, installedPostgres);
  if (installed !== null) return installed;
  throw new UsageError(`The engine "installed" needs Postgres 14 or later on Linux or macOS. ${INSTALL_POSTGRES}`);
}

/** `image`: the data that a run starts with. Throws UsageError for an invalid option, or without Postgres. */
export function installedEngine({ argv = [], ...others }: GuestOptions, image?: string): Program {
  const [unused] = Object.keys(others);
  if (unused !== undefined) throw new UsageError(`postgres(): ${unused} has no effect with engine "installed".`);
  const installed = requirePostgres();
  const { port, sql, settings } = flagsOf(argv, installed);
  return (host) => {
    const earlier = servers.get(host.name);
    host.identify(POSTGRES_VERSION, installed.version);
    host.observe(WITHOUT_DISK, () => POSTGRES);
    const server = new Server(withTls(host, "postgres"), () => earlier?.cluster ?? spareCluster(installed));
    if (earlier === undefined) eventHooks().afterRun.push(() => finish(host.name));
    server.act(() => {
      const { cluster } = server;
      servers.set(host.name, server);
      if (earlier === undefined) cluster.start(image ?? cluster.emptyImage(writableCacheOf(process.cwd())), settings);
      else earlier.release();
      server.listen(port, sql);
    });
  };
}

/** Shuts down the server of a host in the present run, and copies its data to a new directory. */
export function saveImage(hostName: string, image: string): void {
  const server = servers.get(hostName);
  if (server === undefined) throw new ServerError(`${hostName} has not started`, "");
  server.release();
  server.cluster.save(image);
}

function spareCluster(installed: Installed): Cluster {
  const at = spare.findIndex((each) => each.installed === installed);
  return at < 0 ? new Cluster(installed) : spare.splice(at, 1)[0]!;
}

function finish(hostName: string): void {
  const cluster = servers.get(hostName)?.cluster;
  servers.delete(hostName);
  if (cluster === undefined) return;
  try {
    cluster.stop();
    spare.unshift(cluster);
  } catch (error) {
    // Its keeper is gone, and has cleaned up. The next run gets a new one.
    if (!(error instanceof ServerError)) throw error;
  }
}

function flagsOf(argv: readonly string[], { major }: Installed): Flags {
  const refuse = (why: string): never => {
    throw new UsageError(`postgres() with engine "installed" takes --port, --sql and -c: ${why}`);
  };
  const parse = (): ReturnType<typeof parseArgs<{ options: typeof FLAGS }>> => {
    try {
      return parseArgs({ args: [...argv], options: FLAGS });
    } catch (error) {
      return refuse((error as Error).message);
    }
  };
  const { port, sql, set = [] } = parse().values;
  if (!/^[1-9]\d*$/.test(port) || Number(port) > PORT_MAX) refuse(`${quoted(port)} is not a port.`);
  const settings = set.map((setting): [string, string] => {
    const [, given, value] =
      /^([\w.]+)=(.*)$/.exec(setting) ?? refuse(`expected name=value, found ${quoted(setting)}.`);
    const name = given!.toLowerCase();
    if (Object.hasOwn(FIXED, name) || PLACES.test(name)) refuse(`Seedbed decides the setting ${name}.`);
    if (TIMEOUTS.some((each) => each === name) && timeoutUs(value!) === null)
      refuse(`${quoted(value)} is not a duration.`);
    return [name, value!];
  });
  const statement = sql === undefined ? undefined : rewrite(sql, major);
  if (statement?.refused !== undefined) refuse(`${statement.refused} would reach outside of the simulation.`);
  return { port: Number(port), sql: statement?.rewritten, settings };
}
