/**
 * `campaign --watch`. This process loads no file of the user. It waits for edits, and asks a second one for each round
 * (rounds.ts). That one keeps its runners, and is replaced together with them when they cannot load a change.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { READ_FILES_VARIABLE } from "../../runtime/loader/read-files.mjs";
import { ownProgram } from "../../runtime/spawn.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { type CampaignArguments, choiceOf, demandFitting, optionsOf } from "../campaign-arguments.ts";
import { makeTerminal, shortPath } from "../terminal.ts";
import { WatchedFiles } from "./files.ts";
import type { LastFailure } from "./last-failures.ts";
import type { RoundEnd, ToRounds } from "./rounds.ts";

/** A process that takes longer to stop is in a loop at the top level of a file, or in a build. */
const STOP_MS_MAX = 3_000;
const FILES_SHOWN_MAX = 3;

export async function watchCampaign(args: CampaignArguments): Promise<number> {
  if (process.env[READ_FILES_VARIABLE] !== undefined && process.connected)
    return (await import("./rounds.ts")).serveRounds(args);
  optionsOf(args);
  demandFitting(args);
  // All rounds have the same seeds, so that only an edit changes a result.
  const base = args.base ?? (choiceOf(args).seeds?.kind === "exact" ? undefined : randomBytes(4).toString("hex"));
  const { err, status, style, isLive } = makeTerminal(args);
  const interrupt = new AbortController();
  const releaseSignals = abortOnSignals(interrupt);
  const files = new WatchedFiles();
  const rounds = new Rounds(files.list);
  try {
    for (;;) {
      let exitCode: number | undefined;
      const ended = rounds.begin(base).then((code) => {
        exitCode = code;
        if (!files.hasOwnFile) interrupt.abort(code);
        else if (code !== EXIT.interrupted) err(style.dim("Waiting for an edit. Ctrl-C ends the watch.\n"));
      });
      const change = await files.nextChange(() => exitCode === undefined || exitCode === EXIT.held, interrupt.signal);
      const wasRunning = exitCode === undefined;
      await rounds.stop(ended);
      if (isLive) status("");
      if (interrupt.signal.reason === EXIT.usage) return EXIT.usage;
      if (typeof interrupt.signal.reason === "number")
        throw new UsageError(
          "--watch: this campaign has no file outside of node_modules, so there is nothing to watch.",
        );
      if (change === null) return EXIT.interrupted;
      if (change.needsNewProcesses) await rounds.close();
      const more = change.files.length - FILES_SHOWN_MAX;
      const names = change.files.slice(0, FILES_SHOWN_MAX).map((file) => shortPath(file) || ".");
      const note = wasRunning ? " (the round in progress has no result)" : "";
      err(`\n${style.bold(`Changed: ${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}`)}${note}\n`);
    }
  } finally {
    await rounds.close();
    files.close();
    releaseSignals();
  }
}

/** The process that conducts the rounds, and what must outlive it. */
class Rounds {
  readonly #list: string;
  #child: ChildProcess | null = null;
  #failures: readonly LastFailure[] = [];
  #isStopped = false;

  constructor(list: string) {
    this.#list = list;
  }

  /** Resolves to the exit code of the round. */
  async begin(base: string | undefined): Promise<number> {
    this.#isStopped = false;
    if (this.#child?.connected !== true) this.#child = this.#spawn();
    const child = this.#child;
    child.send({ type: "round", base, failures: this.#failures } satisfies ToRounds, () => {});
    const end = await new Promise<RoundEnd>((resolve) => {
      // It has printed why, as for a syntax error in a clone's own sources.
      const onExit = (code: number | null): void =>
        resolve({ exitCode: code ?? EXIT.internal, failures: this.#failures, isFit: false });
      child.once("exit", onExit).once("message", (message: RoundEnd) => {
        child.off("exit", onExit);
        resolve(message);
      });
    });
    this.#failures = end.failures;
    if (!end.isFit) await this.close();
    return this.#isStopped ? EXIT.interrupted : end.exitCode;
  }

  /** `ended` settles with the present round. */
  async stop(ended: Promise<void>): Promise<void> {
    this.#isStopped = true;
    this.#child?.send({ type: "stop" } satisfies ToRounds, () => {});
    await this.#killUnless(ended);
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
    return spawn(process.execPath, [...entry, ...words], { env, stdio: ["ignore", "inherit", "inherit", "ipc"] });
  }
}
