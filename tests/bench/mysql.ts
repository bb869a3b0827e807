/** The compiled `seedbed mysql` on real MariaDB servers, and the manager's plans for simulated ones. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { withServers } from "../../scenarios/mysql/bench.fixture.ts";
import { createManager, type Layout, type Request } from "../../systems/mysql/index.ts";
import { until } from "../etcd/servers.ts";
import { Application, Operator } from "../mysql/application.ts";
import { type Server, Servers } from "../mysql/servers.ts";
import { builtMain } from "./built.ts";
import { headline, median, row, secondsOf, short } from "./measure.ts";

const ROWS = Number(process.env["MYSQL_ROWS"] ?? 250_000);
const ROUNDS = 5;
const PEAK_PROBE = 'data:text/javascript,process.on("exit",()=>console.error("peak",process.resourceUsage().maxRSS))';

/** The time of the copy step, which includes erasing the spare and counting its rows, and the peak memory. */
async function clone(operator: Operator, spare: Server): Promise<{ readonly ms: number; readonly peakMib: number }> {
  const { child, ended } = operator.start("clone all");
  const stepsMs: number[] = [];
  child.stderr.on("data", () => stepsMs.push(performance.now()));
  const { code, stderr } = await ended;
  if (code !== 0) throw new Error(stderr);
  await operator.run(`remove all ${spare.name}`);
  await operator.run(`add-spare ${spare.name}`);
  return { ms: stepsMs[1]! - stepsMs[0]!, peakMib: Number(/peak (\d+)/.exec(stderr)![1]) / 1024 };
}

/** Milliseconds. As in the manager's copy, the target does not log the rows. */
async function dump(from: Server, to: Server): Promise<number> {
  const client = ({ port }: Server): string => `--no-defaults --host=127.0.0.1 --port=${port} --user=tester`;
  const line = `mariadb-dump ${client(from)} --single-transaction app | mariadb ${client(to)} --init-command='SET sql_log_bin = 0' app`;
  const startMs = performance.now();
  const [code] = await once(spawn("bash", ["-o", "pipefail", "-c", line], { stdio: "inherit" }), "exit");
  if (code !== 0) throw new Error(`${line} exited with ${code}.`);
  return performance.now() - startMs;
}

async function benchCopy(servers: Servers, main: string): Promise<void> {
  const [source, spare, peer] = (await servers.start(3)) as [Server, Server, Server];
  await source.fill(1, ROWS);
  const operator = new Operator(servers.folder, ["--import", PEAK_PROBE, main], [source], [spare]);
  await operator.run("init layout.json");
  const rounds = [];
  for (let i = 0; i < ROUNDS; i++) rounds.push({ ...(await clone(operator, spare)), dumpMs: await dump(source, peer) });
  const ratios = rounds.map(({ ms, dumpMs }) => dumpMs / ms);
  const rate = (times: number[]): string => `${short((1_000 * ROWS) / median(times))} rows/s`;
  row(`copy of ${ROWS} rows`, rate(rounds.map(({ ms }) => ms)));
  row("mariadb-dump | mariadb", rate(rounds.map(({ dumpMs }) => dumpMs)));
  headline(
    "rate of a copy, relative to the dump's",
    median(ratios).toFixed(2),
    `rounds ${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`,
  );
  row(`peak resident memory, ${ROWS} rows`, `${median(rounds.map(({ peakMib }) => peakMib)).toFixed(0)} MiB`);
  await source.fill(ROWS + 1, 8 * ROWS);
  row(`peak resident memory, ${8 * ROWS} rows`, `${(await clone(operator, spare)).peakMib.toFixed(0)} MiB`);
}

async function benchPauses(servers: Servers, main: string): Promise<void> {
  const all = await servers.start(6);
  for (const server of all.slice(0, 2)) await server.fill(0, 99_999);
  const operator = new Operator(servers.folder, [main], all.slice(0, 2), all.slice(2));
  await operator.run("init layout.json");
  const application = new Application(operator, all, 4, (writer, turn) => writer * 25_000 + (turn % 25_000));
  application.thinkMs = 20;
  const pauseOf = async (line?: string): Promise<number> => {
    application.pauseMs = 0;
    if (line !== undefined) await operator.run(line);
    const goal = application.acknowledged + 200;
    await until("writes are acknowledged", () => application.acknowledged >= goal);
    return Math.round(application.pauseMs);
  };
  try {
    await pauseOf();
    row("longest write, no operation", `${await pauseOf()} ms`);
    const pauses = [];
    for (let i = 0; i < ROUNDS; i++) pauses.push(await pauseOf("promote all"));
    headline("longest write pause, promotion", `${Math.max(...pauses)} ms`, `rounds ${pauses.join(", ")}`);
    for (const line of ["split all low=0 high=50000", "split-reads all", "split-writes all", "split-cleanup all"])
      row(`longest write pause, ${line.split(" ")[0]}`, `${await pauseOf(line)} ms`);
  } finally {
    await application.stop();
  }
}

/** 48 shards of four servers, and 8 spares. The time includes the simulation of all of them. */
async function benchPlans(): Promise<void> {
  const names = Array.from({ length: 200 }, (_, i) => `db${i}`);
  const pools: Layout["pools"] = Array.from({ length: 48 }, (_, i) => ({
    name: `shard${i}`,
    range: { min: i * 1_000, max: i === 47 ? null : i * 1_000 + 999 },
    primary: names[4 * i]!,
    replicas: (["active", "standby", "standby"] as const).map((role, j) => ({ server: names[4 * i + j + 1]!, role })),
  }));
  const requestsOf = ({ name: pool, range: { min } }: Layout["pools"][number]): Request[] => [
    { kind: "promote", pool, to: null },
    { kind: "failover", pool, acceptsLoss: false },
    {
      kind: "split",
      pool,
      children: [
        { name: "low", min },
        { name: "high", min: min + 500 },
      ],
      replicas: 3,
    },
  ];
  const secondsFor = (requests: readonly Request[]): Promise<number> =>
    secondsOf(() =>
      withServers(names, async ({ host, driver, store }) => {
        const manager = createManager(host, { driver, store });
        await manager.init({ isSemiSync: true, pools, spares: names.slice(192) });
        for (const request of requests) await manager.plan(request);
      }),
    );
  const requests = pools.flatMap(requestsOf);
  const ms = 1_000 * (await secondsFor(requests));
  const note = `processor time; the mean of ${requests.length}, with the set-up of the servers`;
  row("one plan, 200 simulated servers", `${(ms / requests.length).toFixed(1)} ms`, note);
}

export async function benchMysql(): Promise<void> {
  await benchPlans();
  const servers = new Servers();
  try {
    for (const part of [benchCopy, benchPauses]) {
      await part(servers, builtMain());
      await servers.clear();
    }
  } finally {
    await servers.remove();
  }
}
