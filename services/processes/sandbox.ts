/**
 * Controls a sandbox, which is a set of Linux namespaces with programs in it, from outside. All its programs end with
 * this process.
 */
import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import type { Socket } from "node:net";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { excerptOf } from "../first-error.ts";
import type { AgentEvent, AgentMessage, AgentCommands } from "./agent.ts";
import { bound, bubblewrapArguments, type Mount } from "./isolation.ts";
import { scratchFolder } from "./scratch.ts";
import { WAIT_MS_MAX, within } from "./time-limit.ts";

export type SandboxOptions = {
  /** The file system mounts of the sandbox, or null to run without isolation. */
  readonly mounts: readonly Mount[] | null;
  readonly hosts?: readonly string[];
  /** Without isolation: the id of the user that runs the programs. */
  readonly uid?: number | undefined;
  readonly onEvent?: (event: AgentEvent, socket: Socket | undefined) => void;
};

const OUTPUT = { charsMax: 20_000, lines: 16 };
const AGENT = "/run/seedbed-agent.mjs";

const living = new Set<ChildProcess>();
let agentFile: Promise<string> | undefined;

export class Sandbox {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #replies: Map<number, (value: unknown, error?: Error) => void> = new Map();
  readonly #ends: Map<string, (end: number | string) => void> = new Map();
  readonly #outputs: Map<string, string> = new Map();
  #count = 0;
  #failure: Error | undefined;

  static async open(options: SandboxOptions): Promise<Sandbox> {
    agentFile ??= writeAgent();
    return new Sandbox(options, await agentFile);
  }

  private constructor({ mounts, hosts = [], uid, onEvent }: SandboxOptions, agent: string) {
    const isolating = mounts && bubblewrapArguments([...mounts, bound("--ro-bind", agent, AGENT)], hosts);
    const [command, ...args] = isolating
      ? ["bwrap", ...isolating, process.execPath, AGENT, "isolated", "/run"]
      : [process.execPath, agent, "plain", path.dirname(agent), ...(uid === undefined ? [] : [`${uid}`])];
    const env = { PATH: process.env["PATH"] };
    // Detach the child, so that Ctrl-C reaches only Seedbed's own process.
    const child = spawn(command!, args, { env, cwd: "/", stdio: ["ignore", "ignore", "pipe", "ipc"], detached: true });
    this.#child = child;
    living.add(child);
    let errors = "";
    child.stderr!.on("data", (bytes) => {
      errors += bytes;
    });
    // Wait for stderr to close, which happens only when the last process of the sandbox has ended.
    this.#exited = new Promise((resolve) => child.on("error", resolve).stderr!.on("close", resolve)).then(() => {
      living.delete(child);
      this.#failure = new UsageError(`The sandbox has ended: ${errors.trim() || "its first process was killed."}`);
      for (const reply of this.#replies.values()) reply(undefined, this.#failure);
      for (const end of this.#ends.values()) end("SIGKILL");
    });
    child.on("message", (message: AgentMessage, handle) => {
      const socket = (handle as Socket | undefined)?.on("error", () => {});
      if (message.type === "reply") {
        const { id, value, error: code } = message;
        this.#replies.get(id)!(
          socket ?? value,
          code === undefined ? undefined : Object.assign(new Error(code), { code }),
        );
        this.#replies.delete(id);
        return;
      }
      if (message.type === "output") {
        const text = this.outputOf(message.name) + message.text;
        const max = OUTPUT.charsMax;
        this.#outputs.set(message.name, text.length > 2 * max ? `${text.slice(0, max)}\n${text.slice(-max)}` : text);
      }
      if (message.type === "exit") this.#ends.get(message.name)?.(message.end);
      onEvent?.(message, socket);
    });
  }

  /** Calls a command of the agent inside the sandbox. Rejects with TimeLimitError if there is no reply. */
  call<V extends keyof AgentCommands>(
    verb: V,
    ...args: Parameters<AgentCommands[V]>
  ): Promise<Awaited<ReturnType<AgentCommands[V]>>> {
    const reply = new Promise<never>((resolve, reject) => {
      if (this.#failure !== undefined) return reject(this.#failure);
      this.#replies.set(++this.#count, (value, error) => (error ? reject(error) : resolve(value as never)));
      this.#child.send({ id: this.#count, verb, args }, () => {});
    });
    return within(WAIT_MS_MAX, `The sandbox did not reply to "${verb}"`, reply);
  }

  /**
   * Starts a program. Resolves to its exit code or signal when it ends by itself, and stays pending if `kill` ends it.
   */
  run(...args: Parameters<AgentCommands["start"]>): Promise<number | string> {
    this.#outputs.delete(args[0]);
    const end = new Promise<number | string>((resolve) => this.#ends.set(args[0], resolve));
    return this.call("start", ...args).then(() => end);
  }

  outputOf(name: string): string {
    return this.#outputs.get(name) ?? "";
  }

  /** Returns lines for an error message that quote a program's first error and its last output. */
  lastOutputOf(name: string, who: string = "It"): string[] {
    const lines = excerptOf([this.outputOf(name)], OUTPUT.lines).map((line) => `  ${line}`);
    return lines.length === 0 ? [`${who} printed nothing.`] : [`${who} printed:`, ...lines];
  }

  async close(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await within(WAIT_MS_MAX, "The sandbox did not end", this.#exited).catch(() => {
      // The sandbox did not end in time. Kill and abandon it, since nothing more can be done about a process that
      // survives SIGKILL.
      this.#child.kill("SIGKILL");
      this.#child.stderr!.destroy();
      this.#child.unref();
    });
  }
}

export function endText(end: number | string): string {
  return typeof end === "number" ? `exited with code ${end}` : `was ended by ${end}`;
}

async function writeAgent(): Promise<string> {
  const isSource = import.meta.url.endsWith(".ts");
  const text = fs.readFileSync(new URL(isSource ? "agent.ts" : "agent.js", import.meta.url), "utf8");
  const file = path.join(scratchFolder(), "agent.mjs");
  fs.writeFileSync(file, isSource ? (await (await import("esbuild")).transform(text, { loader: "ts" })).code : text);
  // Prepend the listener, so that the sandboxes are killed before the scratch folder is removed.
  process.prependOnceListener("exit", () => {
    for (const child of living) child.kill();
  });
  return file;
}
