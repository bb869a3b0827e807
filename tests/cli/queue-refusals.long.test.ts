/** A queue on servers with passwords, ACLs and foreign data, and with workers that differ from the coordinator. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import { expect, test } from "vitest";
import { stablePort } from "../ports.ts";
import { redisAt } from "./redis-server.ts";
import { type Options, type ProcessResult, seedbed, temporaryFolder } from "./seedbed.ts";

const CAMPAIGN = ["campaign", "lesson-stale-read", "--seed", "1", "--no-shrink", "--workers", "1", "--out", "out"];
const WORK = ["work", "--workers", "1"];
const SECRET = "s3cret/word";
const ENCODED = encodeURIComponent(SECRET);

type Server = { readonly port: number; readonly url: string; readonly cli: (...words: string[]) => string };

async function server(...flags: string[]): Promise<Server> {
  const port = await stablePort();
  await redisAt(port, temporaryFolder(), ["--appendonly", "no", ...flags]);
  const cli = (...words: string[]): string =>
    execFileSync("redis-cli", ["-p", `${port}`, ...words], { encoding: "utf8" }).trim();
  return { port, url: `redis://127.0.0.1:${port}`, cli };
}

function withQueue(words: readonly string[], url: string, options: Options = {}): Promise<ProcessResult> {
  return seedbed([...words, "--queue", url], options);
}

async function expectRefusal(ending: Promise<ProcessResult>, reason: string): Promise<void> {
  const result = await ending;
  expect(result).toMatchObject({ code: 64, stderr: expect.stringContaining(reason) });
  expect(result.stdout + result.stderr).not.toContain("s3cret");
}

/** The BullMQ queue of the campaign, once that has handed out its first chunk. */
async function queueOf({ cli }: Server): Promise<string> {
  while (cli("keys", "bull:*:chunk-0") === "") await delay(100);
  return `seedbed-${cli("get", "seedbed:last")}`;
}

test.concurrent("a user without INFO runs a campaign from SEEDBED_QUEUE; the password is in no output or file", async () => {
  const { port, url, cli } = await server();
  cli("acl", "setuser", "ci", "on", `>${SECRET}`, "~seedbed:*", "~bull:seedbed-*", "+@all", "-@dangerous");
  const cwd = temporaryFolder();
  const ends = await Promise.all([
    seedbed([...CAMPAIGN, "--queue", "--reporter", "progress,json,junit"], {
      cwd,
      env: { SEEDBED_QUEUE: `${url}/2?username=ci&password=${ENCODED}` },
    }),
    seedbed(WORK, { env: { SEEDBED_QUEUE: `redis://ci:${ENCODED}@127.0.0.1:${port}/2` } }),
  ]);
  expect(JSON.parse(ends[0].stdout).totals.runs).toBe(1);
  expect(ends[1].code).toBe(0);
  for (const { stderr } of ends) {
    expect(stderr).toContain(`${url}/2 denies INFO, so its maxmemory-policy is unknown`);
    expect(stderr).not.toContain("NOPERM");
  }
  const files = fs.readdirSync(cwd, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.map(({ name }) => name)).toContain("campaign.json");
  const stored = files.map((file) => fs.readFileSync(path.join(file.parentPath, file.name), "utf8"));
  expect(JSON.stringify([ends, stored])).not.toContain("s3cret");
});

test.concurrent("a refused login or database is reported without the password", async () => {
  const [locked, withoutAuth] = await Promise.all([
    server("--requirepass", SECRET),
    server("--rename-command", "AUTH", "", "--rename-command", "HELLO", ""),
  ]);
  await expectRefusal(withQueue(WORK, `${locked.url}/99?password=${ENCODED}`), "DB index is out of range");
  await expectRefusal(withQueue(WORK, `${locked.url}?password=s3cret`), "WRONGPASS");
  await expectRefusal(withQueue(WORK, `${withoutAuth.url}?password=${ENCODED}`), "unknown command");
  await expectRefusal(seedbed(WORK, { env: { SEEDBED_QUEUE: "" } }), "set SEEDBED_QUEUE");
});

test.concurrent("Redis Cluster is refused", async () => {
  const { url } = await server("--cluster-enabled", "yes", "--cluster-port", `${await stablePort()}`);
  await expectRefusal(withQueue(WORK, url), "is a Redis Cluster");
  await expectRefusal(withQueue(CAMPAIGN, `${url}/1`), "is a Redis Cluster");
});

