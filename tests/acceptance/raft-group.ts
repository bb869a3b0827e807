/** The program and the procedures of raft-operations.md, on real processes, under continuous writes and kills. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, vi } from "vitest";
import { readPage } from "../docs/pages.ts";
import { stablePort } from "../ports.ts";
import type { Project } from "./project.ts";

const PATIENCE = { timeout: 120_000, interval: 50 };
const NAMES = ["n1", "n2", "n3"];

class Members {
  readonly #folder: Project;
  readonly #port: number;
  readonly #children: Map<string, ChildProcess> = new Map();

  constructor(folder: Project, port: number) {
    this.#folder = folder;
    this.#port = port;
  }

  async start(name: string, ...flags: string[]): Promise<void> {
    const child = spawn(process.execPath, ["member.mjs", name, ...flags], {
      cwd: this.#folder.folder,
      stdio: "ignore",
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    this.#children.set(name, child);
    await vi.waitFor(async () => expect(await this.ask(name, "status")).toHaveProperty("role"), PATIENCE);
  }

  /** Resolves with the exit code. */
  async end(name: string, signal: NodeJS.Signals = "SIGKILL"): Promise<unknown> {
    const child = this.#children.get(name)!;
    child.kill(signal);
    return (await once(child, "exit"))[0];
  }

  async crash(name: string): Promise<void> {
    await this.end(name);
    await this.start(name);
  }

  /** A request that cannot have arrived is "unavailable", and one without a response is "indeterminate". */
  async ask(name: string, line: string): Promise<unknown> {
    const socket = connect(this.#port + 2 * NAMES.indexOf(name) + 1, "127.0.0.1").setEncoding("utf8");
    socket.write(`${line}\n`);
    try {
      return JSON.parse((await socket.toArray()).join(""));
    } catch (error) {
      return { code: Object(error).code === "ECONNREFUSED" ? "unavailable" : "indeterminate" };
    }
  }

  /** Repeats a change until it is complete, as the page advises. */
  async change(name: string, line: string, members: readonly string[]): Promise<void> {
    await vi.waitFor(async () => {
      const { code } = Object(await this.ask(name, line));
      expect([undefined, "refused"]).toContain(code);
      expect(await this.ask(name, "members")).toEqual(members);
    }, PATIENCE);
  }

  leader(): Promise<string> {
    return vi.waitFor(async () => {
      const { leader } = Object(await this.ask("n2", "status"));
      expect(NAMES).toContain(leader);
      return leader;
    }, PATIENCE);
  }
}

/** Clients that ask each host in turn. Every increment is 1, so each total may be returned only once. */
class Clients {
  readonly history: object[] = [];
  acknowledged = 0;
  #processes = 0;
  #isWorking = true;
  readonly #members: Members;
  readonly #done: Promise<unknown>;

  constructor(members: Members) {
    this.#members = members;
    this.#done = Promise.all(["inc", "inc", "read"].map((f) => this.#work(f)));
    onTestFinished(() => this.stop());
  }

  async #work(f: string): Promise<void> {
    for (let turn = 0; this.#isWorking; turn++) {
      await this.call(NAMES[turn % NAMES.length]!, f);
      await sleep(30);
    }
  }

  async call(name: string, f: string): Promise<unknown> {
    const operation = { process: this.#processes++, f, value: f === "inc" ? 1 : null };
    this.history.push({ ...operation, type: "invoke" });
    const response = await this.#members.ask(name, f === "inc" ? "inc 1" : "read");
    const isOk = typeof response === "number";
    const type = isOk ? "ok" : f === "read" || Object(response).code === "unavailable" ? "fail" : "info";
    this.history.push({ ...operation, type, ...(isOk && { [f === "inc" ? "result" : "value"]: response }) });
    if (isOk && f === "inc") this.acknowledged += 1;
    return response;
  }

  /** Waits until the group has acknowledged further writes. */
  async progress(): Promise<void> {
    const wanted = this.acknowledged + 5;
    await vi.waitFor(() => expect(this.acknowledged).toBeGreaterThanOrEqual(wanted), PATIENCE);
  }

  async stop(): Promise<void> {
    this.#isWorking = false;
    await this.#done;
  }
}

export async function raftGroupExample(project: Project): Promise<void> {
  const folder = project.at("raft-group");
  const port = await stablePort(6);
  const text = readPage("examples/raft/member.mjs");
  folder.write({ "member.mjs": text.replace(/= 700([01]);/g, (_, i) => `= ${port + Number(i)};`) });
  const members = new Members(folder, port);
  await Promise.all([members.start("n1", "--new"), members.start("n2"), members.start("n3")]);
  const clients = new Clients(members);
  await clients.progress();

  await members.change("n1", "add n2", ["n1", "n2"]);
  await Promise.all([members.change("n2", "add n3", NAMES), sleep(150).then(() => members.crash("n1"))]);
  await members.crash(await members.leader());
  await clients.progress();

  await members.end("n3");
  fs.rmSync(`${folder.folder}/data/n3`, { recursive: true });
  await members.start("n3");
  expect(await members.ask("n3", "status")).toMatchObject({ role: "waiting" });
  await Promise.all([members.change("n1", "replace n3", NAMES), sleep(150).then(() => members.crash("n2"))]);
  // Only a new disk that votes lets the group survive this.
  await members.end("n1");
  await clients.progress();
  await members.start("n1");

  await members.change("n2", "remove n1", ["n2", "n3"]);
  await vi.waitFor(async () => expect(await members.ask("n1", "status")).toMatchObject({ role: "removed" }), PATIENCE);
  await clients.progress();
  await members.change("n3", "remove n2", ["n3"]);
  expect([await members.end("n1", "SIGTERM"), await members.end("n2", "SIGTERM")]).toEqual([0, 0]);
  await members.crash("n3");
  await clients.progress();

  await clients.stop();
  expect(await clients.call("n3", "read")).toBeGreaterThanOrEqual(clients.acknowledged);
  folder.write({ "history.jsonl": clients.history.map((entry) => `${JSON.stringify(entry)}\n`).join("") });
  expect(await folder.expect("npx --no-install seedbed check history.jsonl --model counter")).toMatch(/\bvalid\b/);
}
