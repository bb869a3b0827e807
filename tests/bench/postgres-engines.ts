/** The three engines for Postgres, on the payments service of `bench try` and on a loop of small statements. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { installedPostgres } from "../../runtime/packages/installed.ts";
import { plainEnv } from "../package/pack.ts";
import { headline, median, row } from "./measure.ts";

const RUNS = 14;
/** The first runs of a worker compile. */
const WARM_UP = 4;
const STATEMENTS = 3_000;
const LOOP = `const client = new (require("pg").Client)("postgres://app@db/app");
client.connect().then(async () => {
  await client.query("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, 100), 0");
  for (let i = 0; i < process.argv[2]; i++) await client.query("UPDATE t SET n = n + 1 WHERE id = $1", [1 + (i % 100)]);
  require("http").createServer((_, response) => response.end()).listen(80);
});`;

export function benchPostgresEngines(project: string): void {
  fs.writeFileSync(path.join(project, "loop.cjs"), LOOP);
  const env = { DATABASE_URL: "postgres://app@db/app", FIXED: "1" };
  const payment = { headers: { "idempotency-key": "$id" }, body: { accountId: "alice", amount: 1 }, retry: false };
  let pgliteMs = 0;
  for (const engine of ["pglite", "seedbed", ...(installedPostgres() === null ? [] : ["installed"])]) {
    const runMs = (api: object, fields: object): number =>
      medianRunMs(project, { name: engine, hosts: { db: { server: "postgres", engine }, api }, ...fields });
    const requests = { "POST /payments": payment, "GET /accounts/alice": {} };
    const ms = runMs({ entry: "./src/index.ts", port: 3000, env, mustRun: false }, { requests });
    const [idleMs, busyMs] = [0, STATEMENTS].map((count) =>
      runMs({ entry: "./loop.cjs", port: 80, argv: [String(count)] }, { faults: [], startup: "60s" }),
    ) as [number, number];
    pgliteMs ||= ms;
    headline(
      `${engine}: a run of the payments service`,
      `${Math.round(ms)} ms`,
      `${(ms / pgliteMs).toFixed(2)} of PGlite's`,
    );
    row(`${engine}: small statements a second`, String(Math.round((1000 * STATEMENTS) / (busyMs - idleMs))));
  }
}

/** Of wall time, which includes the installed server's. Runs that end early do not count. */
function medianRunMs(project: string, definition: object): number {
  const scenario = `import { application } from "seedbed/services";\nexport default application(${JSON.stringify(definition)});`;
  fs.writeFileSync(path.join(project, "engine.scenario.mjs"), scenario);
  const words = `campaign engine.scenario.mjs --seeds 1..${RUNS} --workers 1 --no-shrink --quiet`.split(" ");
  const env = { ...plainEnv(), SEEDBED_POSTGRES_BIN: installedPostgres()?.folder ?? "none" };
  const { stdout, stderr } = spawnSync(process.execPath, ["node_modules/seedbed/dist/cli/main.js", ...words], {
    cwd: project,
    env,
  });
  const results = fs.readFileSync(path.join(project, ".seedbed/runs/latest/results.jsonl"), "utf8");
  const runs = results
    .split("\n")
    .flatMap((line) => (line.includes('"wallMs"') ? [JSON.parse(line.slice(line.indexOf("{")))] : []));
  const held = runs.slice(WARM_UP).filter(({ verdict }) => verdict === "held");
  if (held.length < WARM_UP) throw new Error(`Too few runs held:\n${stdout}${stderr}`);
  return median(held.map(({ wallMs }) => wallMs));
}
