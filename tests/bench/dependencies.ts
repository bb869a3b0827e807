/** The cost of a run of a service on SQLite, on Postgres, with an outside service, and on MongoDB. Needs the npm registry. */
import { run } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import { application } from "../../services/application.ts";
import { installedMongodb } from "../../servers/mongodb/real/program.ts";
import { installedPostgres } from "../../runtime/packages/installed.ts";
import { install } from "../guests/install.fixture.ts";
import { headline, median, row, treeMs } from "./measure.ts";

const RUNS = 24;
/** The first runs compile, and start mongod. */
const WARM_UP = 4;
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
  if (installedMongodb() === null) return headline("mongodb", "skipped", "it needs mongod");
  await compareRuns(mongodbScenarios());
}

/** A second service, which can use either database. */
function mongodbScenarios(): Scenario[] {
  install("tests/guests/mongodb");
  return Object.entries({ mongodb: { server: "mongodb" } as const, "postgres-for-mongodb": DB }).map(([name, db]) => {
    const api = { entry: "../guests/mongodb/orders.cjs", port: 80, argv: [db.server] };
    return application({ name, hosts: { db, api }, requests: { "PUT /$id": {}, "GET /": {} } });
  });
}

/** Runs them in turns, and prints a row for each. */
async function compareRuns(scenarios: readonly Scenario[]): Promise<void> {
  const all = scenarios.map((scenario) => ({ scenario, wallMs: [] as number[], processorMs: [] as number[] }));
  for (let seed = 0; seed < RUNS; seed++)
    for (const { scenario, wallMs, processorMs } of all) {
      const [startMs, usedMs] = [performance.now(), treeMs(process.pid)];
      const { verdict } = await run(scenario, { seed: String(seed) });
      // A run that ends early does not count.
      if (seed < WARM_UP || verdict !== "held") continue;
      wallMs.push(performance.now() - startMs);
      processorMs.push(treeMs(process.pid) - usedMs);
    }
  for (const { scenario, wallMs, processorMs } of all)
    headline(
      `${scenario.name}: processor time of a run`,
      `${median(processorMs)} ms`,
      `${Math.round(median(wallMs))} ms of wall time; ${wallMs.length} runs`,
    );
}
