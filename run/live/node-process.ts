/** One node of a live run: its processes, data directory and log. */
import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import { showValue } from "../../nemesis/issue.ts";
import type { MachineState } from "../../sim/machine.ts";
import { ScenarioError } from "../definition/scenario-error.ts";
import { type LiveClock, until } from "./clock.ts";
import { networkOf } from "./isolation.ts";
import { enter } from "./network.ts";
import { CannotRun, findProgram } from "./programs.ts";
import type { LiveCommand, LiveNode } from "./target.ts";

const RESTART_MS = 1_000;
const DEATH_US_MAX = 30_000_000;
const LOG_TAIL = { bytes: 2_000, lines: 5 };

const words = z.array(z.string()).min(1);
const commandSchema = z.union([
  words.transform((command) => ({ command, env: {} })),
  z.strictObject({ command: words, env: z.record(z.string(), z.string()).optional() }),
]);

export type NodeOptions = Omit<LiveNode, "boot"> & {
  /** The pid of the process that keeps the node's network namespace alive. */
  readonly holder: number;
  readonly logFile: string;
  readonly clock: LiveClock;
  readonly start: (node: LiveNode) => LiveCommand | Promise<LiveCommand>;
  readonly onError: (error: unknown) => void;
};

/**
 * Controls the processes of one node in a live run. Each method changes `state` at once, and queues the actual work
 * behind that of earlier calls.
 */
export class NodeProcess {
  state: MachineState = "down";
  /**
   * A description of each time that the node's process exited on its own. It is restarted afterwards, as under a
   * supervisor.
   */
  readonly exits: string[] = [];
  readonly #options: NodeOptions;
  #boot = 0;
  #pauses = 0;
  #child: ChildProcess | null = null;
  #restart: NodeJS.Timeout | undefined;
  #work: Promise<void> = Promise.resolve();

  constructor(options: NodeOptions) {
    this.#options = options;
    fs.mkdirSync(options.directory, { recursive: true, mode: 0o700 });
  }

