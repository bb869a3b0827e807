/**
 * Creates the program of a simulated host that is backed by the locally installed Postgres: `postgres({ engine:
 * "installed" })`.
 */
import { parseArgs } from "node:util";
import type { Program } from "../../../sim/host.ts";
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import { runAs } from "../../../runtime/guards/guards.ts";
import { INSTALL_POSTGRES, type Installed, installedPostgres } from "../../../runtime/packages/installed.ts";
import type { GuestOptions } from "../../../runtime/guests/boot.ts";
import { writableCacheOf } from "../../../runtime/guests/project/cache.ts";
import { Instances, LockStep, type RealServer } from "../../kit/real-server.ts";
import { type Front, plainFront } from "../commit-delays.ts";
import { NAME_PGLITE } from "../engine.ts";
import { Cluster, imageName } from "./cluster.ts";
import { rewrite } from "./rewrite.ts";
import { Roles } from "./roles.ts";
import { Server } from "./server.ts";
import { FIXED, TIMEOUTS, timeoutUs, untestedIn } from "./settings.ts";

type Flags = {
  readonly port: number;
  readonly role: string;
  readonly sql: string | undefined;
  readonly settings: readonly (readonly [string, string])[];
};

const FLAGS = {
  port: { type: "string", default: "5432" },
  role: { type: "string", default: "superuser" },
  sql: { type: "string" },
  set: { type: "string", short: "c", multiple: true },
} as const;
const PORT_MAX = 65_535;
/**
 * Matches the settings that a scenario may not change, because they would point the server at other files, sockets or
 * commands.
 */
const PLACES = /^(?:include\w*|\w+_(?:file|directory|command)|unix_socket_\w+)$/;

const clusters = new Instances<Cluster>();

export const installedPostgresServer: RealServer = {
  require: requirePostgres,
  imageName: () => imageName(requirePostgres()),
  program: (argv, image) => installedEngine({ argv }, plainFront, image),
  saveImage: (hostName, image) => clusters.released(hostName).save(image),
};

/** Returns the Postgres installation. Throws UsageError if there is none. */
export function requirePostgres(): Installed {
  const installed = runAs(null, installedPostgres);
  if (installed !== null) return installed;
  throw new UsageError(`The engine "installed" needs Postgres 14 or later on Linux or macOS. ${INSTALL_POSTGRES}`);
}

/**
 * Returns the program that serves the installed Postgres. `image` is the data directory that each run starts from.
 * Throws UsageError for an invalid option, or if Postgres is not installed.
 */
export function installedEngine({ argv = [], ...others }: GuestOptions, front: Front, image?: string): Program {
  const [unused] = Object.keys(others);
  if (unused !== undefined)
    throw new UsageError(`postgres(): ${unused} has no effect with engine "installed". ${NAME_PGLITE}`);
  const installed = requirePostgres();
  const { port, role, sql, settings } = flagsOf(argv, installed);
  return (host) => {
    const lockStep = new LockStep(host, "Postgres", installed);
    for (const what of settings.flatMap((setting) => untestedIn(setting.join("=")))) lockStep.leaveOut(what);
    const served = front(host);
    lockStep.act(() => {
      const server = clusters.boot(lockStep, {
        create: () => new Cluster(installed),
        start: (cluster) => cluster.start(image ?? cluster.emptyImage(writableCacheOf(process.cwd())), settings),
        boot: (cluster) => new Server(served, lockStep, cluster, new Roles(cluster, role === "ordinary")),
      });
      server.listen(port, sql);
    });
  };
}

function flagsOf(argv: readonly string[], { major }: Installed): Flags {
  const refuse = (why: string, hint = ""): never => {
    throw new UsageError(`postgres() with engine "installed" takes --port, --role, --sql and -c: ${why}${hint}`);
  };
  const parse = (): ReturnType<typeof parseArgs<{ options: typeof FLAGS }>> => {
    try {
      return parseArgs({ args: [...argv], options: FLAGS });
    } catch (error) {
      return refuse((error as Error).message, `\n${NAME_PGLITE}`);
    }
  };
  const { port, role, sql, set = [] } = parse().values;
  if (role !== "ordinary" && role !== "superuser") refuse(`the role is ordinary or superuser, not ${quoted(role)}.`);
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
  return { port: Number(port), role, sql: statement?.rewritten, settings };
}
