/** The manual's examples of Raft groups and the production host, and examples/kv, from the installed package. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, renameSync } from "node:fs";
import { connect } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { FEATURES } from "./features.ts";
import { Project } from "./project.ts";
import { stablePort } from "../ports.ts";

const project = Project.create();
beforeAll(() => project.addSeedbed());
afterAll(() => project.remove());

const PATIENCE = { timeout: 60_000, interval: 50 };

function filesOf(page: string, name: string): Project {
  const folder = project.at(name);
  for (const { info, text } of blocksOf(readPage(page)))
    if (info.startsWith("js ")) folder.write({ [info.slice(3)]: text });
  return folder;
}

type Started = { readonly child: ChildProcess; readonly exit: Promise<unknown>; stderr(): string };

function start(folder: Project, ...words: string[]): Started {
  const child = spawn(process.execPath, words, { cwd: folder.folder, stdio: ["ignore", "ignore", "pipe"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  return { child, exit: once(child, "close").then(([code, signal]) => code ?? signal), stderr: () => stderr };
}

const recordsOf = ({ stderr }: Started): { readonly message: string }[] =>
  stderr()
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));

async function ask(port: number, line: string): Promise<string> {
  const socket = connect(port, "127.0.0.1").setEncoding("utf8");
  socket.write(`${line}\n`);
  return (await socket.toArray()).join("").trim();
}

test("the counter has fewer than 60 lines, passes its campaign, and fails with its total outside the state", async () => {
  const folder = filesOf("docs/libraries/replication.md", "campaign");
  const source = folder.read("counter.mjs");
  expect(source.split("\n").length).toBeLessThan(60);
  const command = `${/npx (seedbed campaign [^`]*)/.exec(readPage("docs/libraries/replication.md"))![1]} --base guide --workers 1`;
  await folder.expect(command);
  const outside = source.replace("  const replica", "  let total = 0;\n  const replica");
  folder.write({ "counter.mjs": outside.replaceAll("state.total", "total") });
  expect(await folder.expect(`${command} --bail --no-shrink`, 1)).toContain("linearizable");
});

test("the counter runs as three processes, and survives kills", async () => {
  const folder = filesOf("docs/libraries/replication.md", "processes");
  const base = await stablePort(6);
  folder.write({
    "counter.mjs": folder.read("counter.mjs").replace(/= 700([01]);/g, (_, i) => `= ${base + Number(i)};`),
  });
  const portOf = (i: number): number => base + 2 * i + 1;
  const reads = (i: number, total: string): Promise<void> =>
    vi.waitFor(async () => expect(await ask(portOf(i), "read")).toBe(total), PATIENCE);
  const member = (i: number, ...flags: string[]): Started => start(folder, "counter.mjs", `n${i + 1}`, ...flags);

  const early = member(0);
  expect([await early.exit, folder.has("data")]).toEqual([1, false]);
  expect(early.stderr()).toContain("is empty, but this is not the first start");
  const members = [0, 1, 2].map((i) => member(i, "--new"));
  for (const i of [0, 1, 2]) await reads(i, "0");
  const second = member(0);
  expect([await second.exit, second.stderr()]).toEqual([1, expect.stringMatching(/^Cannot listen .* in use\.\n$/)]);

  for (const i of [0, 1, 2]) {
    members[i]!.child.kill("SIGKILL");
    await members[i]!.exit;
    await reads((i + 1) % 3, `${5 * i}`);
    expect([`${5 * i + 5}`, "indeterminate"]).toContain(await ask(portOf((i + 1) % 3), "5"));
    members[i] = member(i);
    await reads(i, `${5 * i + 5}`);
  }
  for (const { child } of members) child.kill("SIGTERM");
  expect(await Promise.all(members.map(({ exit }) => exit))).toEqual([0, 0, 0]);
  expect(recordsOf(members[0]!).slice(-2)).toMatchObject([{ message: "stopping" }, { message: "stopped" }]);
});

test("a group grows, replaces a wiped member and shrinks, under writes and kills", () => FEATURES.raftGroup(project));

test("the example of seedbed/kv runs in a campaign and as processes", () => FEATURES.kv(project));

test("a group is recovered from a survivor, whose old folder is then refused", async () => {
  const folder = project.at("recovery");
  const base = await stablePort(6);
  const program = readPage("examples/raft/recoverable.mjs").replace(
    /= 700([01]);/g,
    (_, i) => `= ${base + Number(i)};`,
  );
  folder.write({ "recoverable.mjs": program });
  const member = (i: number, ...flags: string[]): Started => start(folder, "recoverable.mjs", `n${i + 1}`, ...flags);
  const replies = (i: number, line: string, text: string): Promise<void> =>
    vi.waitFor(async () => expect(await ask(base + 2 * i + 1, line)).toMatch(new RegExp(text)), PATIENCE);

  const members = [0, 1, 2].map((i) => member(i, "--new"));
  await replies(2, "read", "^0$");
  expect(["5", expect.stringContaining("indeterminate")]).toContainEqual(await ask(base + 5, "inc 5"));
  await replies(2, "read", "^5$");
  await replies(1, "backup", '"index"');
  for (const { child } of members) child.kill("SIGKILL");
  await Promise.all(members.map(({ exit }) => exit));
  const mistyped = start(folder, "recoverable.mjs", "m3", "--back-up");
  await mistyped.exit;
  expect([mistyped.stderr(), existsSync(`${folder.folder}/data/m3`)]).toEqual([
    expect.stringContaining("Check the path"),
    false,
  ]);
  expect(await folder.expect("node recoverable.mjs n3 --back-up")).toContain('"index"');
  for (const name of ["n1", "n2"]) renameSync(`${folder.folder}/data/${name}`, `${folder.folder}/old-${name}`);
  for (const i of [0, 1]) member(i, "--restore", "n3.backup");
  await replies(0, "read", "^5$");
  member(2);
  await replies(2, "status", '"role":"refused".*another group');
  await replies(0, "replace n3", '"code":"refused".*another group');
});

test("a running program locks its directory, and a killed one does not", async () => {
  const folder = filesOf("docs/libraries/production.md", "boots");
  const booted = async (incarnation: number): Promise<Started> => {
    const started = start(folder, "boots.mjs");
    const record = { level: "info", host: "local", message: "booted", details: { incarnation } };
    await vi.waitFor(() => expect(recordsOf(started).at(-1)).toMatchObject(record), PATIENCE);
    return started;
  };
  const first = await booted(1);
  expect(await folder.expect("node boots.mjs", 1)).toContain(`is in use by process ${first.child.pid}.`);
  first.child.kill("SIGKILL");
  await first.exit;
  await booted(2);
});

test.each([
  ["host.exit('tired')", 1, "exited"],
  ["host.always(false, 'sound')", 70, "violated"],
  ["void Promise.reject(new Error('lost'))", 70, "crashed"],
  ["stop(host, () => host.timers.after(1000, () => host.exit('done')))", 0, "stopped"],
  ["stop(host, () => {})", 1, "exited"],
])("a program that does %s exits with %i", async (body, code, message) => {
  // Only the program that never finishes may reach this limit.
  const stopTimeoutUs = code === 0 ? 60_000_000 : 500_000;
  const folder = project.at(`exits-${body.length}`);
  folder.write({
    "main.mjs": `import { runProgram } from "seedbed/host";
      function stop(host, finish) {
        host.timers.after(60_000_000, () => {});
        host.onStop(() => (finish(), true));
        process.kill(process.pid, "SIGTERM");
      }
      await runProgram((host) => ${body}, { directory: "state", stopTimeoutUs: ${stopTimeoutUs} });`,
  });
  const started = start(folder, "main.mjs");
  expect([await started.exit, recordsOf(started).at(-1)?.message]).toEqual([code, message]);
});

test("an open host with a periodic timer lets the process end", async () => {
  const folder = project.at("embedded");
  folder.write({
    "main.mjs": `import { openHost } from "seedbed/host";
      const { host } = await openHost({ directory: "state" });
      (function tick() { host.timers.after(1_000, tick); })();
      await host.timers.sleep(5_000);
      host.log("unseen");
      console.log(process.listenerCount("SIGTERM"));`,
  });
  expect(await folder.expect("node main.mjs")).toBe("0\n");
});

test("seedbed/host, seedbed/raft and seedbed/kv load neither the simulator nor any package", async () => {
  const folder = project.at("loading");
  folder.write({
    "hooks.mjs": `import { writeSync } from "node:fs";
      export const load = (url, context, next) => (writeSync(1, url + "\\n"), next(url, context));`,
    "main.mjs": `import { register } from "node:module";
      register("./hooks.mjs", import.meta.url);
      await import("seedbed/raft");
      await import("seedbed/kv");
      await (await import("seedbed/host")).runProgram(() => {}, { directory: "state" });`,
  });
  const { code, stdout } = await folder.run("node main.mjs");
  const files = stdout.split("\n").filter((url) => url.startsWith("file:"));
  expect([code, files.length > 20]).toEqual([0, true]);
  const allowed =
    /\/seedbed\/dist\/(runtime\/real\/|systems\/(raft|kv|kit)\/|sim\/(host|arguments|borrowing|copies|suggest|unknown-options)\.js$)/;
  expect(files.filter((url) => !allowed.test(url))).toEqual([]);
});
