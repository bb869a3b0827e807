/** A `seedbed serve supervisor` on free ports. It and its members end with the current test. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { onTestFinished } from "vitest";
import { main, temporaryFolder } from "../cli/seedbed.ts";
import { until } from "../etcd/servers.ts";
import { stablePort } from "../ports.ts";

export type StatusMember = { name: string; url: string; pid: number; directory: string };
export type Status = {
  phase: string;
  generation: number;
  problem: string;
  members: StatusMember[];
  endpoints: string[];
};

/** The members whose data is below this folder. */
export function memberPids(folder: string): number[] {
  const isMember = (pid: string): boolean => {
    try {
      const words = fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      return words.some((word) => word.startsWith(`--data-dir=${folder}/`));
    } catch {
      return false;
    }
  };
  return fs.readdirSync("/proc").filter(isMember).map(Number);
}

export class Supervised {
  readonly folder: string = fs.realpathSync(temporaryFolder());
  readonly directory: string = path.join(this.folder, "state");
  readonly port: number;
  log = "";
  exited: Promise<number | null> = Promise.resolve(null);
  readonly #flags: readonly string[];
  #child: ChildProcess | null = null;

  /** The status is served on the port before `port`. */
  private constructor(port: number, flags: readonly string[]) {
    this.port = port;
    this.#flags = ["--data-dir", "state", `--listen-http=${port - 1}`, `--client-port=${port}`, ...flags];
  }

  static async create(...flags: string[]): Promise<Supervised> {
    const supervised = new Supervised((await stablePort(5)) + 1, flags);
    onTestFinished(async () => {
      await supervised.kill();
      for (const pid of memberPids(supervised.folder)) process.kill(pid, "SIGKILL");
      await until("the members have ended", () => memberPids(supervised.folder).length === 0);
      fs.rmSync(supervised.folder, { recursive: true, force: true });
    });
    return supervised;
  }

  start(...flags: string[]): this {
    const words = [...main(), "serve", "supervisor", ...this.#flags, ...flags];
    this.#child = spawn(process.execPath, words, { cwd: this.folder, stdio: ["ignore", "ignore", "pipe"] });
    this.log = "";
    this.#child.stderr!.setEncoding("utf8").on("data", (text: string) => {
      this.log += text;
    });
    this.exited = once(this.#child, "close").then(([code]) => code);
    return this;
  }

  kill(signal: NodeJS.Signals = "SIGKILL"): Promise<number | null> {
    this.#child?.kill(signal);
    return this.exited;
  }

  async status(isWanted: (status: Status) => boolean): Promise<Status> {
    const attempt = async (): Promise<Status | false | null> => {
      if (this.#child?.exitCode !== null) return null;
      const response = await fetch(`http://127.0.0.1:${this.port - 1}/status`);
      const status = (await response.json()) as Status;
      return response.ok && isWanted(status) && status;
    };
    const status = await until("the status is as wanted", attempt).catch(() => null);
    if (status === null) throw new Error(`The status never had ${isWanted}.\n${this.log}`);
    return status;
  }

  /** Waits for a complete cluster without these members. */
  complete(...gone: readonly StatusMember[]): Promise<Status> {
    const isGone = ({ name }: StatusMember): boolean => gone.some((member) => member.name === name);
    return this.status(({ phase, members }) => phase === "complete" && !members.some(isGone));
  }

  async killMember({ pid }: StatusMember): Promise<void> {
    process.kill(pid, "SIGKILL");
    await until("the member has ended", () => !memberPids(this.folder).includes(pid));
  }

  async destroy(member: StatusMember): Promise<void> {
    await this.killMember(member);
    fs.rmSync(member.directory, { recursive: true, force: true });
  }
}
