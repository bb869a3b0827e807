/** The cost of a run of one service on the installed MongoDB and on the installed Postgres. Needs the npm registry. */
import { run } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import { application } from "../../services/application.ts";
import { installedMongodb } from "../../servers/mongodb/real/program.ts";
import { installedPostgres } from "../../runtime/installed.ts";
import { install } from "../guests/install.fixture.ts";
import { headline, median, row, treeMs } from "./measure.ts";

const RUNS = 24;
/** The first runs compile, and start mongod. */
const WARM_UP = 4;
const SERVERS = [{ server: "mongodb" }, { server: "postgres", engine: "installed" }] as const;

export async function benchMongodb(): Promise<void> {
  if (process.platform !== "linux" || installedMongodb() === null || installedPostgres() === null)
    return row("skipped", "", "it needs Linux, mongod and Postgres");
  install("tests/guests/mongodb");
  const requests = { "PUT /$id": {}, "GET /": {} };
  const scenarios = SERVERS.map((db) => {
    const api = { entry: "../guests/mongodb/orders.cjs", port: 80, argv: [db.server] };
    return application({ name: db.server, hosts: { db, api }, requests });
  });
  await compareRuns(scenarios);
}

/** Runs them in turns, and prints a row for each. */
export async function compareRuns(scenarios: readonly Scenario[]): Promise<void> {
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
