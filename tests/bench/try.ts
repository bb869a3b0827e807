/**
 * `seedbed try` on a payments service with Postgres, from the command to its finding, and the speed of episodes. The package is built and
 * installed in a temporary project, so this needs the npm registry. Memory and processor time are read from Linux's /proc.
 */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { EXIT } from "../../runtime/command/errors.ts";
import { processorMs } from "../../runtime/processes/spawn.ts";
import { readPage } from "../docs/pages.ts";
import { plainEnv } from "../package/pack.ts";
import { builtPackage } from "./built.ts";
import { headline, median, row } from "./measure.ts";
import { benchPostgresEngines } from "./postgres-engines.ts";

const PACKAGES = [
  ...["@hono/node-server@2.1.13", "dotenv@18.0.10", "hono@4.13.28", "kysely@0.28.21", "pg@8.23.1", "zod@4.6.7"],
  "@electric-sql/pglite@0.6.3",
];
const SAMPLE_MS = 100;
/** Each phase begins with this word on stderr. */
const PHASES = ["probing", "running episodes", "found: "];

const EPISODES = `import { run } from "seedbed";
import scenario from "./payments.scenario.mjs";
const runs = [];
for (let i = 0; i < 11; i++) {
  const startMs = performance.now();
  const { episodes } = await run(scenario, { seed: "episodes/1" });
  runs.push({ episodes: episodes.episodes, ms: performance.now() - startMs });
}
console.log(JSON.stringify(runs));`;

/** A faulty service would measure the waits of its confirmation, so the finding is accepted. */
const RACES = `import * as fs from "node:fs";
import { processes } from "seedbed/services";
const [{ accept, operation }] = JSON.parse(fs.readFileSync(".seedbed/runs/latest/report.json")).scenarios[0].episodes.findings;
const definition = { name: "races", start: [process.argv[2]], servers: ["postgres"], flows: ["./payments.flows.json"] };
const session = processes({ ...definition, accept: [accept] }).service.realTime({});
const runs = [];
for (const count of [1, 1, 30]) {
  const startMs = performance.now();
  const { result } = await session.execute({ seed: "episodes/1", workload: Array.from({ length: count }, () => ({ ...operation })) });
  runs.push({ episodes: result.episodes.episodes, ms: performance.now() - startMs });
}
await session.close();
console.log(JSON.stringify(runs));`;
const START = "tsx src/index.ts";

type Usage = { readonly isWorker: boolean; readonly processorMs: number; readonly peakBytes: number };