  get node(): LiveNode {
    const { name, address, directory } = this.#options;
    return { name, address, directory, boot: this.#boot };
  }

  /** Resolves when the queued work is done. */
  get settled(): Promise<void> {
    return this.#work;
  }

  boot(): void {
    if (this.state !== "down") return;
    clearTimeout(this.#restart);
    this.state = "up";
    this.#queue(() => this.#spawn());
  }

  /** Kills all processes of the node. It stays down until `boot` is called. */
  kill(reason: string): void {
    clearTimeout(this.#restart);
    if (this.state === "down") return;
    this.state = "down";
    this.#queue(async () => {
      this.#note("kill", { reason });
      await this.#killAll();
    });
  }

  wipe(): void {
    this.kill("wipe");
    this.#queue(() => {
      const { directory } = this.#options;
      for (const name of fs.readdirSync(directory)) fs.rmSync(path.join(directory, name), { recursive: true });
      this.#note("wipe");
    });
  }

  /** Pauses the node with SIGSTOP. Returns a function that resumes it, unless a later pause has taken over. */
  pause(): () => void {
    const pause = ++this.#pauses;
    this.#change("up", "paused", "SIGSTOP", "pause");
    return () => {
      if (pause === this.#pauses) this.resume();
    };
  }

  resume(): void {
    this.#change("paused", "up", "SIGCONT", "resume");
  }

  /** Returns the name of the node's log file and its last lines, for an error message. */
  describeLog(): string {
    const { logFile } = this.#options;
    const lines = fs.readFileSync(logFile).subarray(-LOG_TAIL.bytes).toString().split("\n");
    const tail = lines.filter((line) => line !== "" && !line.startsWith("[seedbed ")).slice(-LOG_TAIL.lines);
    return tail.length === 0 ? "It has printed nothing." : [`${logFile} ends with:`, ...tail].join("\n  ");
  }

  #change(from: MachineState, to: MachineState, signal: NodeJS.Signals, verb: string): void {
    if (this.state !== from) return;
    this.state = to;
    this.#queue(() => {
      this.#signal(signal);
      this.#note(verb);
    });
  }

  #queue(step: () => void | Promise<void>): void {
    this.#work = this.#work.then(step).catch(this.#options.onError);
  }

  #note(verb: string, data?: { readonly [key: string]: string | number }): void {
    const { clock, name, logFile } = this.#options;
    clock.trace(`host.${verb}`, name, data);
    const line = [verb, ...Object.values(data ?? {})].join(" ");
    fs.appendFileSync(logFile, `[seedbed ${(clock.nowUs() / 1e6).toFixed(3)} s] ${line}\n`);
  }

  async #spawn(): Promise<void> {
    const { holder, directory, logFile } = this.#options;
    this.#boot++;
    const { command, env } = await this.#command();
    const program = findProgram(command[0]!);
    this.#note("boot", { incarnation: this.#boot });
    // Drop inherited ETCD_* variables: etcd reads each as a flag, and refuses to start if the same flag is also on its
    // command line.
    const inherited = Object.entries(process.env).filter(([name]) => !/^ETCD_(?!UNSUPPORTED_ARCH$)/.test(name));
    const log = fs.openSync(logFile, "a");
    const child = spawn(findProgram("nsenter"), [enter(holder), "--", program, ...command.slice(1)], {
      cwd: directory,
      env: { ...Object.fromEntries(inherited), ...env },
      stdio: ["ignore", log, log],
      detached: true,
    });
    fs.closeSync(log);
    this.#child = child;
    child.once("error", this.#options.onError).once("exit", (code, signal) => {
      if (this.#child !== child || this.state === "down") return;
      const how = code === null ? `was ended by ${signal}` : `exited with code ${code}`;
      this.exits.push(how);
      this.kill(`(${how})`);
      this.#restart = setTimeout(() => this.boot(), RESTART_MS);
    });
    // Wait until the child has entered the node's namespace, because signals are sent only to processes in it.
    await until(() => hasEnded(child) || this.#processes().includes(child.pid!), { withinUs: 5e6, everyMs: 5 });
  }

  async #command(): Promise<z.infer<typeof commandSchema>> {
    const part = `start(${this.#options.name})`;
    let given: unknown;
    try {
      given = await this.#options.start(this.node);
    } catch (error) {
      throw new ScenarioError(part, null, error);
    }
    const { data } = commandSchema.safeParse(given);
    if (data !== undefined) return data;
    throw new ScenarioError(part, `expected a list of strings or { command, env }, found ${showValue(given)}.`);
  }

  async #killAll(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    // Ports and file locks are free only when the last process is gone.
    const isGone = (): boolean => this.#signal("SIGKILL") === 0 && (child === null || hasEnded(child));
    if (!(await until(isGone, { withinUs: DEATH_US_MAX, everyMs: 10 })))
      throw new CannotRun(`${this.#options.name} is still running ${DEATH_US_MAX / 1e6} s after SIGKILL.`);
  }

  /** Sends a signal to all processes of the node, and returns their number. */
  #signal(signal: NodeJS.Signals): number {
    const pids = this.#processes();
    for (const pid of pids) unlessGone(() => process.kill(pid, signal));
    return pids.length;
  }

  /**
   * Returns the pids of all processes in the node's network namespace, including orphans, except the process that holds
   * the namespace.
   */
  #processes(): number[] {
    const { holder } = this.#options;
    const network = networkOf(holder);
    const pids = fs.readdirSync("/proc").map(Number).filter(Number.isInteger);
    return pids.filter((pid) => pid !== holder && unlessGone(() => networkOf(pid)) === network);
  }
}

function hasEnded(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}

function unlessGone<T>(ask: () => T): T | null {
  try {
    return ask();
  } catch {
    return null;
  }
}
