/** Members of `seedbed serve etcd` or of etcd itself, as processes on loopback. Both take the same flags. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { GrpcClient, grpcFrame } from "../../cli/targets/etcd/grpc-client.ts";
import { HEALTH_CHECK_PATH } from "../../systems/etcd/node/paths.ts";
import { stablePort } from "../ports.ts";

export type Flags = { readonly [name: string]: string | number };

export const ETCD: readonly string[] = ["etcd", "--logger=zap", "--log-level=warn"];
const PATIENCE_MS = 120_000;
/** The HealthCheckResponse of a member that is ready. */
const SERVING = grpcFrame("\x08\x01");

/** The first result that is not false or undefined. An attempt may throw; the last error is reported. */
export async function until<T>(
  what: string,
  attempt: () => T | false | undefined | Promise<T | false | undefined>,
): Promise<T> {
  let cause: unknown;
  for (const endMs = performance.now() + PATIENCE_MS; performance.now() < endMs; await sleep(100)) {
    try {
      const result = await attempt();
      if (result !== false && result !== undefined) return result;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`Gave up waiting until ${what}.`, { cause });
}

export class Member {
  readonly name: string;
  readonly directory: string;
  readonly port: number;
  peerPort: number;
  /** stderr of the latest start. */
  log = "";
  /** Resolves with the exit code of the latest start. */
  exited: Promise<number | null> = Promise.resolve(null);
  readonly #command: readonly string[];
  #flags: Flags = {};
  #child: ChildProcess | null = null;

  constructor(command: readonly string[], directory: string, port: number, peerPort: number) {
    this.#command = command;
    this.name = path.basename(directory);
    this.directory = directory;
    this.port = port;
    this.peerPort = peerPort;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }
  get peerUrl(): string {
    return `http://127.0.0.1:${this.peerPort}`;
  }
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** By default with the flags of the last start. */
  start(flags: Flags = this.#flags): this {
    const own = {
      name: this.name,
      "data-dir": this.directory,
      "listen-client-urls": this.url,
      "advertise-client-urls": this.url,
      "listen-peer-urls": this.peerUrl,
      "initial-advertise-peer-urls": this.peerUrl,
    };
    const words = Object.entries({ ...own, ...flags }).map(([name, value]) => `--${name}=${value}`);
    const [program, ...first] = this.#command;
    const child = spawn(program!, [...first, ...words], { stdio: ["ignore", "ignore", "pipe"] });
    this.#flags = flags;
    this.#child = child;
    this.log = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.log += text;
    });
    this.exited = once(child, "close").then(([code]) => code);
    return this;
  }

  kill(signal: NodeJS.Signals = "SIGKILL"): Promise<number | null> {
    this.#child?.kill(signal);
    return this.exited;
  }

  /** `/health` can pass before the member has written its name and URLs to the log. gRPC's health service waits for that. */
  async healthy(): Promise<void> {
    const client = new GrpcClient(this.url);
    const isHealthy = async (): Promise<boolean> =>
      (await (await fetch(`${this.url}/health`)).text()).includes('"true"') &&
      (await client.send(HEALTH_CHECK_PATH, grpcFrame(""))).body.equals(SERVING);
    try {
      await until(`${this.name} is healthy`, isHealthy);
    } catch (error) {
      throw new Error(`${(error as Error).message}\n${this.log}`);
    } finally {
      client.close();
    }
  }
}

export class Servers {
  readonly folder: string = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-serve-"));
  readonly members: Member[] = [];
  readonly #command: readonly string[];

  constructor(command: readonly string[]) {
    this.#command = command;
  }

  /** It is not started. */
  async add(): Promise<Member> {
    const directory = path.join(this.folder, `n${this.members.length + 1}`);
    const member = new Member(this.#command, directory, await stablePort(), await stablePort());
    this.members.push(member);
    return member;
  }

  /** Starts a new cluster, and waits until it is healthy. */
  async found(size: number, flags: Flags = {}): Promise<Member[]> {
    const members: Member[] = [];
    while (members.length < size) members.push(await this.add());
    for (const member of members) member.start({ "initial-cluster": listOf(members), ...flags });
    for (const member of members) await member.healthy();
    return members;
  }

  async remove(): Promise<void> {
    await Promise.allSettled(this.members.map((member) => member.kill()));
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}

/** As `--initial-cluster` takes it. */
export function listOf(members: readonly Member[]): string {
  return members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
}
