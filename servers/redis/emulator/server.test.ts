import { expect, test } from "vitest";
import { guest, redisServer } from "../../index.ts";
import { simulate } from "../../../runtime/guests/run.fixture.ts";
import type { Control } from "../../../sim/control.ts";
import type { Program } from "../../../sim/host.ts";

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

test.each([
  [true, "+OK"],
  [false, "-ERR unknown subcommand 'SETINFO'. Try CLIENT HELP."],
])("CLIENT SETINFO is accepted, except in older repros: %s", async (followsLinux, expected) => {
  let reply = "";
  const client: Program = async ({ net, timers }) => {
    await timers.sleep(100_000);
    const onData = (bytes: Uint8Array): void => void (reply += Buffer.from(bytes));
    const connection = await net.connect({ host: "n1", port: 6379 }, () => ({ onData }));
    connection.write(Buffer.from("CLIENT SETINFO LIB-NAME mine\r\n"));
  };
  await simulate({ n1: guest(redisServer), c1: client }, (control) => control.run(500_000), { followsLinux });
  expect(reply).toBe(`${expected}\r\n`);
});
