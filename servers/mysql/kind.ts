/** The server kind for the locally installed MySQL or MariaDB (docs/servers/mysql-server.md). */
import type { ServerKind } from "../kind.ts";
import { SQL_EXAMPLE } from "../query.ts";
import { isMysql, mysqlDatabaseIn } from "./decoder.ts";
import { databaseFor, execute, runScript, selectOnMysql } from "./query.ts";
import { mysqlServer } from "./real/program.ts";
import { STANDALONE } from "./standalone.ts";
import { MysqlStore } from "./store.ts";

export const MYSQL: ServerKind = {
  title: "MySQL",
  port: 3306,
  host: "db",
  detection: {
    recognizes: isMysql,
    ports: [3306],
    // Pass the database's name as a flag, because the setup's `.sql` files need it before the program has started.
    flagsFor: ({ sent }) => (mysqlDatabaseIn(sent) === "" ? [] : [`--database=${mysqlDatabaseIn(sent)}`]),
  },
  urls: { mysql: "mysql://app@localhost/app" },
  real: () => mysqlServer,
  program: ({ definition }, { image }) => mysqlServer.program(definition.argv ?? [], image),
  standalone: STANDALONE,
  store: (context, server) => new MysqlStore(context, server),
  query: {
    field: "sql",
    run: (host, { address }, { sql, inDatabase }) => selectOnMysql(host, address, sql!, inDatabase),
  },
  example: SQL_EXAMPLE,
  execute,
  runScript: (host, { address, definition }, { sql, env, scripts }) =>
    runScript(host, address, sql, databaseFor(definition.argv ?? [], env, scripts())),
};
