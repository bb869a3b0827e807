/** The servers of an application that programs of this machine serve. */
import { mongodbServer } from "../../servers/mongodb/real/program.ts";
import { mysqlServer } from "../../servers/mysql/real/program.ts";
import { installedPostgresServer } from "../../servers/postgres/real/program.ts";
import type { RealServer } from "../../servers/kit/real-server.ts";
import { hasInstalledEngine, isServer, type ProgramHost, type ServerHost } from "../definition.ts";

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
