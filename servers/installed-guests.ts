/** Provides the locally installed MongoDB and MySQL as servers for any scenario or workload. */
import { refuseUnknown } from "../sim/unknown-options.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { keepingData } from "../runtime/guests/emulators.ts";
import type { Program } from "../sim/host.ts";
import type { RealServer } from "./kit/real-server.ts";
import { mongodbServer } from "./mongodb/real/program.ts";
import { mysqlServer } from "./mysql/real/program.ts";

/** Options of `mongodb` and `mysql`. */
export type InstalledServerOptions = {
  /** Command-line flags for the server. Its page in docs/servers/ lists the supported flags. */
  readonly argv?: readonly string[];
};

/**
 * Returns a program that serves the locally installed MongoDB on port 27017 (docs/servers/mongodb.md). Throws
 * UsageError, with the install command, if MongoDB is not installed.
 */
export function mongodb(options: InstalledServerOptions = {}): Program {
  return programOf("mongodb()", mongodbServer, options);
}

/**
 * Returns a program that serves the locally installed MySQL or MariaDB on port 3306 (docs/servers/mysql-server.md).
 * Throws UsageError, with the install command, if neither is installed.
 */
export function mysql(options: InstalledServerOptions = {}): Program {
  return programOf("mysql()", mysqlServer, options);
}

function programOf(name: string, server: RealServer, { argv = [], ...others }: InstalledServerOptions): Program {
  refuseUnknown(name, others, { names: "argv" }, (text) => new UsageError(text));
  if (!Array.isArray(argv) || argv.some((flag) => typeof flag !== "string"))
    throw new UsageError(`${name}: argv must be a list of strings, not ${quoted(argv)}.`);
  return Object.assign(keepingData(server.program(argv)), { serverKind: "database" });
}
