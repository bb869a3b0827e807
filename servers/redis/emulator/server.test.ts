import { expect, test } from "vitest";
import { guest, redisServer } from "../../index.ts";
import { simulate } from "../../../runtime/guests/run.fixture.ts";
import type { Control } from "../../../sim/control.ts";
import type { Program } from "../../../sim/host.ts";
import { commandOf } from "../resp.ts";

/** What a client that counts is told: first for 1.25 s, then by a server that has lost its power and is back. */
async function countOver(appendfsync: string, seed: string): Promise<{ before: string[]; after: string[] }> {
  const flags = { appendonly: "yes", appendfsync, "aof-load-corrupt-tail-max-size": "1000000" };
  const argv = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
  const server = guest(redisServer, { argv });
  const client = guest(new URL("fixtures/counter.mjs", import.meta.url));
  const script = async (control: Control): Promise<void> => {
    await control.run(1_250_000);
    control.powerLoss("n1");
    control.boot("n1");
    await control.run(2_000_000);
  };
  const { lines } = await simulate({ n1: server, c1: client }, script, { seed });
  const answers = lines.filter((line) => line.startsWith(":"));
  return { before: answers.slice(0, 12), after: answers.slice(12) };
}

const countTo = (last: number): string[] => Array.from({ length: last }, (_, i) => `:${i + 1}`);

test("a power loss takes nothing that was answered when each change is synced", async () => {
  const { before, after } = await countOver("always", "1");
  expect(before).toEqual(countTo(12));
  expect(after[0]).toBe(":13");
});

test("a power loss may take what was not synced when that is done once a second", async () => {
  const next: number[] = [];
  for (const seed of ["1", "2", "3", "4"]) {
    const { before, after } = await countOver("everysec", seed);
    expect(before).toEqual(countTo(12));
    next.push(Number(after[0]!.slice(1)));
  }
  // The disk decides what of it was written all the same.
  expect(Math.min(...next)).toBeLessThan(13);
  expect(Math.max(...next)).toBe(13);
});

test("a power loss keeps the unsynced commands that a restart has loaded, when each change is synced", async () => {
  const server = guest(redisServer, { argv: ["--appendonly", "yes", "--appendfsync", "always"] });
  const counter = guest(new URL("fixtures/counter.mjs", import.meta.url));
  const tail = Buffer.from("*2\r\n$4\r\nINCR\r\n$5\r\ncount\r\n".repeat(1_000));
  const n1: Program = async (host) => {
    if (host.boot.incarnation === 2)
      await (await host.disk.open("/app/appendonlydir/appendonly.aof.1.incr.aof")).append(tail);
    await server(host);
  };
  const c1: Program = (host) => (host.boot.incarnation === 1 ? undefined : counter(host));
  const { lines } = await simulate({ n1, c1 }, async (control) => {
    await control.run(100_000);
    control.kill("n1");
    control.boot("n1");
    await control.run(200_000);
    control.powerLoss("n1");
    control.boot("n1");
    await control.run(300_000);
    control.kill("c1");
    control.boot("c1");
    await control.run(600_000);
  });
  expect(lines.find((line) => line.startsWith(":"))).toBe(":1001");
});

test("a command whose name is damaged begins the corrupt tail", async () => {
  const flags = ["--appendonly", "yes", "--aof-load-corrupt-tail-max-size", "100"];
  const server = guest(redisServer, { argv: flags });
  const tail = ["INCR", "IN\0\0", "INCR"].map((name) => `*2\r\n$4\r\n${name}\r\n$5\r\ncount\r\n`).join("");
  const damaged: Program = async (host) => {
    if (host.boot.incarnation > 1)
      await (await host.disk.open("/app/appendonlydir/appendonly.aof.1.incr.aof")).append(Buffer.from(tail));
    await server(host);
  };
  const client = guest(new URL("fixtures/counter.mjs", import.meta.url));
  const { lines } = await simulate({ n1: damaged, c1: client }, async (control) => {
    await control.run(150_000);
    control.kill("n1");
    control.boot("n1");
    await control.run(250_000);
  });
  expect(lines.filter((line) => line.startsWith(":"))).toEqual([":1", ":3"]);
});

/** Sends a command every 50 ms, and returns the words of the last reply. A restart applies the settings. */
async function ask(commands: string[], { seed = "1", boots = 2 } = {}) {
  let reply = "";
  const client: Program = async ({ net, timers }) => {
    for (const command of commands) {
      await timers.sleep(50_000);
      reply = "";
      const onData = (bytes: Uint8Array): void => void (reply += Buffer.from(bytes));
      (await net.connect({ host: "n1", port: 6379 }, () => ({ onData }))).write(Buffer.from(`${command}\r\n`));
    }
  };
  const script = async (control: Control): Promise<void> => {
    for (let boot = 1; boot < boots; boot++) {
      control.kill("n1");
      control.boot("n1", true);
      await control.run(1_000);
    }
    await control.run(1_000_000);
  };
  await simulate({ n1: guest(redisServer), c1: client }, script, { seed });
  return reply.replace(/[*$]\d+\r\n|\r\n$/g, "").replaceAll("\r\n", " ");
}

const MEMBERS = ["SADD s a b c d e f g h", "SMEMBERS s"];
/** Counts the keys that stay and are found, while the others grow in number and then go. */
const SCAN = `local seen, found, pages, cursor = {}, 0, 0, 0 for i = 1, 200 do redis.call('set', 'k' .. i, 1) end
  repeat local page = redis.call('scan', cursor, 'match', 'k*') cursor, pages = page[1], pages + 1
    for _, key in ipairs(page[2]) do found = found + (seen[key] or 1) seen[key] = 0 end
    for i = 1, 400 do if pages % 2 == 0 then redis.call('del', i) else redis.call('set', i, 1) end end
  until cursor == '0' return {found, pages}`;

test.each([
  ["CLIENT SETINFO", ["CLIENT SETINFO LIB-NAME mine"], /^\+OK$/],
  ["a scan", [commandOf(["EVAL", SCAN, "0"])], /^:200 :\d\d$/],
  ["a set", MEMBERS, /^(?!a b c)[a-h ]{15}$/],
  ["TIME", ["TIME\r\nTIME"], /^(\d+ \d+) (?!\1)/],
  ["expiry under load", ["SET k v PX 10", "PING", "PING", "DBSIZE"], /:0/],
  ["a cyclic reply", ["EVAL ARGV[1]=ARGV;return(ARGV) 0"], /stack limit/],
])("%s is as in Redis", async (_, commands, expected) => {
  expect(await ask(commands)).toMatch(expected);
});

test("orders depend on the seed and not on the boot, and the store of episodes gets that of insertion", async () => {
  expect(await ask(MEMBERS, { seed: "2" })).not.toBe(await ask(MEMBERS));
  expect(await ask(MEMBERS, { boots: 3 })).toBe(await ask(MEMBERS));
  expect(await ask(["MSET a 1 b 1 c 1 d 1", "CLIENT SETNAME seedbed-store\r\nKEYS *"])).toBe("+OK a b c d");
});
