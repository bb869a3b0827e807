/** `seedbed live` with real processes, namespaces and packet filters. */
import * as fs from "node:fs";
import * as path from "node:path";
import { describe, expect, inject, test } from "vitest";
import { findProgram } from "../../run/live/programs.ts";
import { until } from "../etcd/servers.ts";
import { Bench, canIsolate, hostNetwork, IS_ROOT, NOBODY } from "./live.fixture.ts";

const RUN = "target.mjs --out out";
const TIME = { atUs: 100_000, forUs: 1_000_000 };

function expectNothingLeft(bench: Bench): void {
  expect([bench.processes(), bench.dataFolders()]).toEqual([[], []]);
}

/** The links on which the servers missed datagrams, and how many in total. */
function missedIn(bench: Bench): { links: string; count: number } {
  const logs = fs.readdirSync(bench.file("out/logs")).map((name) => bench.read(`out/logs/${name}`));
  const found = [...logs.join("").matchAll(/^missed (\S+) (\d+)$/gm)];
  const links = [...new Set(found.map((match) => match[1]))].sort().join(" ");
  return { links, count: found.reduce((sum, match) => sum + Number(match[2]), 0) };
}

describe.runIf(canIsolate())("a live run", () => {
  const struck = { timeUs: 0, hosts: [], order: ["n1", "n2", "n3"] };
  test.each([
    [{ shape: "halves", hosts: ["owner"] }, "n1>n2 n1>n3 n2>n1 n3>n1"],
    [{ shape: "one-way", direction: "in", hosts: ["n2"] }, "n1>n2 n3>n2"],
    [{ shape: "bridge", hosts: ["n2"] }, "n1>n3 n3>n1"],
    [{ shape: "ring", struck }, "n1>n3 n2>n1 n3>n2"],
    [{ shape: "link", links: ["n3>n1"] }, "n3>n1"],
    [{ kind: "loss", perMillion: 500_000, links: ["n2>n3"] }, "n2>n3"],
  ])("drops and counts exactly the packets of %j", async (fault, links) => {
    const bench = new Bench();
    const { code, stdout, stderr } = await bench.run(
      `${RUN} --json ${bench.plan({ kind: "partition", ...TIME, ...fault })}`,
    );
    expect(code, stdout + stderr).toBe(0);
    expect(missedIn(bench)).toEqual({ links, count: JSON.parse(stdout).injected[0].effects });
    expectNothingLeft(bench);
  });

  test("kills and pauses nodes, cuts clients off, keeps its records, and can run its plan again", async () => {
    // On a busy machine the first write can time out, and a pass needs one.
    const last = 'finalOperations: () => [{ process: 0, afterUs: 0, f: "write", value: 2 }]';
    const bench = new Bench(
      `operationUsMax: 500_000, workloads: { register: { ...base.workloads.register, ${last} } }`,
    );
    const plan = bench.plan(
      { kind: "pause", hosts: ["n1"], atUs: 200_000, forUs: 1_200_000 },
      { kind: "partition", shape: "isolate", hosts: ["n1"], cutClients: true, atUs: 1_500_000, forUs: 1_200_000 },
      { kind: "kill", hosts: ["owner"], atUs: 2_800_000, forUs: 200_000 },
    );
    const { code, stdout, stderr } = await bench.run(`${RUN} --duration 3s ${plan}`);
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toContain("3 injected, 3 with an effect");
    expect(stdout).toContain("cannot be replayed exactly");
    expect(stderr).toMatch(/partition n1 \(isolate, cutClients\) for 1.2 s: \d+ packets dropped/);
    expect(bench.read("out/logs/n1.log")).toMatch(/pause\n.*resume\n.*kill fault\n.*boot 2\nfiles: boot1 value/s);
    const history = bench
      .read("out/history.jsonl")
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));
    const unanswered = history.filter(({ error }) => error === "no outcome within 500 ms").map(({ timeUs }) => timeUs);
    expect([unanswered.some((us) => us < 1_500_000), unanswered.some((us) => us > 2_000_000)]).toEqual([true, true]);
    expect(bench.read("out/report.html")).toContain('id="data"');
    const again = await bench.run(`${/again: .* live (.*)/.exec(stdout)![1]} --out second`);
    expect(again.code, again.stderr).toBe(0);
    expect(bench.read("second/plan.json")).toBe(bench.read("out/plan.json"));
    expectNothingLeft(bench);
  });

  test("fails when a wipe loses a write", async () => {
    const bench = new Bench();
    const plan = bench.plan({ kind: "wipe", hosts: ["n1"], atUs: 1_500_000, forUs: 100_000 });
    const { code, stdout } = await bench.run(`${RUN} --duration 2s ${plan}`);
    expect([code, stdout]).toEqual([1, expect.stringMatching(/^FAIL.*\n {2}linearizable/)]);
    expect(bench.read("out/logs/n1.log")).toMatch(/boot 2\nfiles: none/);
    expect(stdout).toMatch(/client c\d/);
    expect(stdout).not.toMatch(/process \d/);
    expectNothingLeft(bench);
  });

  test("is unknown when no fault had an effect, and restarts a node that exits", async () => {
    const bench = new Bench(`roles: { gone: async ({ addresses }) => {
      globalThis.asked ??= await fetch("http://" + addresses.n3 + ":8000/exit").catch(() => true);
      return [];
    } }`);
    const plan = bench.plan({
      kind: "partition",
      shape: "link",
      links: ["clients>n2"],
      atUs: 0,
      forUs: 1,
      isDummy: true,
    });
    const { code, stdout, stderr } = await bench.run(`${RUN} ${plan}`);
    expect([code, stdout]).toEqual([2, expect.stringContaining("no fault of the plan had an effect")]);
    expect(stderr).toContain("n3 exited by itself 1 time");
  });

  test("is unknown when no write succeeded", async () => {
    const invoke = 'async ({ f }) => (f === "read" ? { type: "ok", value: null } : {}.putt())';
    const client = `client: () => ({ invoke: ${invoke} }), livenessOperations: () => []`;
    const bench = new Bench(`workloads: { register: { ...base.workloads.register, ${client} } }`);
    const { code, stdout } = await bench.run(`${RUN} --duration 1s --faults none`);
    expect([code, stdout]).toEqual([2, expect.stringMatching(/no write succeeded \(\d+ calls? of write\).*TypeError/)]);
  });

  test("fails when a node does not recover", async () => {
    const bench = new Bench(
      "healthyUsMax: 8_000_000, start: (node, c) => node.boot > 1 ? ['false'] : base.start(node, c)",
    );
    const { code, stdout } = await bench.run(`${RUN} ${bench.plan({ kind: "kill", hosts: ["n2"], ...TIME })}`);
    expect([code, stdout]).toEqual([1, expect.stringMatching(/recovers\n.*n2 .* did not become healthy/)]);
  });

  test.each(["SIGINT", "SIGKILL"] as const)("leaves nothing after %s in the middle of faults", async (signal) => {
    const bench = new Bench();
    const before = hostNetwork();
    const long = { hosts: ["n2"], forUs: 200_000_000 };
    const plan = bench.plan(
      { kind: "partition", shape: "isolate", atUs: 0, ...long },
      { kind: "pause", atUs: 1, ...long },
      { kind: "kill", hosts: ["n1"], atUs: 190_000_000, forUs: 1_000_000 },
    );
    const { pid, ended } = bench.start(`${RUN} ${plan}`);
    await until("operations have completed", async () => bench.read("out/history.jsonl").includes('"ok"'));
    expect(bench.processes().length).toBeGreaterThan(9);
    expect(hostNetwork()).toBe(before);
    process.kill(pid, signal);
    const { code, stdout, stderr } = await ended;
    if (signal === "SIGINT") {
      expect(stderr).not.toContain("was not injected");
      expect([code, stdout]).toEqual([130, expect.stringContaining("Interrupted")]);
      expect(JSON.parse(bench.read("out/result.json"))).toMatchObject({ isInterrupted: true });
    } else {
      await until("the kernel has ended every process", async () => bench.processes().length === 0);
      expect(bench.dataFolders()).toHaveLength(1);
      expect((await bench.run("target.mjs --faults none --duration 1s --set nodes=1")).code).toBe(0);
    }
    expectNothingLeft(bench);
    expect(hostNetwork()).toBe(before);
  });

  test("keeps a declared secret out of its results and logs", async () => {
    const secret = "tEst-9f3a-Secret";
    const client = `() => ({ invoke: async ({ f }) => ({ type: "ok", value: f === "read" ? process.env.SEEDBED_SECRET_KEY : 1 }) })`;
    const bench = new Bench(
      `start: (node, c) => ["sh", "-c", 'echo "key $SEEDBED_SECRET_KEY"; exec "$@"', "sh", ...base.start(node, c)],
      workloads: { register: { ...base.workloads.register, client: ${client} } }`,
    );
    const env = { SEEDBED_SECRET_KEY: secret };
    const { code, stdout } = await bench.run(`${RUN} --faults none --duration 1s --set nodes=1`, { env });
    const files = ["history.jsonl", "result.json", "verdict.json", "logs/n1.log"].map((it) => bench.read(`out/${it}`));
    expect([code, [stdout, ...files].filter((text) => text.includes(secret))]).toEqual([1, []]);
    expect(files[0]).toContain("{{SEEDBED_SECRET_KEY}}");
    expect(files[3]).toContain("key ****");
  });

  test("has no route beyond its own network", async () => {
    const bench = new Bench(
      `start: (node, c) => ["sh", "-c", 'cat /proc/net/route /proc/$PPID/net/route; exec "$@"', "sh", ...base.start(node, c)]`,
    );
    expect((await bench.run(`${RUN} --faults none --duration 1s --set nodes=1`)).code).toBe(0);
    const routes = [...bench.read("out/logs/n1.log").matchAll(/^(\w+)\t([0-9A-F]{8})\t([0-9A-F]{8})/gm)];
    expect(routes.map((route) => route.slice(1).join(" "))).toEqual([
      "eth0 00004D0A 00000000",
      "seedbed 00004D0A 00000000",
    ]);
  });

  test.runIf(IS_ROOT && canIsolate(NOBODY))("works for an ordinary user", async () => {
    // The built package is in a private temporary directory.
    fs.chmodSync(path.resolve(inject("compiledMain")!, "../../../.."), 0o755);
    // Its nodes run under another id, show their environment, and leave a read-only folder.
    const script = 'echo "id $(id -u) [$HTTP_PROXY$ETCD_NAME]"; mkdir -p kept/a; chmod 500 kept; exec "$@"';
    const words = ["unshare", "--user", "--map-user=1000", "--map-group=1000", "sh", "-c", script, "sh"];
    const bench = new Bench(`start: (node, c) => [...${JSON.stringify(words)}, ...base.start(node, c)]`);
    const plan = bench.plan(
      { kind: "partition", shape: "isolate", hosts: ["n2"], ...TIME },
      { kind: "kill", hosts: ["n3"], ...TIME },
    );
    const { code, stdout, stderr } = await bench.run(`${RUN} ${plan}`, {
      prefix: NOBODY,
      env: { HTTP_PROXY: "http://127.0.0.1:1", ETCD_NAME: "mine" },
    });
    expect(bench.read("out/logs/n1.log"), stderr).toContain("id 1000 []");
    expect([code, stdout], stderr).toEqual([0, expect.stringContaining("2 injected, 2 with an effect")]);
    expect(fs.statSync(bench.file("out/result.json")).uid).toBe(65534);
    expectNothingLeft(bench);
  });

  test.each([
    ['requires: { "no-such-server": "ask for it" }', 69, '"no-such-server" was not found on PATH. To install it: ask'],
    ['start: () => ["./no-such-server"]', 69, '"./no-such-server" is not an executable file'],
    ['start: () => ["sh", "-c", "echo bad flag; exit 2"]', 69, /exited with code 2 before all.*\n {2}bad flag\n$/],
    ['start: () => ["sleep", "60"], healthyUsMax: 200_000', 69, /n1 .* did not become healthy .*ECONNREFUSED/],
    ['start: () => "server --port 1"', 64, /start\(n\d\): expected a list of strings/],
    ["helthy: true", 64, 'target.mjs: target "file": unknown field "helthy"'],
  ])("gives one message for a target with %s", async (changes, exitCode, message) => {
    const bench = new Bench(changes);
    const { code, stdout, stderr } = await bench.run(RUN);
    expect(stderr).toMatch(message);
    expect([code, stdout, stderr.match(/^seedbed: /gm)!.length]).toEqual([exitCode, "", 1]);
    expectNothingLeft(bench);
  });

  test("does not overwrite an earlier run", async () => {
    const { code, stderr } = await new Bench().run("target.mjs --out .");
    expect([code, stderr]).toEqual([64, expect.stringContaining("is not empty")]);
  });
});

test.runIf(process.platform === "linux")("a missing tool or permission gives one message", async () => {
  const bench = new Bench();
  const env = { PATH: bench.file("bin") };
  fs.mkdirSync(env.PATH);
  for (const tool of ["nsenter", "setpriv"]) fs.symlinkSync(findProgram(tool), path.join(env.PATH, tool));
  const missing = await bench.run(RUN, { env });
  expect([missing.code, missing.stderr]).toEqual([69, expect.stringMatching(/^seedbed: .*"unshare".*util-linux\n$/)]);
  const script = "#!/bin/sh\necho 'unshare failed: Operation not permitted' >&2; exit 1\n";
  fs.writeFileSync(path.join(env.PATH, "unshare"), script, { mode: 0o755 });
  const refused = await bench.run(RUN, { env });
  expect([refused.code, refused.stderr]).toEqual([
    69,
    expect.stringMatching(/^seedbed: no permission.*root.*apparmor.*\n$/),
  ]);
});
