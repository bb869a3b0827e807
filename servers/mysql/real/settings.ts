/**
 * The flags of Seedbed's MySQL server: the defaults that make it small and deterministic, and the flags that a scenario
 * may set.
 */
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import type { InstalledMysql } from "./installed.ts";

export type Settings = {
  /** The scenario's flags that are passed on to the real server. */
  readonly flags: readonly string[];
  /** The default database for `.sql` files and invariants. */
  readonly database: string | undefined;
  readonly connectionsMax: number;
  readonly idleSeconds: number;
};

/** The real server's `wait_timeout`, which is MySQL's default. Other values are enforced in virtual time instead. */
export const IDLE_SECONDS = 28_800;
const CONNECTIONS_MAX = 500;
/**
 * The flag that makes MariaDB allow lost updates, as MySQL does. By default, MariaDB 11.6 and later reject them with
 * error 1020.
 */
export const MYSQL_ISOLATION = "--loose-innodb-snapshot-isolation=0";

const COMMON = [
  "--skip-name-resolve",
  "--innodb-buffer-pool-size=64M",
  "--innodb-log-buffer-size=2M",
  "--innodb-autoextend-increment=1",
  "--innodb-doublewrite=0",
  "--innodb-flush-log-at-trx-commit=0",
  "--innodb-flush-method=nosync",
  "--loose-innodb-use-native-aio=0",
  "--innodb-buffer-pool-load-at-startup=0",
  "--innodb-buffer-pool-dump-at-shutdown=0",
  "--key-buffer-size=1M",
  // Purge everything at shutdown, so that a saved data directory has no purge work left.
  "--innodb-fast-shutdown=0",
  // Recalculating statistics in a background thread would change query plans at unpredictable times.
  "--innodb-stats-auto-recalc=0",
  "--innodb-deadlock-detect=0",
  "--event-scheduler=0",
  "--sysdate-is-now",
  // Do not reuse threads, because a reused thread continues its numbering of prepared statements.
  "--thread-cache-size=0",
  "--local-infile=0",
  "--connect-timeout=86400",
  `--max-connections=${CONNECTIONS_MAX + 10}`,
];
const MARIADB = [
  "--innodb-log-file-size=8M",
  "--innodb-data-file-path=ibdata1:6M:autoextend",
  "--innodb-temp-data-file-path=ibtmp1:6M:autoextend",
  "--innodb-undo-tablespaces=0",
  "--aria-pagecache-buffer-size=8M",
  "--debug-no-sync",
  "--skip-ssl",
  MYSQL_ISOLATION,
];
const MYSQL = [
  "--loose-innodb-redo-log-capacity=16M",
  "--loose-innodb-log-writer-threads=0",
  "--innodb-rollback-segments=1",
  "--skip-log-bin",
  "--loose-mysqlx=0",
  "--loose-auto-generate-certs=0",
  "--tls-version=",
  "--information-schema-stats-expiry=0",
  "--performance-schema-digests-size=0",
  "--performance-schema-error-size=0",
  "--performance-schema-events-statements-history-long-size=0",
];
const PASSED = [
  ...["sql-mode", "transaction-isolation", "character-set-server", "collation-server", "default-time-zone"],
  ...["innodb-lock-wait-timeout", "lock-wait-timeout", "innodb-snapshot-isolation", "max-allowed-packet"],
];
const SIMULATED = ["database", "max-connections", "wait-timeout"];

/** Returns all flags for the real server. The flags in `given` override the defaults. */
export function flagsFor({ installer }: InstalledMysql, given: readonly string[] = []): string[] {
  const collation = `--collation-server=utf8mb4_${installer === null ? "0900_ai" : "general"}_ci`;
  const hasOwn = given.some((flag) => flag.startsWith("--character-set-server="));
  const text = hasOwn ? [] : ["--character-set-server=utf8mb4", collation];
  return [...COMMON, ...(installer === null ? MYSQL : MARIADB), ...text, ...given];
}

/** Parses a scenario's flags for the MySQL server. Throws UsageError for an invalid flag. */
export function settingsOf(argv: readonly string[]): Settings {
  const given = new Map<string, string>();
  for (const flag of argv) {
    const [, written = "", value] = /^--([\w-]+)=(.*)$/.exec(flag) ?? [];
    const name = written.replaceAll("_", "-");
    const known = [...SIMULATED, ...PASSED];
    if (!known.includes(name))
      throw new UsageError(`The server "mysql" takes --name=value for ${known.join(", ")}; found ${quoted(flag)}.`);
    given.set(name, value!);
  }
  const number = (name: string, fallback: number, max: number): number => {
    const value = given.get(name) ?? String(fallback);
    if (/^[1-9]\d*$/.test(value) && Number(value) <= max) return Number(value);
    throw new UsageError(`--${name} of the server "mysql" must be from 1 to ${max}, found ${quoted(value)}.`);
  };
  return {
    flags: [...given].filter(([name]) => PASSED.includes(name)).map(([name, value]) => `--${name}=${value}`),
    database: given.get("database") || undefined,
    connectionsMax: number("max-connections", 151, CONNECTIONS_MAX),
    idleSeconds: number("wait-timeout", IDLE_SECONDS, 31_536_000),
  };
}
