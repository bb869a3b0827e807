import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { EVERY_KIND } from "../../nemesis/index.ts";
import { postgres } from "../../servers/index.ts";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";
import { repository } from "../../tests/docs/pages.ts";
import { campaign } from "../../tests/guests/campaign.fixture.ts";
import { install } from "../../tests/guests/install.fixture.ts";
import { sendEach } from "../../tests/guests/raw.fixture.ts";
import { stablePort } from "../../tests/ports.ts";
import { expectRestartAfterFailures } from "../../tests/guests/pg-failures.fixture.ts";
import { expectSeparateSessions } from "../../tests/guests/pg-sessions.fixture.ts";
import { sweep } from "../../tests/sweep.ts";

beforeAll(() => {
  install("scenarios/guests/programs");
  install("servers/postgres/emulator");
});

test("counters in Redis hold under faults, and another process comes to the same digests", () => {
  const { exitCode, said } = campaign("guest-redis", "--seeds", `1..${sweep(2, 6)}`, "--verify-determinism");
  expect(said).toContain(`held: ${sweep(2, 6)} runs, 0 failed, 0 unknown`);
  expect(exitCode).toBe(0);
});

test.each(["syncsLate", "resends"])("a campaign finds what %s does to them", (mistake) => {
  const flags = ["--seeds", "1..30", "--set", `${mistake}=true`, "--workers", "1", "--bail"];
  expect(campaign("guest-redis", ...flags).exitCode).toBe(1);
});

test("every scenario holds on a seed with power losses, and another process comes to the same digests", () => {
  const { exitCode, said } = campaign("guest-*", "--all", "--seeds", "5..5", "--verify-determinism");
  expect(said).toContain("held: 12 runs, 0 failed, 0 unknown");
  expect(exitCode).toBe(0);
});

/** The particular seeds below were found without `reset` and `blackhole`, and need the same plans. */
const SAME_PLANS = `--nemesis=${EVERY_KIND}`;

// Not in corpus/, whose lines run without these packages.
const REGRESSIONS = [
  ["redis", "fir/42", "a power loss left garbage at the end of the append-only file"],
  ["postgres", "1559", "a power loss tore the lock file"],
  ["automerge", "13", "the adapter threw the reset of its socket"],
  ["automerge", "42", "the server did not send again what a broken connection had lost"],
  ["postgres", "1050", "faults stopped every transfer"],
  ["bullmq", "431", "a power loss left zeros in the name of a command"],
  ["yjs", "1474", "each segment that a partition had taken waited for a timeout of its own"],
  ["etcd", "HOST-5/0/3", "an HTTP/2 session of a client wrote while its socket shut down"],
  ["bullmq", "fir/4", "a producer waited on a connection that the server had forgotten"],
  ["bullmq", "fir/348", "a worker waited on a connection that the server had given up"],
];

test.each([...new Set(REGRESSIONS.map(([name]) => name))])("guest-%s holds on the seeds that once failed", (name) => {
  const seeds = REGRESSIONS.filter(([each]) => each === name).map(([, seed]) => `--seed=${seed}`);
  expect(campaign(`guest-${name}`, ...seeds, SAME_PLANS).said).toContain(`held: ${seeds.length} run`);
});

test("guest-postgres holds if a connection goes silent between a statement and its Sync", () => {
  const settings = `clients=2 chaosUs=4219835 latencyUs=3368 hasFaults=true healing=all ties=random isBuggified=false
    isSteady=false isSliced=false isFifo=false userTimeoutUs=71703207`;
  const faults = [
    { kind: "partition", shape: "isolate", atUs: 1_158_031, forUs: 184_871, hosts: ["n1"], cutClients: true },
    { kind: "partition", shape: "isolate", atUs: 1_260_151, forUs: 72_644, hosts: ["n1"] },
    { kind: "pause", atUs: 1_290_417, forUs: 28_571, hosts: ["n1"] },
    { kind: "blackhole", atUs: 1_409_030, forUs: 1_888_471, loses: "reply", pick: 885 },
    { kind: "kill", atUs: 2_943_731, forUs: 10_243, hosts: ["c2"] },
  ];
  const plan = path.join(temporaryFolder(), "plan.json");
  fs.writeFileSync(plan, JSON.stringify({ format: 1, faults }));
  const flags = ["--seed=hour5-0/1", "--plan", plan, ...settings.split(/\s+/).map((each) => `--set=${each}`)];
  expect(campaign("guest-postgres", ...flags).said).toContain("held: 1 run");
});

