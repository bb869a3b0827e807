/** What the processes of one machine share, and what each has of its own. */
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects } from "../project.fixture.ts";
import { onMachines } from "./machines.fixture.ts";

const project = projects();
const SECOND = 1_000_000;
const PRELUDE = `const fs = require("node:fs"), net = require("node:net"), os = require("node:os");
  const { once } = require("node:events"), sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  const log = console.log; setInterval(() => {}, 1e6);`;
const program = (code) => guest(project({ "main.cjs": `${PRELUDE} (async () => { ${code} })();` }));
const forSeconds = (seconds) => (control) => control.run(seconds * SECOND);

test.runIf(process.platform === "linux").each([{ m1: ["n1", "n2"] }, {}])(
  "links, watches and Unix sockets behave as on Linux, with the machines %j",
  async (layout) => {
    const file = fileURLToPath(new URL("fixtures/system.cjs", import.meta.url));
    const folder = path.dirname(project({ "empty.txt": "" }));
    const real = execFileSync(process.execPath, [file, folder], { encoding: "utf8", timeout: 60_000 });
    const n1 = guest(file, { argv: ["/tmp"], isScript: true });
    const script = async (control) => {
      await control.run(20 * SECOND);
      expect(control.exits).toMatchObject([{ reason: "process.exit(0)" }]);
    };
    expect((await onMachines({ n1, n2: () => {} }, script, { layout })).n1).toEqual(real.trimEnd().split("\n"));
  },
);

test("processes have their own pids and descriptors, and share files, the host name and both clocks", async () => {
  const each = program(`await sleep(10); log(Date.now(), process.hrtime.bigint() / 1000000n, os.hostname());
    log(process.pid, fs.openSync("/tmp/" + process.pid, "w")); await sleep(500); log(fs.readdirSync("/tmp").join());`);
  const script = async (control) => {
    await control.run(SECOND);
    control.restart("n2");
    await control.run(2 * SECOND);
  };
  const { n1, n2, n3 } = await onMachines({ n1: each, n2: each, n3: each }, script, { layout: { m1: ["n1", "n2"] } });
  expect(n1).toEqual([expect.stringMatching(/^\d+ 10n m1$/), "1001 3", "1001,1002"]);
  expect(n2).toEqual([n1[0], "1002 3", "1001,1002", expect.stringMatching(/ 10\d\dn m1$/), "1003 3", "1001,1002,1003"]);
  expect(n3).toEqual([expect.stringMatching(/ n3$/), "1001 3", "1001"]);
});

test("ports and loopback are shared, and a partition cuts off the whole machine", async () => {
  const n1 = program(`net.createServer((socket) => socket.end(socket.remoteAddress)).listen(80);
    const udp = require("node:dgram").createSocket("udp4", (_, from) => udp.send(from.address, from.port, from.address));
    udp.bind(53, "127.0.0.1");`);
  const ask = `const ask = async (host) => log(host, await Promise.race([sleep(500).then(() => "nothing"),
    once(net.connect(80, host), "data").then(String)]));`;
  const n2 = program(`${ask} await sleep(100); log((await once(net.createServer().listen(80), "error"))[0].code);
    const udp = require("node:dgram").createSocket("udp4"); udp.connect(53, () => udp.send("?"));
    log(String((await once(udp, "message"))[0])); await sleep(1500); await ask("localhost");`);
  const n3 = program(`${ask} await sleep(100); await ask("n2"); await ask("m1"); await sleep(1500); await ask("n1");`);
  const script = async (control) => {
    await control.run(SECOND);
    control.network.addRule({ from: ["n2"], to: ["n1", "n3"], props: { block: true }, fault: null });
    await control.run(3 * SECOND);
  };
  expect(await onMachines({ n1, n2, n3 }, script, { layout: { m1: ["n1", "n2"] } })).toMatchObject({
    n2: ["EADDRINUSE", "127.0.0.1", "localhost 127.0.0.1"],
    n3: ["n2 10.14.0.3", "m1 10.14.0.3", "n1 nothing"],
  });
});

test("signals reach another process, and signal 0 tells whether it lives", async () => {
  const n1 = program(`const send = async (pid, signal) => {
      await sleep(200); try { process.kill(pid, signal); log("ok"); } catch (error) { log(error.code); } };
    for (const signal of [0, "SIGUSR2", "SIGWINCH", "SIGSTOP", "SIGUSR2"]) await send(1002, signal);
    await sleep(200); fs.writeFileSync("/tmp/continued", "");
    for (const signal of ["SIGCONT", 15, 0]) await send(1002, signal);
    await send(process.ppid, 0); await send(1003, "SIGKILL"); await send(1003, 0);`);
  const other = program(`process.on("SIGUSR2", (...args) => log(...args, fs.existsSync("/tmp/continued")));`);
  const script = async (control) => {
    await control.run(5 * SECOND);
    expect(control.exits.map(({ host, reason }) => `${host} ${reason}`)).toEqual(["n2 SIGTERM", "n3 SIGKILL"]);
  };
  const { n1: sent, n2: heard } = await onMachines({ n1, n2: other, n3: other }, script);
  expect(sent.join(" ")).toBe("ok ok ok ok ok ok ok ESRCH ok ok ESRCH");
  expect(heard).toEqual(["SIGUSR2 12 false", "SIGUSR2 12 true"]);
});

