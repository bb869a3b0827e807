import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import type { GuestOptions } from "./boot.ts";
import { guest } from "./guest.ts";
import { simulate } from "./run.test.help.ts";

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

test.each(["transfer", "watch"])("%s does not reach the real event loop", async (habit) => {
  expect(await linesOf("habits.cjs", { argv: [habit] })).toEqual([
    expect.stringContaining("cannot run in a simulation"),
  ]);
});

test("util.debuglog follows the environment of the guest", async () => {
  expect(await linesOf("habits.cjs", { argv: ["debug"], env: { NODE_DEBUG: "a,mi*" } })).toEqual([
    "MINE 1001: hello",
    "2",
  ]);
});