export async function benchTry(): Promise<void> {
  if (process.platform !== "linux") return row("skipped", "", "it reads /proc, which only Linux has");
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  try {
    const project = installed(folder);
    await measure(project);
    measureEpisodes(project);
    measureProcesses(project);
    benchPostgresEngines(project);
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

function installed(folder: string): string {
  const [staged, project] = [builtPackage(), path.join(folder, "payments")];
  const npm = (cwd: string, ...words: string[]): string =>
    execFileSync("npm", [...words, "--ignore-scripts", "--silent"], { cwd, env: plainEnv(), encoding: "utf8" }).trim();
  const files = {
    "package.json": '{ "name": "payments", "private": true, "type": "module" }',
    "tsconfig.json": '{ "compilerOptions": { "module": "NodeNext", "paths": { "@/*": ["./src/*"] } } }',
    ".env": "DATABASE_URL=postgres://app@localhost:5432/app\nPORT=3000\n",
    "src/index.ts": readPage("tests/bench/payments/index.ts.txt"),
    "src/db.ts": readPage("tests/bench/payments/db.ts.txt"),
  };
  fs.mkdirSync(path.join(project, "src"), { recursive: true });
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(project, name), text);
  npm(project, "install", "--prefer-offline", "--no-audit", path.join(staged, npm(staged, "pack")), ...PACKAGES);
  return project;
}

/** The first command in a project: nothing is compiled, and Postgres has no image yet. */
async function measure(project: string): Promise<void> {
  const words = ["node_modules/seedbed/dist/cli/main.js", "try", "--base", "bench", "--workers", "2"];
  const env = { ...plainEnv(), SEEDBED_POSTGRES_BIN: process.env["SEEDBED_POSTGRES_BIN"] ?? "" };
  const load = os.loadavg()[0]!;
  const startMs = performance.now();
  const seconds = (): string => `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
  const child = spawn(process.execPath, words, { cwd: project, env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  const begun = new Map<string, string>();
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      for (const phase of PHASES) if (!begun.has(phase) && output.includes(phase)) begun.set(phase, seconds());
    });
  const usages = new Map<number, Usage>();
  const sampling = setInterval(() => sample(child.pid!, usages), SAMPLE_MS);
  const code = await new Promise((resolve) => child.on("close", resolve));
  clearInterval(sampling);
  if (code !== EXIT.failed || !/src\/index\.ts:24 +insert/.test(output))
    throw new Error(`try did not explain the double payment:\n${output}`);
  const all = [...usages.values()];
  const peaks = (some: readonly Usage[]): string => some.map(({ peakBytes }) => Math.round(peakBytes / 1e6)).join(", ");
  const [largest] = all.filter(({ isWorker }) => !isWorker).sort((x, y) => y.peakBytes - x.peakBytes);
  headline("from the command to the first finding", begun.get(PHASES[2]!)!);
  row("  load average before", load.toFixed(1));
  for (const phase of PHASES.slice(0, 2)) row(`  ${phase} begins at`, begun.get(phase)!);
  row("  the command ends at", seconds());
  row(
    "processor time of all processes",
    `${(all.reduce((sum, each) => sum + each.processorMs, 0) / 1000).toFixed(1)} s`,
  );
  headline("peak memory of each worker, MB", peaks(all.filter(({ isWorker }) => isWorker)));
  row("peak memory of the largest other process, MB", peaks([largest!]));
}

/** Wall time of one process, which includes the boots and its Postgres. The first run loads and compiles the code. */
function measureEpisodes(project: string): void {
  fs.writeFileSync(path.join(project, "episodes.mjs"), EPISODES);
  const env = { ...plainEnv(), SEEDBED_POSTGRES_BIN: process.env["SEEDBED_POSTGRES_BIN"] ?? "" };
  const [cold, ...warm] = JSON.parse(
    execFileSync(process.execPath, ["episodes.mjs"], { cwd: project, env, encoding: "utf8" }),
  ) as {
    readonly episodes: number;
    readonly ms: number;
  }[];
  const rate = ({ episodes, ms }: (typeof warm)[number]): number => (1000 * episodes) / ms;
  headline(
    "episodes a second on one worker",
    median(warm.map(rate)).toFixed(0),
    `${cold!.episodes} in a run, with its finding`,
  );
  row("  in a worker's first run", rate(cold!).toFixed(0));
}

/** The same service and flow as real processes, in wall time. */
function measureProcesses(project: string): void {
  const options = {
    cwd: project,
    env: { ...plainEnv(), SEEDBED_POSTGRES_BIN: process.env["SEEDBED_POSTGRES_BIN"] ?? "" },
    encoding: "utf8",
  } as const;
  const startMs = performance.now();
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ["node_modules/seedbed/dist/cli/main.js", "try", "--start", START],
    options,
  );
  if (status !== EXIT.failed) throw new Error(`try --start did not find the double payment:\n${stdout}${stderr}`);
  const seconds = (performance.now() - startMs) / 1000;
  headline(
    "real processes: the whole command, with that finding",
    `${seconds.toFixed(1)} s`,
    /\d+ episodes/.exec(stdout)![0],
  );
  fs.writeFileSync(path.join(project, "races.mjs"), RACES);
  const [, once, often] = JSON.parse(execFileSync(process.execPath, ["races.mjs", START], options)).map(
    ({ episodes, ms }: { readonly episodes: number; readonly ms: number }) => ((1000 * episodes) / ms).toFixed(0),
  );
  headline(
    "real processes: episodes of races a second on one worker",
    often,
    `one race 30 times; ${once} for the first time, which waits to learn the noise`,
  );
}

/** Of a process and all its descendants. */
function sample(pid: number, usages: Map<number, Usage>): void {
  const read = (name: string): string => fs.readFileSync(`/proc/${pid}/${name}`, "utf8");
  try {
    const peakKb = /^VmHWM:\s+(\d+)/m.exec(read("status"))?.[1];
    const used = processorMs(pid);
    if (peakKb === undefined || used === null) return;
    const isWorker = read("cmdline").includes("--single-threaded-gc");
    usages.set(pid, { isWorker, processorMs: used, peakBytes: Number(peakKb) * 1024 });
    for (const child of read(`task/${pid}/children`).match(/\d+/g) ?? []) sample(Number(child), usages);
  } catch {
    // It has ended meanwhile.
  }
}
