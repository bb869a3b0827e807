import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../cli/seedbed.ts";
import { blocksOf, readPage, repository } from "../docs/pages.ts";
import { campaign } from "./campaign.fixture.ts";
import { install } from "./install.fixture.ts";
import { sweep } from "../sweep.ts";

beforeAll(() => install("tests/guests"));

test("every package of the list runs under faults, and another process comes to the same digests", () => {
  const file = path.join(import.meta.dirname, "packages.scenario.mjs");
  const { exitCode, said } = campaign(file, "--seeds", `1..${sweep(1, 2)}`, "--verify-determinism");
  expect(said).toContain(`held: ${sweep(12, 24)} runs, 0 failed, 0 unknown`);
  expect(exitCode).toBe(0);
});

test("every package outlives a partition, a kill and a power loss, with one digest under all barrier policies", () => {
  const args = ["runtime/boot.mjs", "tests/guests/policies.mjs"];
  const lines = execFileSync(process.execPath, args, { cwd: repository, encoding: "utf8" }).trim().split("\n");
  expect(lines).toEqual(Array(12).fill(expect.stringMatching(/^\S+ (held:\w{16}) \1 \1$/)));
});

const guide = new Map(
  blocksOf(readPage("docs/servers/guests-redis.md")).map(({ info, text }) => [info.split(" ")[1]!, text]),
);
const inTypeScript = new Map([
  ["server.ts", readPage("tests/guests/programs/visits-server.ts.txt")],
  ["client.ts", readPage("tests/guests/programs/visits-client.ts.txt")],
  ["visits.scenario.ts", guide.get("visits.scenario.mjs")!.replaceAll('.js"', '.ts"')],
]);

test.each([
  ["visits.scenario.ts", inTypeScript],
  // The bug is also found from these files in tests/acceptance/guides.long.test.ts.
  ["visits.scenario.mjs", guide],
])("%s of guests-redis.md counts a visit twice, and with the option of the page it does not", (file, files) => {
  const folder = temporaryFolder();
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.symlinkSync(path.join(import.meta.dirname, "node_modules"), path.join(folder, "node_modules"));
  const campaignWith = (option: string): string => {
    for (const [name, text] of files)
      fs.writeFileSync(path.join(folder, name), text.replace("connectTimeout", `${option}$&`));
    return campaign(path.join(folder, file), "--seeds", "1..6", "--bail").said;
  };
  expect(campaignWith("")).toMatch(/FAIL .*\n +linearizable/);
  expect(campaignWith("autoResendUnfulfilledCommands: false, ")).toContain("held: 6 runs, 0 failed, 0 unknown");
});
