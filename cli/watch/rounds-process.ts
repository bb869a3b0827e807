/** Manages the child process that runs the rounds of `campaign --watch` (see rounds.ts). */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { EXIT } from "../../runtime/command/errors.ts";
import { READ_FILES_VARIABLE } from "../../runtime/loader/read-files.mjs";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import type { Round, RoundEnd, ToRounds } from "./rounds.ts";

/**
 * Time after which a child process that has not stopped is killed. It is then probably looping at the top level of a
 * file, or running a build.
 */
const STOP_MS_MAX = 3_000;

export class RoundsProcess {
  readonly #list: string;
  readonly #output: "inherit" | "ignore";
  #child: ChildProcess | null = null;

  constructor(list: string, output: "inherit" | "ignore") {
    this.#list = list;
    this.#output = output;
  }

  /** True if the next round would reuse the child process of an earlier round. */
  get isWarm(): boolean {
    return this.#child?.connected === true;
  }

  async run(round: Round): Promise<RoundEnd> {
    if (!this.isWarm) this.#child = this.#spawn();
    const child = this.#child!;
    child.send(round satisfies ToRounds, () => {});
    const end = await new Promise<RoundEnd>((resolve) => {
      // If the child exits during the round, it has already printed the reason, such as a syntax error in a clone's own
      // sources.
      const onExit = (code: number | null): void =>
        resolve({
          exitCode: code ?? EXIT.internal,
          results: [],
          scenarios: [],
          failures: round.failures,
          isReusable: false,
        });
      child.once("exit", onExit).once("message", (message: RoundEnd) => {
        child.off("exit", onExit);
        resolve(message);
      });
    });
    if (!end.isReusable) await this.close();
    return end;
  }

  /** Stops the current round, and kills the child if `ended`, the round's promise, does not settle in time. */
  async stop(ended: Promise<unknown>): Promise<void> {
    this.#child?.send({ type: "stop" } satisfies ToRounds, () => {});
    await this.#killUnless(ended);
  }

  /**
   * Terminates the child process with SIGTERM. Unlike an IPC message, a signal also reaches a process that is still
   * starting.
   */
  terminate(): void {
    this.#child?.kill("SIGTERM");
    void this.close();
  }

  /** Ends the child process, which also ends its runner processes. */
  async close(): Promise<void> {
    const child = this.#child;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    if (child.connected) child.disconnect();
    await this.#killUnless(once(child, "exit"));
  }

  async #killUnless(done: Promise<unknown>): Promise<void> {
    const timer = setTimeout(() => this.#child?.kill("SIGKILL"), STOP_MS_MAX);
    await done.finally(() => clearTimeout(timer));
  }

  #spawn(): ChildProcess {
    const [, program = "", ...words] = process.argv;
    // Start the child under the same program name, because the commands that it suggests depend on that name.
    const entry = program.endsWith(".ts") ? ownProgram("../main", import.meta.url) : [program];
    const env = { ...process.env, [READ_FILES_VARIABLE]: this.#list };
    return spawn(process.execPath, [...entry, ...words], { env, stdio: ["ignore", this.#output, this.#output, "ipc"] });
  }
}
