/** The servers of an application that programs of this machine serve. */
import { mongodbServer } from "../../runtime/guests/servers/mongodb/program.ts";
import { mysqlServer } from "../../runtime/guests/servers/mysql/program.ts";
import { installedPostgresServer } from "../../runtime/guests/servers/postgres/program.ts";
import type { RealServer } from "../../runtime/guests/servers/real-server.ts";
import { hasInstalledEngine, isServer, type ProgramHost, type ServerHost } from "./definition.ts";

/** The kinds that have no emulator. */
const ALWAYS_REAL: { readonly [server in ServerHost["server"]]?: RealServer } = {
  mongodb: mongodbServer,
  mysql: mysqlServer,
};

/** Undefined for a program or an emulator. */
export function realServerOf(host: ServerHost | ProgramHost): RealServer | undefined {
  if (hasInstalledEngine(host)) return installedPostgresServer;
  return isServer(host) ? ALWAYS_REAL[host.server] : undefined;
}

export function isReal(host: ServerHost | ProgramHost): boolean {
  return realServerOf(host) !== undefined;
}
