/** Starts `seedbed serve` from the compiled package, as real processes on loopback. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, inject, onTestFinished } from "vitest";
import "../cli/compiled.ts";
import { stablePort } from "../ports.ts";

/** For `expect.poll`. Generous, because the machine may be loaded. */
export const SOON = { timeout: 60_000, interval: 100 };

export function temporaryFolder(): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-serve-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

export type Running = { readonly child: ChildProcess; readonly exited: Promise<number | null>; stderr(): string };

/** Runs Node until the end of the test. */
export function runNode(words: readonly string[], env: NodeJS.ProcessEnv = {}): Running {
  const child = spawn(process.execPath, words, {
    env: { ...process.env, ...env },
    stdio: ["ignore", "ignore", "pipe"],
  });
  let stderr = "";
  child.stderr!.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  const exited = once(child, "close").then(([code]) => code);
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  return { child, exited, stderr: () => stderr };
}

export function runServe(words: readonly string[], env?: NodeJS.ProcessEnv): Running {
  return runNode([inject("compiledMain")!, "serve", ...words], env);
}

/** Waits for the log line of a server that is ready. */
export async function serving({ stderr, exited }: Running): Promise<void> {
  const ready = expect.poll(stderr, SOON).toMatch(/"message":"serving"|^seedbed:/m);
  await Promise.race([ready, exited]);
  expect(stderr()).toContain('"message":"serving"');
}

export class Node {
  readonly directory = path.join(temporaryFolder(), "data");
  running!: Running;
  #extra: readonly string[] = [];

  private constructor(
    readonly system: string,
    readonly httpPort: number,
    readonly peerPort: number,
  ) {}

  static async plan(system: string, count: number): Promise<Node[]> {
    const nodes: Node[] = [];
    while (nodes.length < count) nodes.push(new Node(system, await stablePort(), await stablePort()));
    return nodes;
  }

  get name(): string {
    return `127.0.0.1:${this.peerPort}`;
  }

  /** Its command line after `serve`, with some flags replaced or added. */
  words(flags: { readonly [flag: string]: string | number } = {}): string[] {
    const all = { "data-dir": this.directory, "listen-http": this.httpPort, "listen-peer": this.peerPort, ...flags };
    return [this.system, ...Object.entries(all).map(([flag, value]) => `--${flag}=${value}`)];
  }

  /** Without arguments, it starts as it did before. */
  async start(extra: readonly string[] = this.#extra, env?: NodeJS.ProcessEnv): Promise<void> {
    this.#extra = extra;
    this.running = runServe([...this.words(), ...extra], env);
    await serving(this.running);
  }

  stop(signal: NodeJS.Signals): Promise<number | null> {
    this.running.child.kill(signal);
    return this.running.exited;
  }

  async ask(method: string, target: string, body?: unknown) {
    const init = { method, body: JSON.stringify(body), headers: { connection: "close" } };
    const response = await fetch(`http://127.0.0.1:${this.httpPort}${target}`, init);
    return { status: response.status, ...((await response.json()) as object) };
  }

  get(target: string) {
    return this.ask("GET", target);
  }

  async reachable(): Promise<string[]> {
    const { members } = await this.get("/members");
    return members.filter(({ isReachable }) => isReachable).map(({ node }) => node);
  }
}

export const namesOf = (nodes: readonly Node[]): string[] => nodes.map(({ name }) => name).sort();