test("signals of one kind merge while their process is stopped", async () => {
  const n1 = program(`await sleep(200); process.kill(1002, "SIGSTOP"); await sleep(200);
    for (const signal of ["SIGUSR2", "SIGUSR2", "SIGUSR2"]) process.kill(1002, signal);
    await sleep(200); process.kill(1002, "SIGCONT"); await sleep(200); process.kill(1002, "SIGUSR2");`);
  const n2 = program(`process.on("SIGUSR2", (name) => log(name));`);
  expect((await onMachines({ n1, n2 }, forSeconds(2))).n2).toEqual(["SIGUSR2", "SIGUSR2"]);
});

test("a kill ends one process and leaves its socket file, and a power loss ends all", async () => {
  const n1 = program(`net.createServer((socket) => socket.write("hello")).listen("/tmp/s").on("error", () => {});`);
  const n2 = program(`const fd = fs.openSync("/tmp/open", "w"); await sleep(300);
    const socket = net.connect("/tmp/s").on("data", (data) => log(String(data))).on("error", () => {});
    await once(socket, "close"); log((await once(net.connect("/tmp/s"), "error"))[0].code, fs.writeSync(fd, "x"));`);
  const script = async (control) => {
    const states = () => control.hosts.map(({ state }) => state).join(" ");
    await control.run(SECOND);
    control.kill("n1");
    await control.run(2 * SECOND);
    expect(states()).toBe("down up");
    control.boot("n1");
    control.powerLoss("n1");
    expect(states()).toBe("down down");
    control.boot("n1");
    expect(states()).toBe("up up");
  };
  expect((await onMachines({ n1, n2 }, script)).n2).toEqual(["hello", "ECONNREFUSED 1"]);
});

test("a watch hears of another process's change, which is then visible", async () => {
  const n1 = program(
    `fs.watch("/tmp", (event, name) => name === "ready" && log(event, fs.readFileSync("/tmp/ready", "utf8")));`,
  );
  const n2 = program(
    `await sleep(100); fs.writeFileSync("/tmp/draft", "whole"); fs.renameSync("/tmp/draft", "/tmp/ready");`,
  );
  expect((await onMachines({ n1, n2 }, forSeconds(1))).n1).toEqual(["rename whole"]);
});

test.each(["1", "2"])("no message, exit or free port overtakes the file calls before it (seed %s)", async (seed) => {
  const n1 =
    program(`const write = (name) => { for (let i = 1; i <= 20; i++) fs.writeFileSync("/tmp/" + name, "" + i); };
    const lock = net.createServer().listen(81);
    for (const at of [80, "/tmp/s"]) net.createServer((socket) => { write(String(at).slice(-1)); socket.end("x"); }).listen(at);
    await sleep(3000); write("port"); lock.close(); await sleep(2000); write("exit"); process.exit(0);`);
  const n2 = program(`const show = (name) => log(name, fs.readFileSync("/tmp/" + name, "utf8")); await sleep(200);
    for (const at of [80, "/tmp/s"]) { await once(net.connect(at), "data"); show(String(at).slice(-1)); }
    while (await once(net.createServer().listen(81), "listening").then(() => false, () => true)) await sleep(1);
    show("port");
    try { for (;; await sleep(1)) process.kill(1001, 0); } catch { show("exit"); }`);
  expect((await onMachines({ n1, n2 }, forSeconds(8), { seed })).n2).toEqual(["0 20", "s 20", "port 20", "exit 20"]);
});

test("a disk fault hits every process, and a module that a process has just written loads", async () => {
  const each =
    program(`const own = "/tmp/" + process.pid + ".cjs"; fs.writeFileSync(own, "exports.x = 7"); log(require(own).x);
    fs.appendFileSync(__filename, "//"); await sleep(1500);
    try { fs.writeFileSync(own, ""); } catch (error) { log(error.code); }`);
  const script = async (control) => {
    await control.run(SECOND);
    const fault = { index: 0, kind: "disk-eio", effects: 0 };
    control.host("n1").disk.setFault({ kind: "disk-eio", perMillion: 1_000_000, fault });
    await control.run(3 * SECOND);
  };
  expect(await onMachines({ n1: each, n2: each }, script)).toEqual({ n1: ["7", "EIO"], n2: ["7", "EIO"] });
});

test("a call that a power loss interrupts takes effect before the loss or never, also in a busy process", async () => {
  const each = program(`if (process.pid > 1003) { await sleep(10); return log(fs.readdirSync("/tmp").join()); }
    const name = "/tmp/" + process.pid; fs.writeFileSync(name, ""); await sleep(100);
    fs.rename(name, name + ".new", () => {}); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);`);
  for (const seed of ["1", "2", "3", "4"]) {
    let survivors = [];
    const script = async (control) => {
      await control.run(SECOND);
      control.host("n1").end("power-loss", "test");
      survivors = control
        .host("n1")
        .disk.visibleFiles()
        .map(({ path }) => path.slice("/tmp/".length));
      control.boot("n1", false);
      await control.run(10 * SECOND);
    };
    const { n3 } = await onMachines({ n1: each, n2: each, n3: each }, script, { seed });
    expect(n3).toEqual([survivors.join()]);
  }
});
