/**
 * `campaign --watch`. This process loads none of the user's files. It waits for edits, and has a child process run each
 * round (rounds.ts). The child keeps its runner processes, and is replaced with them when they cannot reload a change.
 */
import { randomBytes } from "node:crypto";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { READ_FILES_VARIABLE } from "../../runtime/loader/read-files.mjs";
import { abortOnSignals } from "../abort-on-signals.ts";
import { type CampaignArguments, choiceOf, demandFitting, optionsOf } from "../campaign-arguments.ts";
import type { Terminal } from "../report/reporters.ts";
import { makeTerminal, shortPath } from "../terminal.ts";
import { WatchedFiles } from "./files.ts";
import { checkInNewProcesses } from "./fresh-check.ts";
import type { LastFailure } from "./last-failures.ts";
import type { Round } from "./rounds.ts";
import { RoundsProcess } from "./rounds-process.ts";

const STALE_CAUSE =
  "A package, process.env or globalThis may have kept a value from an earlier round.\n" +
  "The round is repeated, and each round now gets new processes.";
const FILES_SHOWN_MAX = 3;

export async function watchCampaign(args: CampaignArguments): Promise<number> {
  if (process.env[READ_FILES_VARIABLE] !== undefined && process.connected)
    return (await import("./rounds.ts")).serveRounds(args);
  optionsOf(args);
  demandFitting(args);
  // All rounds of --watch use the same seeds, so that only an edit changes a result.
  const base = args.base ?? (choiceOf(args).seeds?.kind === "exact" ? undefined : randomBytes(4).toString("hex"));
  const interrupt = new AbortController();
  const releaseSignals = abortOnSignals(interrupt);
  const watch = new Watch(makeTerminal(args), interrupt);
  try {
    while (!interrupt.signal.aborted) await watch.round(base);
  } finally {
    await watch.close();
    releaseSignals();
  }
  if (interrupt.signal.reason === EXIT.usage) return EXIT.usage;
  if (typeof interrupt.signal.reason === "number")
    throw new UsageError("--watch: this campaign has no file outside of node_modules, so there is nothing to watch.");
  return EXIT.interrupted;
}

/** The state of `campaign --watch` that persists across rounds and their processes. */
class Watch {
  readonly #terminal: Terminal;
  /** Aborted to end the watch. If there is nothing to watch, its abort reason is the round's exit code. */
  readonly #interrupt: AbortController;
  readonly #files: WatchedFiles = new WatchedFiles();
  readonly #process: RoundsProcess = new RoundsProcess(this.#files.list, "inherit");
  /** The verifications of earlier rounds in new processes. A new round does not wait for them; `close` does. */
  readonly #checks: Promise<void>[] = [];
  #failures: readonly LastFailure[] = [];
  #wasStale = false;

  constructor(terminal: Terminal, interrupt: AbortController) {
    this.#terminal = terminal;
    this.#interrupt = interrupt;
  }

  /** Runs one round of `--watch`, and returns when an edit or a stale result calls for the next round. */
  async round(base: string | undefined): Promise<void> {
    const { out, err, status, style, isLive } = this.#terminal;
    const { isWarm } = this.#process;
    const round: Round = { type: "round", base, failures: this.#failures, isWarm };
    const over = new AbortController();
    const stale = new AbortController();
    let exitCode: number | undefined;
    const ended = this.#process.run(round);
    const check = ended.then(async (end) => {
      this.#failures = end.failures;
      if (over.signal.aborted || end.exitCode === EXIT.interrupted) return;
      exitCode = end.exitCode;
      if (!this.#files.hasOwnFile) return this.#interrupt.abort(exitCode);
      if (isWarm) {
        err(style.dim("Checking this result in new processes. You can go on editing.\n"));
        const finding = await checkInNewProcesses(round, end, this.#files.list, over.signal);
        if (finding === null) return;
        if (finding.isStale) return stale.abort(finding.text);
        if (exitCode === EXIT.held) out(`${style.green.bold("held")}: ${finding.text}\n`);
        else err(style.dim(`${finding.text}\n`));
      }
      err(style.dim("Waiting for an edit. Ctrl-C ends the watch.\n"));
    });
    this.#checks.push(check);
    const signal = AbortSignal.any([this.#interrupt.signal, stale.signal]);
    // An edit takes precedence over a stale result, because the edit may be why the verification got a different
    // result.
    const change = await this.#files.nextChange(() => exitCode === undefined || exitCode === EXIT.held, signal);
    over.abort();
    await this.#process.stop(ended);
    if (isLive) status("");
    if (this.#interrupt.signal.aborted) return;
    if (change === null) {
      this.#wasStale = true;
      this.#failures = round.failures;
      err(`\n${style.bold(`The result above is stale: ${stale.signal.reason}.`)}\n${STALE_CAUSE}\n`);
    } else {
      const note = exitCode === undefined ? " (the round in progress has no result)" : "";
      err(`\n${style.bold(`Changed: ${namesOf(change.files)}`)}${note}\n`);
    }
    if (this.#wasStale || change?.needsNewProcesses) await this.#process.close();
  }

  async close(): Promise<void> {
    await Promise.all([this.#process.close(), ...this.#checks]);
    this.#files.close();
  }
}

function namesOf(files: readonly string[]): string {
  const more = files.length - FILES_SHOWN_MAX;
  const names = files.slice(0, FILES_SHOWN_MAX).map((file) => shortPath(file) || ".");
  return `${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
