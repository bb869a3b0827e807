/** The Redis emulator against Debian's redis-server 7.0: the same commands get the same replies and leave the same data. */
import * as fs from "node:fs";
import * as net from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { COMMANDS, CONTAINERS } from "../../servers/redis/emulator/commands/index.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { contentsOf, withSortedJobs } from "./answers.ts";
import { recordBullmq } from "./bullmq-session.ts";
import { DIALOGUES } from "./dialogues.ts";
import { FORMS } from "./grammar.ts";
import { playSeed } from "./random-commands.ts";
import { type Answer, Connection, type Server, startServer } from "./servers.ts";
import { sweep } from "../sweep.ts";

const SEEDS = Array.from({ length: sweep(15, 50) }, (_, i) => i + 1);
const COMMANDS_PER_SEED = 500;
const SCRIPTS = fs
  .readFileSync(new URL("scripts.lua", import.meta.url), "latin1")
  .trim()
  .split("\n")
  .slice(1);

let redis: Server;
let emulator: Server;
beforeAll(async () => {
  redis = await startServer("redis");
  emulator = await startServer("emulator");
});
afterAll(() => Promise.all([redis?.kill(), emulator?.kill()]));

type Session = (connection: Connection, server: Server) => Promise<Answer[]>;

/** Reports the first difference alone: the later ones follow from it. */
async function expectSame(session: Session, mask: (line: string) => string = String): Promise<void> {
  const [expected, found] = await Promise.all(
    [redis, emulator].map(async (server) => {
      const connection = new Connection(server);
      await connection.ask("flushall");
      const answers = [...(await session(connection, server)), ...(await contentsOf(connection)), "end"];
      await connection.quit();
      return answers.map((answer) => mask(JSON.stringify(answer)));
    }),
  );
  for (const [i, line] of expected!.entries()) expect(found![i]).toBe(line);
}

test.each(SEEDS)("the commands of seed %i", (seed) =>
  expectSame((connection) => playSeed(connection, seed, COMMANDS_PER_SEED)),
);

test.each(SCRIPTS)("the script %s", (script) =>
  expectSame(async (connection) => [await connection.ask("eval", script, "1", "k", "1", "\xff\x00\xc3")]),
);

test.each(Object.entries(DIALOGUES))("%s", (_, dialogue) =>
  expectSame(async (control, server) => {
    const clients = new Map(["a", "b", "c"].map((name) => [name, new Connection(server)]));
    for (const client of clients.values()) await client.ask("ping");
    for (const [name, ...words] of dialogue.split(/; |\n */).map((step) => step.split(" "))) {
      clients.get(name!)!.send(words);
      // A step may get no reply. The second ping is read in a later turn of the server's loop than the step.
      await control.ask("ping");
      await control.ask("ping");
    }
    return Promise.all([...clients.values()].map((client) => client.quit()));
  }),
);

// The random commands lack WAIT, because its reply would depend on the timing of a real replica.
test("WAIT without a replica, with valid and invalid arguments", () =>
  expectSame(async (connection) => {
    const answers: Answer[] = [];
    for (const count of ["0", "1", "-1", "junk"])
      for (const ms of ["2", "-1", "0.5", "junk"]) answers.push(await connection.ask("wait", count, ms));
    for (const words of ["multi", "wait 1 0", "exec", "wait 1"])
      answers.push(await connection.ask(...words.split(" ")));
    return answers;
  }));

test("every command of Redis is either implemented or refused by name", async () => {
  const connection = new Connection(redis);
  const names = (await connection.ask("command", "list")).slice(1).map((name) => name.slice(1));
  await connection.quit();
  expect(names).toContain("object|encoding");
  const isKnown = (name: string): boolean => [name, name.split("|")[0]!].some((each) => COMMANDS.has(each));
  expect(names.filter((name) => !isKnown(name) && !CONTAINERS.has(name))).toEqual([]);
});

test("HyperLogLog gives the estimates of Redis", () =>
  expectSame(async (connection) => {
    const answers: Answer[] = [];
    for (let round = 0; round < 40; round++) {
      const elements = Array.from({ length: 2 * round * round }, (_, i) => `${"é".repeat(i % 9)}${round}/${i}`);
      await connection.ask("pfadd", `h${round % 2}`, ...elements);
      answers.push(await connection.ask("pfcount", "h0"), await connection.ask("pfcount", "h0", "h1"));
    }
    return [...answers, await connection.ask("del", "h0", "h1")];
  }));

