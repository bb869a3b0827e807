/** `seedbed maelstrom test`: its flags, its logs, and the other commands on its failures. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { repository } from "../docs/pages.ts";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { has } from "../setup/programs.ts";

const cwd = temporaryFolder();
fs.cpSync(path.join(repository, "examples/maelstrom"), cwd, { recursive: true });
afterAll(() => fs.rmSync(cwd, { recursive: true }));

const maelstrom = (flags: string, env = {}) =>
  seedbed(["maelstrom", "test", "-j", "1", ...flags.split(" ")], { cwd, env });
const BROADCAST = "-w broadcast --node-count 3 --topology line --time-limit 4 --nemesis partition --seed 1";

test("a failure has the nodes' logs, JUnit and a repro that replays", async () => {
  const { code, stdout } = await maelstrom(`${BROADCAST} --bin broadcast.mjs --no-shrink --out lost once`);
  expect(code).toBe(1);
  expect(stdout).toMatch(/^messages per operation: [\d.]+ between servers/m);
  expect(fs.readFileSync(path.join(cwd, "lost/node-logs/n1.log"), "utf8")).toContain("neighbours: n0,n2");
  expect(fs.readFileSync(path.join(cwd, "lost/junit.xml"), "utf8")).toContain("lacks acknowledged values");
  const [failure] = fs.readdirSync(path.join(cwd, "lost/failures"));
  const replayed = await seedbed(["replay", `lost/failures/${failure}/repro.json`, "--quiet"], { cwd });
  expect([replayed.code, replayed.stderr.includes("differs")]).toEqual([1, false]);
});

test("the log flags print a run that held", async () => {
  const { code, stderr } = await maelstrom(
    `${BROADCAST} --bin broadcast.mjs --log-stderr --log-net-recv --key-count 3`,
  );
  expect(code).toBe(0);
  expect(stderr).toContain("--key-count has no effect");
  expect(stderr).toContain("n0 logs neighbours: n1");
  expect(stderr).toMatch(/n1 receives from n0: .*"gossip"/);
});

test("an endless loop fails, with its place", async () => {
  fs.writeFileSync(path.join(cwd, "loop.js"), "for (;;);");
  const { code, stdout } = await maelstrom("-w echo --bin loop.js --no-shrink", { SEEDBED_TEST_HANG_MS: "1000" });
  expect(code).toBe(1);
  expect(stdout).toMatch(/an event never ends.*loop\.js:1/s);
});

test("a run with too many messages has advice and the nodes' logs, and no figures", async () => {
  const { code, stdout } = await maelstrom(`${BROADCAST} --bin broadcast.mjs --max-messages 10 --out storm`);
  expect(code).toBe(2);
  expect(stdout).toMatch(/more than 10 messages.*\n.*--max-messages.*\n.*--latency/);
  expect(stdout).not.toMatch(/per operation|stable latency/);
  expect(fs.readFileSync(path.join(cwd, "storm/node-logs/n1.log"), "utf8")).toContain("neighbours: n0,n2");
});

test.each([
  ["--bin broadcast.mjs --username root", "Unknown argument: username"],
  ["--bin broadcast.mjs --time-limit 5m", "--time-limit: expected a number of seconds"],
  ["--bin broadcast.mjs -w broadcast --topology star", "--topology: "],
  ["--bin broadcast.mjs –-nemesis partition", "is not a hyphen. Write --nemesis,"],
  ["-w echo", "--bin is missing"],
])("%s is a usage error", async (flags, message) => {
  const { code, stderr } = await maelstrom(flags);
  expect([code, stderr]).toEqual([64, expect.stringContaining(message)]);
});

test.runIf(has("go"))("a Go package is built and tested", async () => {
  const { code, stdout } = await maelstrom(`${BROADCAST} --bin broadcast-go`);
  expect([code, stdout]).toEqual([0, expect.stringContaining("stable latency in ms: median")]);
});