test("packages that only these scenarios use have one digest under all barrier policies", () => {
  const names = ["guest-automerge", "guest-bullmq", "guest-postgres"];
  const args = ["runtime/boot.mjs", "tests/guests/policies.mjs", ...names];
  const lines = execFileSync(process.execPath, args, { cwd: repository, encoding: "utf8" }).trim().split("\n");
  expect(lines).toEqual(Array(names.length).fill(expect.stringMatching(/^\S+ (held:\w{16}) \1 \1$/)));
});

const MISTAKES = [
  ["bullmq", "syncsLate", "5..9"],
  ["write-file-atomic", "trustsRename", "5..9"],
  ["postgres", "skipsSync", "5..9"],
  ["ws", "forgetsOffset", "1..30"],
  ["postgres", "autocommits", "1..5"],
  ["mqtt", "hasPubrelBug", "4..20"],
  ["socket-io", "hasSessionBug", "49..400"],
  ["socket-io", "hasBufferBug", "86..400"],
];

test.each(MISTAKES)("guest-%s fails with %s", (name, mistake, seeds) => {
  const flags = ["--seeds", seeds, "--set", `${mistake}=true`, "--workers", "1", "--bail", SAME_PLANS];
  const { said } = campaign(`guest-${name}`, ...flags);
  expect(said).toMatch(/FAIL .*\n +(?:delivery|bank)[;\n]/);
});

test.each([
  ["aedes-pubrel", "second"],
  ["automerge-resend", "first"],
  ["automerge-reset", "first, then uncaught ECONNRESET"],
  ["socket-io-session", "first"],
  ["socket-io-buffer", "first second second"],
])("the finding %s shows on real sockets, and not with its workaround", async (name, received) => {
  const options = {
    cwd: repository,
    encoding: "utf8",
    env: { PORT: String(await stablePort()) },
    timeout: 60_000,
  } as const;
  const confirm = (...flags: string[]): string =>
    execFileSync(process.execPath, [`tests/findings/${name}/confirm.mjs`, ...flags], options);
  expect(confirm()).toBe(`received: ${received}\n`);
  expect(confirm("--fixed")).toBe("received: first second\n");
});

test("Postgres answers malformed input with an error, and serves the next client", async () => {
  const sized = (body: string): string => `\0\0\0${String.fromCharCode(body.length + 4)}${body}`;
  const startup = sized("\0\x03\0\0user\0postgres\0\0");
  const query = (sql: string): string => `${startup}Q${sized(`${sql}\0`)}`;
  const cases = Object.entries({
    "GET / HTTP/1.1\r\n\r\n": "invalid message length",
    [sized("\0\x09\0\0user\0a\0\0")]: "invalid startup packet",
    [sized("\0\x03\0\0\0")]: "invalid startup packet",
    [sized("\0\x03\0\0user\0a")]: "invalid startup packet",
    [`${startup}!${sized("a")}`]: "invalid frontend message type 33",
    [`${query("CREATE TABLE t (a int); COPY t FROM STDIN")}d${sized("1\n")}c${sized("")}`]: "use INSERT",
    [query("SELECT 'still ' || 'there'")]: "still there",
  });
  const { answers } = await sendEach(
    postgres({ engine: "pglite" }),
    5432,
    cases.map(([text]) => text),
  );
  expect(answers).toEqual(cases.map(([, answer]) => expect.stringContaining(answer)));
  // Once for the startup and once for the query: a client would take a third for the end of its next query.
  for (const answer of answers.slice(-2)) expect(answer.split("Z\0\0\0\x05I")).toHaveLength(3);
});

const repros = fs
  .readdirSync(`${repository}/tests/findings`)
  .map((name) => `${repository}/tests/findings/${name}/repro.json`)
  .filter((file) => fs.existsSync(file));

test("the repro of every finding fails its property, with the same output each time", () => {
  expect(repros).not.toEqual([]);
  for (const file of repros) {
    const { node, property } = JSON.parse(fs.readFileSync(file, "utf8"));
    const args = ["runtime/boot.mjs", "cli/main.ts", "replay", file];
    const replay = () => spawnSync(process.execPath, args, { cwd: repository, encoding: "utf8" }).stdout;
    const output = replay();
    expect(replay()).toBe(output);
    // A guest runs the same only on one exact version of Node.
    expect(output).toMatch(node === process.versions.node ? new RegExp(`FAIL.*${property}.*digest`, "s") : /digest/);
  }
});

test("Postgres connections have their own statements, settings, notifications and locks", expectSeparateSessions);

test("Postgres restarts after a kill in a commit, a failed sync and a stack overflow", expectRestartAfterFailures);