test.concurrent("another application's value under a key is refused, and kept", async () => {
  const { url, cli } = await server();
  cli("set", "seedbed:campaign", '{"isDone":true}');
  for (const words of [WORK, CAMPAIGN]) await expectRefusal(withQueue(words, url), "seedbed:campaign was not written");
  cli("rename", "seedbed:campaign", "seedbed:last");
  await expectRefusal(withQueue(CAMPAIGN, url), "seedbed:last was not written");
  expect(cli("get", "seedbed:last")).toBe('{"isDone":true}');
  cli("rpush", "seedbed:campaign", "item");
  await expectRefusal(withQueue(WORK, url), "Redis refuses: WRONGTYPE");
});

test.concurrent("denied keys and invalid jobs end a worker; an invalid result ends the coordinator", async () => {
  const redis = await server();
  const { port, url, cli } = redis;
  const campaign = withQueue(CAMPAIGN, url);
  const name = await queueOf(redis);
  for (const keys of ["~other:*", "~seedbed:*"]) {
    cli("acl", "setuser", "ci", "reset", "on", ">s3cret", keys, "+@all");
    await expectRefusal(withQueue(WORK, `${url}?username=ci&password=s3cret`), "Redis refuses: NOPERM");
  }

  const connection = new Redis(url, { maxRetriesPerRequest: null });
  const queue = new Queue(name, { connection });
  const job = (await queue.getJob("chunk-0"))!;
  const cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, "other.mjs"), 'import fs from "node:fs"; fs.writeFileSync("loaded", "");');
  await job.updateData({ jobs: [{ ...job.data.jobs[0], scenario: { name: "other", file: "other.mjs" } }] });
  await expectRefusal(withQueue(WORK, url, { cwd }), '"other.mjs", which the campaign did not announce');
  expect(fs.existsSync(path.join(cwd, "loaded"))).toBe(false);

  const foreign = new Worker(name, async () => ({ results: "ok" }), { connection: { host: "127.0.0.1", port } });
  await expectRefusal(campaign, "the result of a job was not written");
  await Promise.all([foreign.close(true), queue.close()]);
  connection.disconnect();
});

/** A project whose scenario has a guest that replies with `reply`. */
async function guestProject(reply: string): Promise<string> {
  const cwd = temporaryFolder();
  await seedbed(["init"], { cwd });
  const source = `
    import { scenario } from "seedbed";
    import { guest } from "seedbed/guests";
    import { registerScenario as base } from "./register.scenario.ts";
    const program = guest("./idle.cjs");
    const node = (name, context) => (host) => (program(host), base.node(name, context)(host));
    export const withGuest = scenario({ ...base, node });`;
  fs.writeFileSync(path.join(cwd, "guest.ts"), source);
  fs.writeFileSync(path.join(cwd, "idle.cjs"), `setInterval(() => console.log("${reply}"), 60_000);`);
  return cwd;
}

const OTHER_NODE = `${process.versions.node.split(".")[0]}.999.0`;
const ON_OTHER_NODE = {
  NODE_OPTIONS: `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${OTHER_NODE}'})`,
};

test.concurrent("with guests a worker needs the coordinator's Node, scenario files and guest programs", async () => {
  const [{ url }, cwd, copy] = await Promise.all([server(), guestProject("a"), guestProject("a")]);
  const words = CAMPAIGN.with(1, "guest.ts");
  const campaign = withQueue(words, url, { cwd });
  await expectRefusal(withQueue(WORK, url), 'needs the file "guest.ts"');
  await expectRefusal(
    withQueue(WORK, url, { cwd: copy, env: ON_OTHER_NODE }),
    `runs on Node ${process.versions.node}, and this worker on ${OTHER_NODE}`,
  );
  expect(await Promise.all([campaign, withQueue(WORK, url, { cwd: copy })])).toMatchObject([{ code: 0 }, { code: 0 }]);

  fs.appendFileSync(path.join(copy, "idle.cjs"), "globalThis.isEdited = true;");
  const worker = withQueue(WORK, `${url}/1`, { cwd: copy });
  await expectRefusal(withQueue(words.with(-1, "second"), `${url}/1`, { cwd }), "another version of the guest");
  await worker;
});

test.concurrent("without guests a worker may run another version of Node", async () => {
  const { url } = await server();
  const [campaign, worker] = await Promise.all([
    withQueue([...CAMPAIGN, "--verify-determinism", "--json"], url),
    withQueue(WORK, url, { env: ON_OTHER_NODE }),
  ]);
  expect(worker.code).toBe(0);
  expect(JSON.parse(campaign.stdout).determinism).toMatchObject({ checked: 1, differed: 0 });
});
