/** Children and threads of a guest: compared with real Node, refused by name, and hit by the faults of a plan. */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { onMachines } from "../machines/machines.fixture.ts";
import { projects } from "../project.fixture.ts";

const FAMILY = fileURLToPath(new URL("fixtures/family.cjs", import.meta.url));
const project = projects();

/** Runs a script once. Returns what its main process has printed, and the digest. */
async function play(file, seed = "1", forUs = 20_000_000) {
  const script = guest(file, { isScript: true });
  let digest = "";
  const run = async (control) => {
    await control.run(forUs);
    digest = control.world.digest.hex();
  };
  const { n1 } = await onMachines({ n1: (host) => (host.boot.incarnation === 1 ? script(host) : undefined) }, run, {
    seed,
  });
  return { lines: n1, digest };
}

test("children, pipes, clusters and threads behave as under real Node, and repeat exactly", async () => {
  const real = execFileSync(process.execPath, [FAMILY], { encoding: "utf8", timeout: 100_000 }).trimEnd().split("\n");
  expect(real).toHaveLength(27);
  for (const seed of ["1", "2", "3", "4"]) expect((await play(FAMILY, seed)).lines).toEqual(real);
  expect((await play(FAMILY)).digest).toBe((await play(FAMILY)).digest);
});

const inThread = (code) =>
  `new Worker(${JSON.stringify(`const { workerData: cells } = require("worker_threads"); ${code}`)},
    { eval: true, workerData: new Int32Array(new SharedArrayBuffer(4)) }).on("error", () => {})`;

test.each([
  ['cp.spawn("ls")', /The program "ls" cannot run in a simulation: a child must be Node itself/],
  ['cp.exec("ls -l")', /The shell command "ls -l" cannot run/],
  ['cp.spawnSync("node", ["-v"])', /node:child_process spawnSync cannot run .* await its end/],
  ['cp.spawn("node", ["--expose-gc", "-e", ""])', /Node's flag --expose-gc in a child/],
  ['cp.spawn("node", ["-e", ""], { env: { NODE_OPTIONS: "--jitless" } })', /Node's flag --jitless/],
  ['cp.spawn("node")', /Node without a script/],
  ['cp.spawn("node", ["-e", ""], { stdio: [0, 1, 2, "pipe"] })', /Descriptor 3 of a child/],
  ['cp.spawn("node", ["-e", "fs.readFileSync(0)"])', /Reading a child's standard input through node:fs/],
  ['cp.fork("none").send("", require("net").createServer().listen(80))', /Sending a server/],
  [inThread("Atomics.wait(cells, 0, 0, 10)"), /Atomics.wait on memory that another thread has .* useAtomics: false/],
  [inThread("while (Atomics.load(cells, 0) === 0);"), /A loop that waits for another thread with Atomics.load/],
  ['for (;;) cp.spawn("node", ["-e", ""])', /More than 64 child processes and threads at a time/],
])("%s is refused by name", async (code, message) => {
  const file = project({
    "main.cjs": `const cp = require("child_process"), { Worker } = require("worker_threads"); ${code}`,
  });
  await expect(play(file, "1", 1_000_000)).rejects.toThrow(message);
});

test("a child can log to a file of its parent, and a negative pid ends its process group", async () => {
  const file = project({
    "main.cjs": `const fs = require("fs"), log = fs.openSync("/tmp/log", "a");
      const options = { detached: true, stdio: ["ignore", log, log] };
      const { pid } = require("child_process").spawn("node", ["tree.cjs", "first"], options);
      setTimeout(() => process.kill(-pid), 1000);
      setTimeout(() => console.log(fs.readFileSync("/tmp/log", "utf8").split("\\n").sort().join()), 2000);`,
    "tree.cjs": `const [, , name] = process.argv;
      if (name === "first") require("child_process").fork(__filename, ["second"]).disconnect();
      const timer = setInterval(() => {}, 100);
      process.on("SIGTERM", () => console.log(name, clearInterval(timer) ?? "ends"));`,
  });
  expect((await play(file)).lines).toEqual([",first ends,second ends"]);
});

/** The distinct outputs of a script with eight seeds. */
async function outputsOf(code) {
  const file = project({ "main.js": `const cp = require("child_process"), fs = require("fs"); ${code}` });
  const seen = new Set();
  for (let seed = 1; seed <= 8; seed++) seen.add((await play(file, `${seed}`)).lines.join());
  return [...seen].sort();
}

test.each([
  [2000, "process.exit()", ["2780", "20000"].sort()],
  [200, "process.exit()", ["2000"]],
  [2000, "", ["20000"]],
])("of %i short lines that a child prints before %j, these bytes arrive: %j", async (lines, end, expected) => {
  const code = `let bytes = 0;
    cp.spawn("node", ["-e", 'for (let i = 0; i < ${lines}; i++) console.log("123456789"); ${end}'])
      .on("close", () => console.log(bytes)).stdout.on("data", (chunk) => (bytes += chunk.length));`;
  expect(await outputsOf(code)).toEqual(expected);
});

test("send() returns false while messages wait for a child, and true again once it has read them", async () => {
  const code = `const stdio = ["ignore", "ignore", "ignore", "ipc"];
    const child = cp.spawn("node", ["-e", 'process.on("message", () => {})'], { stdio });
    const results = Array.from({ length: 10 }, () => child.send("x".repeat(50_000)));
    child.send("last", () => {
      console.log(results[0], results[9], child.send("more"));
      child.kill();
    });`;
  expect(await outputsOf(code)).toEqual(["true false true"]);
});

test.each([
  ["is removed", 'fs.unlinkSync("a")', ["false", "true"]],
  ["is replaced", 'fs.writeFileSync("c", ""); fs.renameSync("c", "a")', ["false", "true"]],
  ["is still open", 'fs.openSync("a"); fs.unlinkSync("a")', ["false"]],
  ["has another name", 'fs.linkSync("a", "c"); fs.unlinkSync("a")', ["false"]],
])("a new file has the inode number of one that %s: %s", async (_name, steps, expected) => {
  const code = `const create = (name) => (fs.writeFileSync(name, ""), fs.statSync(name).ino);
    const old = create("a");
    ${steps};
    console.log(create("b") === old);
    if (create("d") === old) console.log("twice");`;
  expect(await outputsOf(code)).toEqual(expected);
});

test("a file's time can be a few milliseconds before an earlier Date.now()", async () => {
  const code = `(async () => {
    const lags = [];
    for (let i = 0; i < 20; i++) {
      await new Promise((resolve) => setTimeout(resolve, 1));
      const before = Date.now();
      fs.writeFileSync("a", "");
      lags.push(before - fs.statSync("a").mtimeMs);
    }
    console.log(Math.max(...lags) > 0, Math.max(...lags) < 4);
  })();`;
  expect(await outputsOf(code)).toEqual(["true true"]);
});
