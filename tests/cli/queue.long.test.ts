/** Needs redis-server (Debian's package of that name). */
import { type ChildProcess, execFileSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { stablePort } from "../ports.ts";
import { redisAt, start } from "./redis-server.ts";
import { main, seedbed, temporaryFolder } from "./seedbed.ts";
import { failuresIn, linesIn, reportIn } from "./stored.ts";
import { sweep } from "../sweep.ts";

const folder = temporaryFolder();

const SEEDS = sweep(80, 240);
const CAMPAIGN = ["campaign", "lesson-stale-read", "--base", "queue", "--seeds", `${SEEDS}`, "--no-shrink", "--quiet"];
const KILLS = sweep(6, 20);
/** Redis is killed with the third worker, and again after so many more. */
const REDIS_PERIOD = sweep(3, 8);

type Worker = { readonly child: ChildProcess; readonly isWorking: Promise<unknown> };

async function over(child: ChildProcess): Promise<number | null> {
  if (child.exitCode === null && child.signalCode === null)
    await new Promise((resolve) => child.once("close", resolve));
  return child.exitCode;
}

test("three workers equal the campaign in one piece, though they, Redis and the coordinator are killed", async () => {
  const whole = path.join(folder, "whole");
  expect((await seedbed([...CAMPAIGN, "--workers", "1", "--out", whole], { cwd: folder })).code).toBe(1);
  // How many kills fit into one campaign depends on the machine.
  for (let kills = 0; kills < KILLS; ) {
    const cwd = temporaryFolder();
    const before = kills;
    kills = await campaignUnderKills(cwd, before);
    expect(kills).toBeGreaterThan(before);
    for (const read of [linesIn, failuresIn, reportIn]) expect(read(path.join(cwd, "queued"))).toEqual(read(whole));
  }
});

/** Runs CAMPAIGN to its end, into `cwd`/queued. Returns the number of workers killed, those `before` included. */
async function campaignUnderKills(cwd: string, before: number): Promise<number> {
  const data = path.join(cwd, "redis");
  fs.mkdirSync(data);
  const port = await stablePort();
  const queue = ["--queue", `redis://127.0.0.1:${port}`];
  const tool = (...words: string[]): ChildProcess => start(process.execPath, [...main(), ...words, ...queue], cwd);
  let redis = await redisAt(port, data);
  const worker = (): Worker => {
    const child = tool("work", "--workers", "1");
    const isWorking = new Promise((resolve) => {
      child.stderr!.on("data", (text: Buffer) => text.includes("working") && resolve(true));
    });
    return { child, isWorking };
  };
  let campaign = tool(...CAMPAIGN, "--out", "queued");
  const workers = [worker(), worker(), worker()];
  let kills = before;
  for (; kills < KILLS; kills++) {
    const { child, isWorking } = workers[kills % 3]!;
    await Promise.race([isWorking, over(campaign)]);
    await delay(100);
    // A Redis that is emptied after the last result would forget that the workers may go home.
    if (campaign.exitCode !== null || resultsIn(path.join(cwd, "queued")) >= SEEDS) break;
    child.kill("SIGKILL");
    workers[kills % 3] = worker();
    if (kills % REDIS_PERIOD === 2) {
      redis.kill("SIGKILL");
      await over(redis);
      // Once it comes back empty.
      redis = await redisAt(port, kills === 2 ? data : cwd);
    }
    if (kills === 4) {
      campaign.kill("SIGKILL");
      await over(campaign);
      campaign = tool(...CAMPAIGN, "--resume", path.join(cwd, "queued"));
    }
  }
  expect(await over(campaign)).toBe(1);
  // Whoever is left goes home.
  expect(await Promise.all(workers.map(({ child }) => over(child)))).toEqual([0, 0, 0]);
  redis.kill("SIGKILL");
  return kills;
}

/** Of a store that is being written. */
function resultsIn(store: string): number {
  const file = path.join(store, "results.jsonl");
  return fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n").length - 1 : 0;
}

/** Gives runners `killWorker()`, before their guards could refuse it. */
const ARMED = {
  NODE_OPTIONS: "--import=data:text/javascript,globalThis.killWorker=process._kill.bind(process,process.ppid,9)",
};

type Rig = {
  readonly cwd: string;
  readonly port: number;
  readonly redis: ChildProcess;
  readonly campaign: readonly string[];
  readonly work: readonly string[];
};

/** A Redis, and the starter's scenario with some fields replaced. They may use what the source below defines. */
async function rig(fields: string = ""): Promise<Rig> {
  const cwd = temporaryFolder();
  await seedbed(["init"], { cwd });
  const source = `
    import { scenario } from "seedbed";
    import { registerScenario as base } from "./register.scenario.ts";
    const { ROLE } = process.env;
    let runs = 0;
    export const odd = scenario({ ...base, ${fields} });`;
  fs.writeFileSync(path.join(cwd, "odd.ts"), source);
  const port = await stablePort();
  const flags = ["--queue", `redis://127.0.0.1:${port}`, "--workers", "1"];
  const campaign = ["campaign", "odd.ts", "--no-shrink", "--out", "out", ...flags];
  return { cwd, port, redis: await redisAt(port, cwd), campaign, work: ["work", ...flags] };
}

test.concurrent("a seed that kills its workers is singled out, and never executed by the coordinator", async () => {
  // Of the seeds 2 and 3 only one has this number of clients. So would the run that learns the timing.
  const { cwd, campaign, work } = await rig(
    `settings: { ...base.settings, clients: { kind: "integer", min: 2, max: 4, about: "clients" } },
    faults: { kinds: base.faults.kinds }, node: (name, context) => { if (context.clients.length === 4) killWorker(); return base.node(name, context); }`,
  );
  const ended = seedbed([...campaign, "--seeds", "2..3", "--json"], { cwd });
  let deaths = 0;
  while ((await seedbed(work, { cwd, env: ARMED })).code === null) deaths++;
  expect(deaths).toBe(6);
  // The campaign adds a run without faults to the range.
  expect(JSON.parse((await ended).stdout).scenarios).toMatchObject([
    { held: 2, unknowns: [{ seed: "3", reason: expect.stringContaining("with its worker") }] },
  ]);
});

test.concurrent("what a killed worker had found is compared with the next one", async () => {
  const { cwd, campaign, work } = await rig(`operations: (random, context) => {
    if (ROLE === "odd" && ++runs === 12) killWorker();
    return base.operations(random, context).slice(ROLE === "odd" ? 1 : 0);
  }`);
  const ended = seedbed([...campaign, "--seeds", "1..12"], { cwd });
  expect((await seedbed(work, { cwd, env: { ...ARMED, ROLE: "odd" } })).code).toBeNull();
  await seedbed(work, { cwd });
  expect(await ended).toMatchObject({ code: 3, stderr: expect.stringContaining("A worker reported digest") });
});

test.concurrent("a run that fails on a worker and holds on the coordinator is nondeterminism", async () => {
  const { cwd, campaign, work } = await rig(`node: ROLE === "odd" ? () => () => {} : base.node`);
  void seedbed(work, { cwd, env: { ROLE: "odd" } });
  expect((await seedbed([...campaign, "--seed", "1"], { cwd })).code).toBe(3);
});

test.concurrent("a result that is too large stays out of Redis", async () => {
  const { cwd, campaign, work } = await rig(`watch: () => ({ counts: () => ({ ["x".repeat(70000)]: 1 }) })`);
  void seedbed(work, { cwd });
  expect((await seedbed([...campaign, "--seed", "1"], { cwd })).code).toBe(0);
  // The size of Redis's log would not show it, because the log also grows while the processes wait.
  const log = fs.readFileSync(path.join(cwd, "appendonlydir", "appendonly.aof.1.incr.aof"), "latin1");
  expect([log.includes("odd.ts"), log.includes("x".repeat(100))]).toEqual([true, false]);
});

test("a worker that starts while Redis restarts waits for it", async () => {
  const { cwd, port, redis, campaign, work } = await rig();
  redis.kill("SIGKILL");
  await over(redis);
  const worker = start(process.execPath, [...main(), ...work], cwd);
  expect(String(await once(worker.stderr!, "data"))).toContain("trying again");
  await redisAt(port, cwd);
  expect((await seedbed([...campaign, "--seed", "1"], { cwd })).code).toBe(0);
  expect(await over(worker)).toBe(0);
});

test.concurrent("an address where nobody answers is given up, or left by Ctrl-C", async () => {
  const work = ["work", "--queue", `redis://127.0.0.1:${await stablePort()}`];
  expect(await seedbed(work, { cwd: folder, onErr: (_text, kill) => kill("SIGINT") })).toMatchObject({ code: 130 });
  expect(await seedbed(work, { cwd: folder })).toMatchObject({
    code: 64,
    stderr: expect.stringContaining("cannot be reached: connect ECONNREFUSED"),
  });
});

test("Ctrl-C sends the workers home", async () => {
  const { cwd, campaign, work } = await rig();
  const coordinator = start(process.execPath, [...main(), ...campaign, "--seeds", "100000", "--verbose"], cwd);
  coordinator.stderr!.on(
    "data",
    (text: Buffer) => text.includes("held") && !coordinator.killed && coordinator.kill("SIGINT"),
  );
  expect((await seedbed(work, { cwd })).code).toBe(0);
  expect(await over(coordinator)).toBe(130);
  expect(reportIn(path.join(cwd, "out"))).toMatchObject({ interrupted: true });
});

test("Ctrl-C ends coordinator and worker while Redis is gone", async () => {
  const { cwd, redis, campaign, work } = await rig();
  const ends = [[...campaign, "--seeds", "100000", "--verbose"], work].map((words) => {
    let isSent = false;
    return seedbed(words, {
      cwd,
      onErr: (text, kill) => {
        if (text.includes("held")) redis.kill("SIGKILL");
        if (isSent || !text.includes("is disconnected")) return;
        isSent = true;
        kill("SIGINT");
      },
    });
  });
  expect(await Promise.all(ends)).toMatchObject([{ code: 130 }, { code: 130 }]);
  expect(reportIn(path.join(cwd, "out"))).toMatchObject({ interrupted: true });
});

test("a Redis that is full, or may drop keys, is refused", async () => {
  const { cwd, port, campaign } = await rig();
  for (const [name, value, reason] of [
    ["maxmemory", "1", "Redis refuses: OOM"],
    ["maxmemory-policy", "allkeys-lru", "Set it to noeviction"],
  ] as const) {
    execFileSync("redis-cli", ["-p", `${port}`, "config", "set", name, value]);
    expect(await seedbed(campaign, { cwd })).toMatchObject({ code: 64, stderr: expect.stringContaining(reason) });
  }
});