test("every command is compared, but those that describe the process, its clients or the time", () => {
  const steps = Object.values(DIALOGUES).flatMap((dialogue) => dialogue.split(/; |\n */).map((step) => step.slice(2)));
  const forms = [...FORMS, ...steps, "quit", "wait"].map((form) => form.split(" ").map((word) => word.split("|")));
  const isUsed = (name: string): boolean =>
    forms.some((form) => name.split("|").every((word, i) => form[i]?.includes(word)));
  const others = [...COMMANDS].flatMap(([name, { flags }]) =>
    isUsed(name) || flags.includes("unsupported") ? [] : name,
  );
  // Clients send these when they connect, and Redis 7.0 lacks two of them.
  const accepted = ["client|no-evict", "client|no-touch", "client|setinfo"];
  expect(others.sort()).toEqual(["client|id", "client|info", "client|list", ...accepted, "time"]);
});

test.each([
  ["no password", []],
  ["a password", ["--requirepass", "sésame"]],
])("authentication with %s", async (_, flags) => {
  const password = Buffer.from("sésame").toString("latin1");
  const steps = `get k; nonsense; get; multi; hello 3; auth x; auth other P; hello 2 auth default x setname n; auth P; get k
    client getname; auth x; get k; reset; ping; auth default P; eval return(redis.call('ping')) 0; reset
    hello 3 setname n auth default P; client getname; get k`;
  const play = async (kind: "redis" | "emulator"): Promise<string[]> => {
    const server = await startServer(kind, ...flags);
    onTestFinished(async () => void (await server.kill()));
    const connection = new Connection(server);
    const answers: string[] = [];
    for (const step of steps.split(/; |\n */)) {
      const answer = await connection.ask(...step.split(" ").map((word) => (word === "P" ? password : word)));
      answers.push(`${step}: ${String(answer).replace(/\$id,:\d+/, "")}`);
      if (step === "multi") await connection.ask("discard");
    }
    await connection.quit();
    return answers;
  };
  expect(await play("emulator")).toEqual(await play("redis"));
});

test("INFO returns the sections that it is asked for", () =>
  expectSame(async (connection) => {
    const titles = async (...names: string[]) => String(await connection.ask("info", ...names)).match(/^# \w+/gm)!;
    return [await titles("memory"), await titles("KEYSPACE", "server", "nonsense")];
  }));

test("the emulator listens on 127.0.0.1, or on the address of --bind", async () => {
  const reaches = (host: string, { port }: Server): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = net.connect(port, host, () => resolve(Boolean(socket.destroy())));
      socket.on("error", () => resolve(false));
    });
  const bound = await startServer("emulator", "--bind", "127.0.0.2");
  onTestFinished(async () => void (await bound.kill()));
  expect([await reaches("127.0.0.1", emulator), await reaches("127.0.0.2", emulator)]).toEqual([true, false]);
  expect([await reaches("127.0.0.1", bound), await reaches("127.0.0.2", bound)]).toEqual([false, true]);
});

test("BullMQ's scripts with their recorded arguments", async () => {
  const calls = await recordBullmq(redis);
  expect(new Set(calls.filter(([name]) => name === "eval").map(([, source]) => source)).size).toBeGreaterThan(20);
  const replay: Session = async (connection) => {
    const answers: Answer[] = [];
    for (const words of calls) answers.push(await connection.ask(...words));
    expect(answers.filter((answer) => answer[0] === "-")).toEqual([]);
    return answers;
  };
  await expectSame(replay, (line) => withSortedJobs(line).replace(/\$\d{13}-\d+/g, "an id from the server's clock"));
});

test("after a SIGKILL the emulator and redis-server both find the data in the emulator's append-only file", async () => {
  const folder = temporaryFolder();
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const visit = async (kind: "redis" | "emulator", seeds: readonly number[]): Promise<Answer[]> => {
    const server = await startServer(kind, "--appendonly", "yes", "--appendfsync", "no", "--dir", folder);
    const connection = new Connection(server);
    try {
      for (const seed of seeds) {
        await playSeed(connection, seed, COMMANDS_PER_SEED);
        // Moved aside, so that later seeds do not overwrite what this one has left.
        await connection.ask(
          "eval",
          "for _, k in ipairs(redis.call('keys', '??')) do redis.call('rename', k, k .. ARGV[1]) end",
          "0",
          `${seed}`,
        );
      }
      return await contentsOf(connection);
    } finally {
      await server.kill();
    }
  };
  const before = await visit("emulator", SEEDS.slice(0, 15));
  expect(before.length).toBeGreaterThan(200);
  expect(await visit("emulator", [])).toEqual(before);
  expect(await visit("redis", [])).toEqual(before);
});
