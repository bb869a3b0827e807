/**
 * Describes how to run the installed Postgres, unmodified and in real time, for applications that run as real
 * processes.
 */
import * as path from "node:path";
import { installedPostgres } from "../../runtime/packages/installed.ts";
import { APP, type Handshake, type Standalone } from "../kit/standalone.ts";
import { quoted } from "./database.ts";
import { NEGOTIATIONS } from "./decoder.ts";
import { askPostgres } from "./query.ts";
import { CREATED_AT_LOGIN } from "./real/catalog.ts";
import { decoded, encoded, message, messagesIn, textsOf, typeOf } from "./wire.ts";

const SOCKET = ".s.PGSQL.5432";
const INITDB = ["--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync", "--wal-segsize=1"];
const SETTINGS = ["listen_addresses=", "fsync=off", "jit=off", "max_connections=300", "deadlock_timeout=100ms"];

export const STANDALONE: Standalone = {
  installed: installedPostgres,
  packages: "postgresql",
  schemes: /^(?:postgres|pgsql|postgis)/,
  commands: (folder) => {
    const of = (program: string): string[] => [path.join(installedPostgres()!.folder, program), "-D", `${folder}/data`];
    return {
      initialize: [...of("initdb"), ...INITDB, `--lc-ctype=${process.platform === "linux" ? "C" : "en_US"}.UTF-8`],
      serve: [...of("postgres"), "-k", folder, ...SETTINGS.flatMap((each) => ["-c", each])],
    };
  },
  socket: SOCKET,
  ready: /ready to accept connections/,
  stopSignal: "SIGINT",
  usualSockets: [`/run/postgresql/${SOCKET}`, `/tmp/${SOCKET}`],
  variables: (port) => ({
    DATABASE_URL: `postgresql://${APP}:${APP}@127.0.0.1:${port}/${APP}`,
    ...{ PGHOST: "127.0.0.1", PGPORT: `${port}`, PGUSER: APP, PGDATABASE: APP, PGSSLMODE: "disable" },
  }),
  isWhole: (bytes) => {
    if (bytes[0] === 0) return bytes.length >= 4 && bytes.length >= bytes.readInt32BE(0);
    if (!/[A-Za-z]/.test(typeOf(bytes))) return true;
    const [type = "", , end] = [...messagesIn(bytes)].at(-1) ?? [];
    return end === bytes.length && !"PBDEC".includes(type);
  },
  untracked: /^(?:\(prepare\)$|DEALLOCATE\b|(?:UN)?LISTEN\b)/i,
  logIn,
  sql: {
    ask: async (host, to, sql) => {
      const answer = await askPostgres(host, to, sql, { database: "postgres" });
      if ("error" in answer) throw new Error(answer.error);
      return answer.rows;
    },
    systemDatabases: ["postgres", "template0", "template1"],
    // List the largest database first. A login made only to run CREATE DATABASE leaves an empty one, which must not be
    // mistaken for the application's.
    databases: "SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY pg_database_size(oid) DESC, oid",
    creation: (name) => [
      `CREATE DATABASE ${quoted(name)}`,
      `COMMENT ON DATABASE ${quoted(name)} IS '${CREATED_AT_LOGIN}'`,
    ],
    waits: () =>
      "SELECT pid, unnest(pg_blocking_pids(pid) || pg_safe_snapshot_blocking_pids(pid)) FROM pg_stat_get_activity(NULL)",
    waitsApartUs: 0,
  },
};

async function logIn(handshake: Handshake): Promise<number> {
  const lengthAt = (at: number) => (bytes: Buffer) => (bytes.length < at + 4 ? undefined : at + bytes.readInt32BE(at));
  const startup = await handshake.fromClient(lengthAt(0));
  const version = startup.readInt32BE(4);
  if (NEGOTIATIONS.includes(version)) {
    handshake.toClient(Buffer.from("N"));
    return logIn(handshake);
  }
  // Forward a first message that is not a login, such as a cancel request, unchanged.
  if (version >> 16 !== 3) {
    handshake.toServer(startup);
    return 0;
  }
  const texts = textsOf(startup, Number.POSITIVE_INFINITY, 8).slice(0, -1);
  const given = new Map(texts.flatMap((name, i) => (i % 2 === 0 ? [[name, texts[i + 1] ?? ""] as const] : [])));
  const user = decoded(given.get("user") ?? "postgres");
  // Ignore a failure, because the application may already have created the role itself, with fewer privileges.
  if (user !== "postgres") await handshake.once(`CREATE ROLE ${quoted(user)} SUPERUSER LOGIN`).catch(() => {});
  const named = decoded(given.get("database") ?? "") || (user === "postgres" ? "" : user);
  given.set("database", encoded(await handshake.databaseFor(named)));
  handshake.toServer(message("", version, ...[...given].flat(), ""));
  for (;;) {
    const reply = await handshake.fromServer(lengthAt(1));
    handshake.toClient(reply);
    if ("KE".includes(typeOf(reply))) return typeOf(reply) === "K" ? reply.readInt32BE(5) : 0;
  }
}
