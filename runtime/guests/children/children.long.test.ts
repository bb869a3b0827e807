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
}, 200_000);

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
