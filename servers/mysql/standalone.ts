/** Describes how to run the installed MySQL or MariaDB in real time, for applications that run as real processes. */
import { UsageError } from "../../runtime/command/errors.ts";
import { APP, type Handshake, type Standalone } from "../kit/standalone.ts";
import { ask, loginRequest } from "./query.ts";
import { initializerOf, LOCKS_CACHED_MS, WAITS } from "./real/daemon.ts";
import { installedMysql } from "./real/installed.ts";
import { greetingOf, PASSED_FLAGS, PASSED_MARIADB_FLAGS } from "./real/replies.ts";
import { SYSTEM_DATABASES } from "./real/server.ts";
import { flagsFor, MYSQL_ISOLATION } from "./real/settings.ts";
import { valuesIn } from "./reply.ts";
import { CAPABILITY, COMMAND, command, framed, identifier, loginIn, loginPayload, packetIn } from "./wire.ts";

const FLAGS = [
  "--innodb-deadlock-detect=1",
  "--innodb-fast-shutdown=1",
  "--performance-schema=1",
  "--performance-schema-instrument=wait/lock/metadata/sql/mdl=ON",
];
/**
 * A query for the sessions that wait for metadata locks (table locks and GET_LOCK), and for the sessions that block
 * them.
 */
const METADATA_WAITS = `SELECT waiter.processlist_id, holder.processlist_id FROM performance_schema.metadata_locks wanted
  JOIN performance_schema.metadata_locks held ON held.object_schema <=> wanted.object_schema AND held.object_name <=> wanted.object_name
  JOIN performance_schema.threads waiter ON waiter.thread_id = wanted.owner_thread_id
  JOIN performance_schema.threads holder ON holder.thread_id = held.owner_thread_id
  WHERE wanted.lock_status = 'PENDING' AND held.lock_status = 'GRANTED'`;

export const STANDALONE: Standalone = {
  installed: installedMysql,
  packages: "mariadb-server",
  schemes: /^(?:mysql|mariadb|trilogy)/,
  alias: "mariadb",
  commands: (folder, isMariadb) => {
    const installed = installedMysql()!;
    if (isMariadb && installed.installer === null)
      throw new UsageError('The server "mariadb" needs MariaDB, and MySQL was found. Set SEEDBED_MYSQL_BIN.');
    const settings = flagsFor(installed).filter((flag) => !isMariadb || flag !== MYSQL_ISOLATION);
    const flags = [`--datadir=${folder}/data`, `--tmpdir=${folder}`, ...settings];
    const listening = ["--skip-networking", `--socket=${folder}/socket`, `--pid-file=${folder}/pid`];
    return {
      initialize: [...initializerOf(installed), ...flags],
      serve: [installed.server, "--no-defaults", ...flags, ...listening, ...FLAGS],
    };
  },
  socket: "socket",
  ready: /ready for connections/,
  stopSignal: "SIGTERM",
  usualSockets: ["/run/mysqld/mysqld.sock", "/tmp/mysql.sock"],
  variables: (port) => ({
    DATABASE_URL: `mysql://${APP}:${APP}@127.0.0.1:${port}/${APP}`,
    ...{ MYSQL_HOST: "127.0.0.1", MYSQL_TCP_PORT: `${port}` },
  }),
  isWhole: (bytes) => {
    let at = 0;
    while (at < bytes.length) at += packetIn(bytes.subarray(at))?.length ?? bytes.length + 1;
    return at === bytes.length;
  },
  untracked: /^USE /,
  logIn,
  sql: {
    ask: async (host, to, sql) => {
      const { error, rows } = (await ask(host, to, loginRequest("mysql"), [sql])).at(-1)!;
      if (error !== null) throw new Error(error.message);
      return rows.map((row) => valuesIn(row).map((value) => value?.toString() ?? null));
    },
    systemDatabases: SYSTEM_DATABASES,
    databases: "SHOW DATABASES",
    creation: (name) => [`CREATE DATABASE ${identifier(name)}`],
    waits: () => `${WAITS[installedMysql()!.installer === null ? "mysql" : "mariadb"]} UNION ${METADATA_WAITS}`,
    waitsApartUs: 1000 * LOCKS_CACHED_MS,
  },
};

/**
 * Logs a client in to the real server as root, with only the capabilities that the decoder supports. Returns the
 * connection's id.
 */
async function logIn(handshake: Handshake): Promise<number> {
  const next = async (side: "fromClient" | "fromServer"): Promise<Buffer> =>
    (await handshake[side]((bytes) => packetIn(bytes)?.length)).subarray(4);
  const greeting = await next("fromServer");
  handshake.toClient(framed([greetingOf(greeting, false)], 0));
  const { flags, mariadbFlags, collation, database } = loginIn(await next("fromClient"));
  const login = {
    flags: (flags & PASSED_FLAGS) | CAPABILITY.plugin,
    mariadbFlags: mariadbFlags & PASSED_MARIADB_FLAGS,
    collation,
    user: "root",
    database: await handshake.databaseFor(database),
  };
  handshake.toServer(framed([loginPayload(login)], 1));
  let reply = await next("fromServer");
  // The server requests another authentication method. With an empty password, the response is empty for any method.
  if (reply[0] === 0xfe) {
    handshake.toServer(framed([Buffer.alloc(0)], 3));
    reply = await next("fromServer");
  }
  handshake.toClient(framed([reply], 2));
  // A client that named no database selects one later with COM_INIT_DB. Intercept that command to create the database;
  // this is safe because the client waits for the reply.
  if (database === "")
    handshake.divert(async (bytes) => {
      const { payload, length } = packetIn(bytes) ?? {};
      if (length !== bytes.length || payload![0] !== COMMAND.initDatabase) return handshake.toServer(bytes);
      const named = payload!.toString("utf8", 1);
      handshake.toServer(
        framed([command(COMMAND.initDatabase, await handshake.databaseFor(named).catch(() => named))], 0),
      );
    });
  return greeting.readUInt32LE(greeting.indexOf(0) + 1);
}
