/** `rpc`, `openJournal` and documents from the installed package: as real processes, and on the files of 0.6.0. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createInterface } from "node:readline";
import { transformSync } from "esbuild";
import { expect, onTestFinished, test, vi } from "vitest";
import { stablePort } from "../ports.ts";
import { sweep } from "../sweep.ts";
import { lazyProject, type Project } from "./project.ts";

const installed = lazyProject();

const SERVER = `import { runProgram } from "seedbed/host";
import { openRegisters, protocol } from "./register.mjs";
await runProgram(async (host) => protocol.serve(host, await openRegisters(host)), { directory: "n1", name: "n1" });`;

/** Until stdin ends, each lane starts one client after another: a host with its own name, directory and socket. */
const CLIENTS = `import { rmSync } from "node:fs";
import { openHost, RpcError } from "seedbed/host";
import { protocol } from "./register.mjs";
const record = (entry) => console.log(JSON.stringify({ timeUs: Number(process.hrtime.bigint() / 1000n), ...entry }));
let next = Number(process.argv[2]);
process.stdin.resume();
async function lane() {
  while (!process.stdin.readableEnded) {
    const id = next++;
    const name = "c" + id;
    const { host, close } = await openHost({ directory: name, name, incarnation: 1, peers: { n1: "127.0.0.1" } });
    for (const [f, value] of [["read", null], ["write", name]]) {
      const operation = { process: id, f, key: "k" + (id % 20), value };
      record({ ...operation, type: "invoke" });
      try {
        const result = await protocol.client(host, "n1")[f](operation.key, value);
        record({ ...operation, type: "ok", value: value ?? result ?? null });
      } catch (error) {
        if (!(error instanceof RpcError) || error.code === "thrown") throw error;
        record({ ...operation, type: error.code === "unreachable" ? "fail" : "info" });
        break;
      }
    }
    await close();
    rmSync(name, { recursive: true });
  }
}
await Promise.all([lane(), lane(), lane(), lane()]);`;

function start({ folder }: Project, ...words: string[]) {
  const child = spawn(process.execPath, words, { cwd: folder });
  onTestFinished(() => void child.kill("SIGKILL"));
  const started = { child, stderr: "", exit: once(child, "close").then(([code, signal]) => code ?? signal) };
  child.stderr.on("data", (text) => (started.stderr += text));
  return started;
}

test("the project of init is linearizable with short-lived clients and kills of its server", async () => {
  const [clientCount, killCount] = sweep([400, 2], [5_000, 20]);
  const project = await installed();
  await project.expect("seedbed init");
  const source = project.read("register.ts").replace("7000", `${await stablePort()}`);
  const { code } = transformSync(source, { loader: "ts" });
  project.write({ "register.mjs": code, "server.mjs": SERVER, "clients.mjs": CLIENTS });
  const history: { timeUs: number; type: string; f: string }[] = [];
  const served = () => history.filter(({ type, f }) => type === "ok" && f === "write").length;
  const clients = ["0", "1000000"].map((first) => start(project, "clients.mjs", first));
  for (const { child } of clients) createInterface(child.stdout).on("line", (line) => history.push(JSON.parse(line)));
  for (let boot = 0; boot <= killCount; boot++) {
    const [server, goal] = [start(project, "server.mjs"), served() + clientCount / (killCount + 1)];
    const errors = () => [server, ...clients].map(({ stderr }) => stderr).join("");
    await vi.waitFor(() => expect(served(), errors()).toBeGreaterThan(goal), { timeout: 120_000, interval: 50 });
    if (boot === killCount) {
      for (const { child } of clients) child.stdin.end();
      for (const { exit } of clients) expect(await exit, errors()).toBe(0);
    }
    server.child.kill("SIGKILL");
    expect(await server.exit, errors()).toBe("SIGKILL");
  }
  const lines = history.sort((a, b) => a.timeUs - b.timeUs).map((entry, index) => JSON.stringify({ index, ...entry }));
  project.write({ "history.jsonl": `${lines.join("\n")}\n` });
  const output = await project.expect("seedbed check history.jsonl --model register");
  expect(output).toMatch(/^valid/);
});

test("a repro, a journal and a document of 0.6.0 reproduce and open", async () => {
  const folder = (await installed()).at("stored");
  fs.cpSync(new URL("../compatibility/fixtures/4436ef1a", import.meta.url), folder.folder, { recursive: true });
  const replayed = await folder.run("seedbed replay repro.json --json");
  expect(JSON.parse(replayed.stdout), replayed.output).toMatchObject({ verdict: "failed" });
  expect(replayed.stdout).toContain("snapshot() for /journal");
  folder.write({
    "open.mjs": `import * as crdt from "seedbed/crdt";
      import { openHost, openJournal } from "seedbed/host";
      const [{ host, close }, records] = [await openHost({ directory: "data", onLog: console.log }), []];
      await (await openJournal(host, { apply: (one) => records.push(one), snapshot: () => records })).append("new");
      await close();
      const bytes = (name) => Buffer.from(${folder.read("document.json")}[name], "hex");
      const documents = [{}, { archived: crdt.enableWinsFlag }].map((added) => {
        const type = crdt.crdtRecord({ ...added, title: crdt.fugueText, likes: crdt.pnCounter });
        const [laptop, phone] = [1, 2].map(() => crdt.CrdtDocument.load(type, bytes("save")));
        phone.receive(bytes("changes"));
        laptop.receive(phone.changesSince(bytes("version")));
        return laptop.read();
      });
      console.log(JSON.stringify({ records, documents }));`,
  });
  const documents = [{}, { archived: false }].map((added) => ({ ...added, title: "Shopping", likes: 5 }));
  for (const appended of [["new"], ["new", "new"]]) {
    const records = [{ a: 1 }, "é\ud800", [null], "#1", 2, ...appended];
    expect(JSON.parse(await folder.expect("node open.mjs"))).toEqual({ records, documents });
  }
});
