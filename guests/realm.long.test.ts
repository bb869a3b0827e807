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
