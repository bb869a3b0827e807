/** Limits and signals of `seedbed tla`. Each evaluation here would run for hours, so a test ends only if they act. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { type Options, type ProcessResult, seedbed, temporaryFolder } from "./seedbed.ts";

const SPINS = String.raw`\A i \in 1..10^12 : i > 0`;
const GROWS = String.raw`\A s \in SUBSET (1..40) : s # {0}`;

function run(words: readonly string[], condition: string, options: Options = {}): Promise<ProcessResult> {
  const cwd = temporaryFolder();
  const body = `VARIABLE x\nInit == x = 0\nNext == PrintT("begun") /\\ x' = (IF ${condition} THEN 0 ELSE 1)`;
  fs.writeFileSync(path.join(cwd, "Slow.tla"), `---- MODULE Slow ----\nEXTENDS Integers, TLC\n${body}\n====\n`);
  fs.writeFileSync(path.join(cwd, "Slow.cfg"), "INIT Init\nNEXT Next\n");
  return seedbed(["tla", ...words, "Slow", "--json"], { cwd, ...options });
}

function stopOf({ code, stdout }: ProcessResult): readonly unknown[] {
  const { verdict, stopped } = JSON.parse(stdout) as { verdict: string; stopped: string };
  return [code, verdict, stopped];
}

test.each([[["check"]], [["check", "--simulate"]]])("--max-memory ends one long evaluation: %j", async (words) => {
  const result = await run([...words, "--max-memory", "128"], GROWS);
  expect(stopOf(result)).toEqual([2, "unknown", "stopped at the memory limit of 128 MiB (--max-memory)"]);
});

test("a value too large for Node ends as out of memory", async () => {
  const doubled = String.raw`LET f[n \in Nat] == IF n = 0 THEN <<>> ELSE <<f[n - 1], f[n - 1]>> IN ToString(f[40]) = ""`;
  expect(stopOf(await run(["check", "--max-memory", "128"], doubled))).toEqual([
    2,
    "unknown",
    expect.stringContaining("memory"),
  ]);
});

test("--time-limit ends one long evaluation that floods the output", async () => {
  const result = await run(["coverage", "--time-limit", "200ms"], `${SPINS} /\\ PrintT(i)`);
  expect(stopOf(result)).toEqual([2, "unknown", "stopped after 0.2 s"]);
});

test.each([
  ["check", "SIGINT"],
  ["cross-check", "SIGTERM"],
] as const)("tla %s ends on %s inside one long evaluation", async (command, signal) => {
  const result = await run([command], SPINS, {
    env: { TLA2TOOLS_JAR: "" },
    onErr: (text, kill) => text === '"begun"\n' && kill(signal),
  });
  expect(stopOf(result)).toEqual([130, "unknown", "interrupted"]);
});

test("--time-limit ends TLC too", async () => {
  const bin = temporaryFolder();
  fs.writeFileSync(path.join(bin, "java"), "#!/bin/sh\nexec sleep 1000\n", { mode: 0o755 });
  const env = { TLA2TOOLS_JAR: path.join(bin, "java"), PATH: `${bin}${path.delimiter}${process.env["PATH"]}` };
  const { code, stdout } = await run(["cross-check", "--time-limit", "1s"], "TRUE", { env });
  expect([code, stdout]).toEqual([2, expect.stringContaining("stopped by --time-limit")]);
});

test.each([
  [3_000, 0, "begun"],
  [100_000, 64, "of module Slow: nested too deep: the limit is 4000 levels"],
])("an expression nested %i deep exits with %i", async (depth, code, message) => {
  const result = await run(["check"], `${"(".repeat(depth)}TRUE${")".repeat(depth)}`);
  expect([result.code, result.stderr]).toEqual([code, expect.stringContaining(message)]);
});
