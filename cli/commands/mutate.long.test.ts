import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { seedbed, temporaryFolder } from "../../tests/cli/seedbed.ts";
import { FILES, writeProject } from "./mutate.fixture.ts";

const SCHEMA = createRequire(import.meta.url)("mutation-testing-report-schema/mutation-testing-report-schema.json");

function project() {
  const cwd = temporaryFolder();
  writeProject(cwd);
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  return {
    mutate: (words: string, options = {}) => seedbed(["mutate", ...words.split(" ")], { cwd, ...options }),
    read: (name: string) => fs.readFileSync(path.join(cwd, name), "utf8"),
    write: (name: string, text: string) => fs.writeFileSync(path.join(cwd, name), text),
  };
}

test("every kind of file is mutated and none is edited, across an interruption", async () => {
  const { mutate, read, write } = project();
  const onErr = (text: string, kill: (signal: string) => void) => /\n1\/8 [^\n]*\n$/.test(text) && kill("SIGINT");
  const first = await mutate("all.scenario.ts --grep host|guest --files src --seeds 2 -j 1 --out out", { onErr });
  expect(first.code, first.stderr).toBe(130);
  expect(first.stderr).toContain("no scenario loads src/orphan.ts");
  expect(first.stderr).toMatch(/continue with: .* mutate --resume out/);
  expect(first.stdout).toContain(
    "src/busy.mjs:1 BlockStatement: survived 2 runs (2 reached it; 0 of 2 digests changed)",
  );
  expect(first.stdout).toContain("-  return false;\n-}\n+export function isBusy() {}\n");

  for (const [name, message] of [
    ["src/kept.ts", "the sources have changed since this mutation test began (mutated src/kept.ts)"],
    ["client.mjs", "the code of guest has changed"],
  ]) {
    write(name, `${FILES[name]}globalThis.edited = 1;\n`);
    expect(await mutate("--resume out")).toMatchObject({ code: 64, stderr: expect.stringContaining(message) });
    write(name, FILES[name]);
  }

  const second = await mutate("--resume out --json -j 2");
  expect(second.code, second.stderr).toBe(1);
  expect(second.stderr).not.toContain("survived");
  const report = JSON.parse(second.stdout);
  expect(
    report.mutants.map(({ file, location, status, kill }) => `${file}:${location.start.line} ${kill?.by ?? status}`),
  ).toEqual([
    "src/busy.mjs:1 survived",
    "src/busy.mjs:2 timeout",
    "src/kept.ts:1 check",
    "src/orphan.ts:1 unreached",
    "src/same.ts:1 check",
    "src/same.ts:2 unreached",
    "src/sound.js:2 exception",
    "src/typed.cts:1 exception",
  ]);
  expect(report.mutants[4].diff).toContain("\n+/* 😀 */ export function same(größe: string) {}\n");
  expect(JSON.parse(read("out/report.json"))).toEqual(report);
  for (const [name, text] of Object.entries(FILES)) expect(read(name)).toBe(text);

  const standard = JSON.parse(read("out/mutation-report.json"));
  const schema = z.fromJSONSchema(SCHEMA);
  expect(schema.safeParse(standard).error).toBeUndefined();
  expect(standard.files["src/busy.mjs"].mutants.map(({ status }) => status)).toEqual(["Survived", "Timeout"]);
  standard.files["src/busy.mjs"].mutants[0].location.start.column = 0;
  expect(schema.safeParse(standard).success).toBe(false);
});

test.each([
  [
    "--grep wrong --files src",
    /wrong fails without mutants, with seed seedbed\/0: linearizable.*campaign all.scenario.ts --seed seedbed\/0/s,
  ],
  ["--grep host --files src/orphan.ts --seeds 1", /No scenario loads src\/orphan.ts/],
])("mutate %s is an error", async (words, message) => {
  const { code, stdout, stderr } = await project().mutate(`all.scenario.ts ${words} -j 1`);
  expect([code, stdout]).toEqual([64, ""]);
  expect(stderr).toMatch(message);
});
