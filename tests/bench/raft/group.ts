/** A Raft group of `seedbed/raft` as processes on loopback, and a client of HTTP/2 for it and for etcd. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { type ClientHttp2Session, connect } from "node:http2";
import * as os from "node:os";
import * as path from "node:path";
import { until } from "../../etcd/servers.ts";
import { stablePort } from "../../ports.ts";

export const FOUNDERS: readonly string[] = ["n1", "n2", "n3"];
export const JOINER = "n4";
const NAMES = [...FOUNDERS, JOINER];
/** The port in the options of member.mjs, which each host's `portOffset` moves. */
const RAFT_PORT = 7000;

export type Reply = { readonly isOk: boolean; readonly text: string };

export type Status = {
  readonly role: string;
  readonly term: number;
  readonly marks: { readonly [name: string]: number | undefined };
  readonly pauseMs: number;
  readonly peakMb: number;
};

/** Opens a session. An error of the connection rejects its requests. */
export function sessionTo(port: number): ClientHttp2Session {
  return connect(`http://127.0.0.1:${port}`, { maxSessionMemory: 1_000 }).on("error", () => {});
}

/** Sends a request as gRPC does. etcd's errors have no body, and those of member.mjs have the status 500. */
export function post(session: ClientHttp2Session, route: string, body: Uint8Array | string): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const headers = { ":method": "POST", ":path": route, "content-type": "application/grpc", te: "trailers" };
    const stream = session.request(headers);
    let status: unknown;
    let text = "";
    stream.on("response", (response) => (status = response[":status"]));
    stream.on("data", (data) => (text += data));
    stream.on("end", () => resolve({ isOk: status === 200 && text !== "", text }));
    stream.on("error", reject).end(body);
  });
}

export class Group {
  readonly #built: string;
  readonly #measures: boolean;
  readonly #folder: string = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-raft-"));
  readonly #children: ChildProcess[] = [];
  #firstPort = 0;

  /** `built` is the folder of a built package. With `measures`, members count their marks and time their pauses. */
  constructor(built: string, measures: boolean) {
    this.#built = built;
    this.#measures = measures;
  }

  get pids(): number[] {
    return this.#children.map(({ pid }) => pid!);
  }

  portOf(name: string): number {
    return this.#firstPort + NAMES.length + NAMES.indexOf(name);
  }

  async found(): Promise<void> {
    this.#firstPort = await stablePort(2 * NAMES.length);
    await Promise.all(FOUNDERS.map((name) => this.start(name)));
  }

  async start(name: string): Promise<void> {
    const peerOf = (i: number): object => ({ address: "127.0.0.1", portOffset: this.#firstPort + i - RAFT_PORT });
    const peers = Object.fromEntries(NAMES.map((each, i) => [each, peerOf(i)]));
    const isClusterFirst = FOUNDERS.includes(name);
    const config = {
      built: this.#built,
      measures: this.#measures,
      port: this.portOf(name),
      group: isClusterFirst ? { members: FOUNDERS, canChange: true } : { join: FOUNDERS },
      host: { name, directory: path.join(this.#folder, name), peers, isClusterFirst, incarnation: 1 },
    };
    const words = [path.join(import.meta.dirname, "member.mjs"), JSON.stringify(config)];
    this.#children.push(spawn(process.execPath, words, { stdio: "ignore" }));
    await until(`${name} serves`, () => this.status(name));
  }

  async call(name: string, route: string, value: unknown): Promise<Reply> {
    const session = sessionTo(this.portOf(name));
    return await post(session, route, JSON.stringify(value)).finally(() => session.close());
  }

  async status(name: string): Promise<Status> {
    return JSON.parse((await this.call(name, "/status", null)).text);
  }

  leader(): Promise<string> {
    return until("a member leads", async () => {
      for (const name of FOUNDERS) if ((await this.status(name)).role === "leader") return name;
      return undefined;
    });
  }

  async remove(): Promise<void> {
    const running = this.#children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((child) => child.kill("SIGKILL") && once(child, "exit")));
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }
}
