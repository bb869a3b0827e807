/** Finds the MySQL or MariaDB server that is installed on this machine. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../../runtime/command/errors.ts";
import { runAs } from "../../../runtime/guards/guards.ts";
import { findInstalled, homebrew, type Installed, outputOf, type Search } from "../../../runtime/packages/installed.ts";

/**
 * An installation of MySQL or MariaDB. `installer` is MariaDB's program for creating a data directory. It is null for
 * MySQL, whose server does that itself.
 */
export type InstalledMysql = Installed & { readonly server: string; readonly installer: string | null };

const NEEDS = "MySQL 8.0 or MariaDB 10.6 or later";
const SEARCH: Search<InstalledMysql> = {
  variable: "SEEDBED_MYSQL_BIN",
  needs: `server of ${NEEDS}`,
  inFolder: mysqlIn,
  others: () => ["/usr/sbin", "/usr/libexec"],
  usual: [...homebrew("mysql"), ...homebrew("mariadb"), ["/usr/local", "mysql"]],
};

/** Returns the MySQL or MariaDB installation, or null if there is none. */
export function installedMysql(): InstalledMysql | null {
  return runAs(null, () => findInstalled(SEARCH));
}

/** Returns the MySQL or MariaDB installation. Throws UsageError if there is none. */
export function requireMysql(): InstalledMysql {
  const installed = installedMysql();
  if (installed !== null) return installed;
  throw new UsageError(
    `The server "mysql" needs ${NEEDS} on Linux or macOS. Install its server programs (apt install mariadb-server, ` +
      `brew install mariadb, or conda-forge's mysql-server), or set ${SEARCH.variable} to their directory.`,
  );
}

function mysqlIn(folder: string): InstalledMysql | null {
  const existing = (...names: string[]): string | undefined =>
    names.map((name) => path.join(folder, name)).find((file) => fs.existsSync(file));
  const server = existing("mariadbd", "mysqld");
  if (server === undefined) return null;
  const [, version, major, minor, mariadb] =
    /Ver ((\d+)\.(\d+)\.\d+(-MariaDB)?)/.exec(outputOf(server, "--version")) ?? [];
  const installer = mariadb === undefined ? null : existing("mariadb-install-db", "../bin/mariadb-install-db");
  const isRecent = Number(major) * 100 + Number(minor) >= (mariadb === undefined ? 800 : 1006);
  return isRecent && installer !== undefined
    ? { folder, version: version!, major: Number(major), server, installer }
    : null;
}
