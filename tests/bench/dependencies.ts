/** The cost of a run of one service on SQLite, on Postgres, and on Postgres with an outside service. Needs the npm registry. */
import { application } from "../../services/application.ts";
import { installedPostgres } from "../../runtime/installed.ts";
import { install } from "../guests/install.fixture.ts";
import { row } from "./measure.ts";
import { compareRuns } from "./mongodb.ts";

const DB = { server: "postgres", engine: "installed" } as const;
const SERVERS = {
  sqlite: {},
  postgres: { db: DB },
  outside: { db: DB, outside: { server: "http", guesses: true } },
} as const;

export async function benchDependencies(): Promise<void> {
  if (process.platform !== "linux" || installedPostgres() === null)
    return row("skipped", "", "it needs Linux and Postgres");
  install("tests/guests/dependencies");
  const scenarios = Object.entries(SERVERS).map(([name, servers]) => {
    const api = { entry: "../guests/dependencies/orders.cjs", port: 80, argv: [name] };
    return application({
      name,
      hosts: { ...servers, api: name === "sqlite" ? { ...api, sqlite: "orders.db" } : api },
      setup: ["../guests/dependencies/orders.sql"],
      requests: { "PUT /$id": {}, "GET /": {} },
    });
  });
  await compareRuns(scenarios);
}
