import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import type { GuestOptions } from "./boot.ts";
import { guest, guestClient } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

async function linesOf(name: string, options: GuestOptions = {}): Promise<readonly string[]> {
  return (await simulate({ n1: guest(`./fixtures/${name}`, options) }, (control) => control.run(10_000))).lines;
}

function realLinesOf(name: string, ...argv: string[]): string[] {
  const file = `${import.meta.dirname}/fixtures/${name}`;
  return execFileSync(process.execPath, [file, ...argv], { encoding: "utf8" })
    .trim()
    .split("\n");
}

test("a command keeps its meaning in a bundle: #!, require.main, strict mode and its strings", async () => {
  expect(await linesOf("command.cjs")).toEqual(realLinesOf("command.cjs"));
});

test.each(["global", "undeclared", "setter", "polyfill", "defaults", "process", "exit", "data"])(
  "%s: each run prints what Node prints",
  async (habit) => {
    const real = realLinesOf("habits.cjs", habit);
    for (let i = 0; i < 2; i++) expect(await linesOf("habits.cjs", { argv: [habit] })).toEqual(real);
  },
);

test("a transfer does not reach the real event loop", async () => {
  expect(await linesOf("habits.cjs", { argv: ["transfer"] })).toEqual([
    expect.stringContaining("cannot run in a simulation"),
  ]);
});

test("util.debuglog follows the environment of the guest", async () => {
  expect(await linesOf("habits.cjs", { argv: ["debug"], env: { NODE_DEBUG: "a,mi*" } })).toEqual([
    "MINE 1001: hello",
    "2",
  ]);
});

test("the program reads the figures that the scenario gives its machine", async () => {
  const machine = { cpus: 8, memoryBytes: 1e9, hostname: "web-1", pid: 7 };
  const [line] = await linesOf("habits.cjs", { argv: ["machine"], machine });
  expect(JSON.parse(line!)).toEqual({
    cpus: [8, 8, 8],
    memory: [1e9, 5e8],
    name: ["web-1", "web-1", "10.14.0.1"],
    pid: 7,
  });
});

test.each([
  [{ args: [] }, 'A guest has no option "args"'],
  [{ machine: { locale: "de" } }, 'has no option "locale"'],
  [{ machine: { cpus: 0 } }, "machine.cpus must be an integer from 1 to 1024, found 0."],
  [{ machine: { hostname: "" } }, "machine.hostname must be"],
  [{ env: { TZ: ":/etc/localtime" } }, "TZ must name a time zone"],
])("the options %j are refused", (options, message) => {
  expect(() => guest("./fixtures/habits.cjs", options as GuestOptions)).toThrow(message);
});

test("a client without invoke fails the run by name", async () => {
  const client = guestClient("./fixtures/command.cjs");
  await simulate(
    {
      c1: (host) =>
        client(host)
          .invoke({})
          .catch(() => {}),
    },
    async (control) => {
      await control.run(1_000);
      expect(control.world.properties.violations[0]?.details).toBe(
        "/app/command.cjs does not export invoke(operation).",
      );
    },
  );
});

test("what invoke throws shows the line of the client's own file", async () => {
  const client = guestClient("./fixtures/holds.cjs");
  const { lines } = await simulate(
    {
      c1: (host) =>
        client(host)
          .invoke(null)
          .catch(({ stack }) => void process.stdout.write(`${stack}\n`)),
    },
    (control) => control.run(1_000),
  );
  expect(lines[1]).toContain("(/app/holds.cjs:21)");
});
