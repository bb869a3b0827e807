/** Starts, stops and ends a process that conducts rounds (rounds.ts). */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { EXIT } from "../../runtime/command/errors.ts";
import { READ_FILES_VARIABLE } from "../../runtime/loader/read-files.mjs";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import type { Round, RoundEnd, ToRounds } from "./rounds.ts";

/** A process that takes longer to stop is in a loop at the top level of a file, or in a build. */
const STOP_MS_MAX = 3_000;

export class RoundsProcess {
  readonly #list: string;
  readonly #output: "inherit" | "ignore";
  #child: ChildProcess | null = null;

  constructor(list: string, output: "inherit" | "ignore") {
    this.#list = list;
    this.#output = output;
  }

  /** Whether the next round would get the process of an earlier one. */
  get isWarm(): boolean {
    return this.#child?.connected === true;
  }

  async run(round: Round): Promise<RoundEnd> {
    if (!this.isWarm) this.#child = this.#spawn();
    const child = this.#child!;
    child.send(round satisfies ToRounds, () => {});
    const end = await new Promise<RoundEnd>((resolve) => {
      // It has printed why, as for a syntax error in a clone's own sources.
      const onExit = (code: number | null): void =>
        resolve({
          exitCode: code ?? EXIT.internal,
          results: [],
          scenarios: [],
          failures: round.failures,
          isFit: false,
        });
      child.once("exit", onExit).once("message", (message: RoundEnd) => {
        child.off("exit", onExit);
        resolve(message);
      });
    });
    if (!end.isFit) await this.close();
    return end;
  }

  /** `ended` settles with the present round. */
  async stop(ended: Promise<unknown>): Promise<void> {
    this.#child?.send({ type: "stop" } satisfies ToRounds, () => {});
    await this.#killUnless(ended);
  }

  /** Ends a check. Unlike a message, a signal also reaches a process that is still starting. */
  terminate(): void {
    this.#child?.kill("SIGTERM");
    void this.close();
  }

  /** Its runners end with it. */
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
    // The advice of a command depends on the name by which it was started.
    const entry = program.endsWith(".ts") ? ownProgram("../main", import.meta.url) : [program];
    const env = { ...process.env, [READ_FILES_VARIABLE]: this.#list };
    return spawn(process.execPath, [...entry, ...words], { env, stdio: ["ignore", this.#output, this.#output, "ipc"] });
  }
}
