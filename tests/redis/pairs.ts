/** A primary with its replica and a Sentinel, as processes of Debian's Redis and as the emulator. */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished } from "vitest";
import { temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { stablePort } from "../ports.ts";
import { Connection } from "./servers.ts";

/** `"renamed"` is the demotion of a managed Redis, in which no Sentinel takes part. */
export type How = "dies" | "demoted" | "renamed";

export type Pair = {
  readonly host: string;
  /** `name` leads to the first node, until the failover. */
  readonly ports: { readonly name: number; readonly first: number; readonly second: number; readonly sentinel: number };
  /** The replica gets no further write. */
  cut(): Promise<void>;
  /** Resolves when the first node is a complete replica of the second. */
  failOver(): Promise<void>;
};

const PATIENCE = { timeout: 60_000, interval: 20 };

async function start(program: string, words: readonly string[], ready: RegExp) {
  const child = spawn(program, words, { cwd: repository, stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  child.stdout.on("data", (chunk) => (output += chunk));
  const printed = (text: RegExp) => expect.poll(() => output, PATIENCE).toMatch(text);
  await printed(ready);
  return { child, printed };
}

async function ask(port: number, command: string): Promise<string> {
  const connection = new Connection({ port });
  // Sentinel may disconnect the client first.
  const answer = await Promise.race([connection.closed(), connection.ask(...command.split(" ")).catch(String)]);
  connection.send(["quit"]);
  return String(answer);
}

export async function realPair(how: How): Promise<Pair> {
  const [first, second, sentinel] = [await stablePort(), await stablePort(), await stablePort()];
  const flags = ["--bind", "127.0.0.1", "--save", "", "--hz", "500", "--repl-diskless-sync-delay", "0"];
  const startNode = (port: number) =>
    start("redis-server", ["--port", `${port}`, "--dir", temporaryFolder(), ...flags], /Ready to accept/);
  const follows = (port: number, primary: number) =>
    expect.poll(() => ask(port, "role"), PATIENCE).toContain(`:${primary},$connected`);
  const old = await startNode(first);
  await startNode(second);
  await ask(second, `replicaof 127.0.0.1 ${first}`);
  await follows(second, first);
  const file = path.join(temporaryFolder(), "sentinel.conf");
  fs.writeFileSync(file, `bind 127.0.0.1\nport ${sentinel}\nsentinel monitor mymaster 127.0.0.1 ${first} 1\n`);
  const watcher = await start("redis-sentinel", [file], /\+slave/);
  await ask(sentinel, "sentinel debug info-period 100 publish-period 100 tilt-trigger 600000");
  await expect.poll(() => ask(sentinel, "sentinel replicas mymaster"), PATIENCE).toContain("master-link-status,$ok");
  return {
    host: "127.0.0.1",
    ports: { name: first, first, second, sentinel },
    cut: async () => {
      await ask(second, "config set masterauth wrong");
      await ask(first, "client kill type replica");
    },
    failOver: async () => {
      if (how === "renamed") {
        watcher.child.kill("SIGKILL");
        await ask(second, "replicaof no one");
        await ask(first, `replicaof 127.0.0.1 ${second}`);
      } else if (how === "demoted") expect(await ask(sentinel, "sentinel failover mymaster")).toBe("+OK");
      else {
        old.child.kill("SIGKILL");
        await ask(sentinel, "sentinel set mymaster down-after-milliseconds 3000");
        await watcher.printed(/\+switch-master/);
        await startNode(first);
      }
      await follows(first, second);
    },
  };
}

/** It takes each fault from its input, as it would from the nemesis. */
export async function emulatedPair(how: How): Promise<Pair> {
  const name = await stablePort();
  // It needs further ports at fixed distances, which are free at this address.
  const host = "127.0.0.2";
  const flags = ["--port", `${name}`, "--bind", host, "--replicated", "yes", "--dir", temporaryFolder()];
  const { child, printed } = await start(
    process.execPath,
    ["runtime/boot.mjs", "tests/redis/faulty-emulator.ts", ...flags],
    /listens on/,
  );
  return {
    host,
    ports: { name, first: name + 1, second: name + 2, sentinel: name + 20_000 },
    cut: async () => {
      const fault = { kind: "redis-failover", primary: how === "dies" ? how : "demoted", lagUs: 1e9, forUs: 1e9 };
      child.stdin.write(`${JSON.stringify(fault)}\n`);
      await printed(/fault begins/);
    },
    failOver: async () => {
      child.stdin.write("\n");
      await printed(/is promoted/);
    },
  };
}
