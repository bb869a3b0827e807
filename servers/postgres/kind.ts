/**
 * The server kind for Postgres, which is provided by the installed server, Seedbed's SQL engine or PGlite
 * (docs/servers/postgres.md).
 */
import type { ServerKind } from "../kind.ts";
import { SQL_EXAMPLE } from "../query.ts";
import { delayingFront, type Front, plainFront } from "./commit-delays.ts";
import { isPostgres } from "./decoder.ts";
import { engineOf, onEngine } from "./engine.ts";
import { PROGRAMS } from "./guest.ts";
import { selectOnInstalled, selectOnOwnEngine, selectOnPglite } from "./invariant.ts";
import { execute } from "./query.ts";
import { installedPostgresServer } from "./real/program.ts";
import { runScript } from "./script.ts";
import { STANDALONE } from "./standalone.ts";
import { PostgresStore } from "./store.ts";

const SELECTS = { pglite: selectOnPglite, seedbed: selectOnOwnEngine, installed: selectOnInstalled };

export const POSTGRES: ServerKind = {
  title: "Postgres",
  port: 5432,
  host: "db",
  detection: { recognizes: isPostgres, ports: [5432] },
  urls: { postgres: "postgres://app@localhost/app", postgresql: "postgresql://app@localhost/app" },
  real: (definition) => (engineOf(definition) === "installed" ? installedPostgresServer : undefined),
  program: ({ definition: { engine, argv = [] } }, { channels, image, isRandom }) => {
    const front: Front = (host) => (isRandom?.() ? delayingFront : plainFront)(host);
    return onEngine({ engine }, (chosen) =>
      PROGRAMS[chosen]({ argv, ...(chosen === "seedbed" && { channels }) }, front, image),
    );
  },
  standalone: STANDALONE,
  store: (context, server) => new PostgresStore(context, server),
  query: {
    field: "sql",
    run: (host, { address, definition }, { sql, inDatabase }) =>
      SELECTS[engineOf(definition)](host, address, sql!, inDatabase),
  },
  example: SQL_EXAMPLE,
  execute: (host, { address }, sql, params) => execute(host, address, sql, params),
  runScript,
};
