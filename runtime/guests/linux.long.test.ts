/** A Node guest's disk and sockets promise what those of Linux do, and no more. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { guest } from "./guest.ts";
import { projects, runScript } from "./project.fixture.ts";
import { simulate } from "./run.fixture.ts";

const write = projects();
const PROBE = path.join(import.meta.dirname, "fixtures", "linux.cjs");

test.runIf(process.platform === "linux")("folders, names and addresses behave as on Linux", async () => {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-linux-"));
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  const expected = execFileSync(process.execPath, [PROBE], { cwd, encoding: "utf8", env: {} }).trimEnd().split("\n");
  expect(expected).toHaveLength(10);
  expect((await runScript(PROBE)).lines).toEqual(expected);
});

const programOf = (source) =>
  guest(write({ "main.js": `const fs = require("fs"); setInterval(() => {}, 1e6); (async () => { ${source} })();` }));

/** The distinct outputs of 16 seeds. */
async function outputs(source, script = (control) => control.run(1_000_000)) {
  const [program, seen] = [programOf(source), new Set()];
  for (let seed = 0; seed < 16; seed++)
    seen.add((await simulate({ n1: program }, script, { seed: `${seed}` })).lines.join());
  return [...seen].sort();
}

const crashing = (how, atUs) => async (control) => {
  await control.run(atUs);
  control[how]("n1");
  control.boot("n1");
  await control.run(atUs + 500_000);
};

/** The second boot prints the bytes at 0 and 9000. */
const onFile = (
  steps,
) => `if (fs.existsSync("f")) return console.log([0, 9000].map((at) => fs.readFileSync("f")[at] === 1).join(" "));
  const file = await fs.promises.open("f", "w"), one = Buffer.of(1);
  await file.truncate(10_000); await file.sync(); fs.fsyncSync(fs.openSync("."));
  ${steps}`;

test("a sync covers what was written before it began, and a write returns meanwhile", async () => {
  const source = onFile(`await file.write(one, 0, 1, 0);
    const synced = file.sync().then(() => "sync");
    console.log(await Promise.race([synced, file.write(one, 0, 1, 9000).then(() => "write")]));`);
  // The thread pool may also start the write so late that the sync ends first.
  const seen = (await outputs(source, crashing("powerLoss", 500_000))).filter((each) => !each.startsWith("sync,true "));
  expect(seen).toEqual(["write,true false", "write,true true"]);
});

test("O_DSYNC covers only its own write", async () => {
  const source = onFile(`await file.write(one, 0, 1, 0);
    fs.writeSync(fs.openSync("f", fs.constants.O_WRONLY | fs.constants.O_DSYNC), one, 0, 1, 9000);`);
  expect(await outputs(source, crashing("powerLoss", 500_000))).toEqual(["false true", "true true"]);
});

test("a kill can leave a part of a write", async () => {
  const source = `if (fs.existsSync("f")) return console.log(fs.statSync("f").size);
    fs.write(fs.openSync("f", "w"), Buffer.alloc(1 << 20), () => {});`;
  const sizes = (await outputs(source, crashing("kill", 3000))).map(Number);
  expect(sizes.filter((size) => size % 4096 !== 0)).toEqual([]);
  expect(sizes.some((size) => size > 0 && size < 1 << 20)).toBe(true);
});

test("a write that has stored a part returns its count, and not an error", async () => {
  const source = `const fd = fs.openSync("f", "w"); console.log(fs.writeSync(fd, Buffer.alloc(99_999)) === fs.fstatSync(fd).size);`;
  const failing = (control) => {
    const fault = { kind: "disk-eio", index: 0, effects: 0 };
    control.host("n1").disk.setFault({ kind: "disk-eio", perMillion: 1_000_000, operations: ["write"], fault });
    return control.run(1_000_000);
  };
  expect(await outputs(source, failing)).toEqual(["true"]);
});

const CHOICES = `for (const name of "abcd") fs.writeFileSync("/tmp/" + name, "");
  let listed = "";
  for await (const { name } of fs.opendirSync("/tmp")) listed += name;
  const server = require("net").createServer().listen(0, () => console.log(fs.readdirSync("/tmp").join(""), listed, server.address().port));`;

test("the seed decides the order of opendir and the port for 0", async () => {
  const seen = (await outputs(CHOICES)).map((line) => line.split(" "));
  const distinct = (i) => new Set(seen.map((words) => words[i])).size;
  expect([distinct(0), distinct(1) > 6, distinct(2) > 12]).toEqual([1, true, true]);
});

test("a closed socket keeps its unsent data for a slow reader", async () => {
  const source = `const net = require("net");
    net.createServer((socket) => socket.write(Buffer.alloc(100_000), () => socket.destroy())).listen(80);
    const socket = net.connect(80, "localhost");
    setTimeout(async () => console.log(Buffer.concat(await socket.toArray()).length), 60_000);`;
  const { lines } = await simulate({ n1: programOf(source) }, (control) => control.run(1e8));
  expect(lines).toEqual(["100000"]);
});

test("a UDP socket on loopback does not hear other hosts", async () => {
  const socket = 'require("dgram").createSocket("udp4")';
  const server = `for (const [port, ip] of [[1, "127.0.0.1"], [2, "0.0.0.0"]]) ${socket}.bind(port, ip).on("message", () => console.log(ip));`;
  const client = `for (const port of [1, 2]) setTimeout(() => ${socket}.send("x", port, "n1"), 1000);`;
  const programs = { n1: programOf(server), c1: programOf(client) };
  expect((await simulate(programs, (control) => control.run(2_000_000))).lines).toEqual(["0.0.0.0"]);
});

test("WebAssembly is compiled from a response, and a wrong response is refused, as in Node", async () => {
  const file = write({
    "main.js": `const bytes = Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0);
      const response = (type, status) => new Response(bytes, { status, headers: { "Content-Type": type } });
      const fetched = () => fetch("data:application/wasm;base64," + Buffer.from(bytes).toString("base64"));
      (async () => {
        console.log((await WebAssembly.compileStreaming(await fetched())) instanceof WebAssembly.Module);
        console.log((await WebAssembly.instantiateStreaming(fetched(), {})).instance instanceof WebAssembly.Instance);
        for (const wrong of [bytes, response("text/plain", 200), response("application/wasm", 404)])
          await WebAssembly.instantiateStreaming(wrong).catch((error) => console.log(error.name, error.code));
      })();`,
  });
  const expected = execFileSync(process.execPath, [file], { encoding: "utf8", env: {} }).trimEnd().split("\n");
  expect(expected).toHaveLength(5);
  expect((await runScript(file)).lines).toEqual(expected);
});
