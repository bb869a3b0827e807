/**
 * The child process of `campaign --watch`. It runs each round as a separate campaign, and reuses its runner processes
 * between rounds.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { type RunLine, shownRun } from "../../campaign/store/run-line.ts";
import { endRunners, renewRunners } from "../../campaign/workers/runner-process.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { noteRead } from "../../runtime/loader/read-files.mjs";
import { forgetUserFiles, hasGrown } from "../../runtime/user-code/reload.ts";
import { type CampaignArguments, choiceOf } from "../campaign-arguments.ts";
import { campaignWithShrinking } from "../commands/campaign.ts";
import type { Terminal } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";
import { type LastFailure, LastFailures } from "./last-failures.ts";

export type Round = {
  readonly type: "round";
  readonly base: string | undefined;
  readonly failures: readonly LastFailure[];
  /** True if the round runs in processes that have already run an earlier round. */
  readonly isWarm: boolean;
  /** Set if this round only verifies an earlier round (see fresh-check.ts). Its results are stored in this folder. */
  readonly checkFolder?: string;
};

export type ToRounds = Round | { readonly type: "stop" };

type RunResult = { readonly id: string; readonly label: string; readonly result: string };

type Outcome = {
  readonly exitCode: number;
  readonly scenarios: readonly string[];
  readonly results: readonly RunResult[];
};

/** The result of a round of `--watch`. If `isReusable` is false, the next round needs a new process. */
export type RoundEnd = Outcome & { readonly failures: readonly LastFailure[]; readonly isReusable: boolean };

/** Runs the rounds that the parent process requests, and exits when the parent disconnects. */
export async function serveRounds(args: CampaignArguments): Promise<number> {
  let stop = new AbortController();
  let onRound = (_: Round | null): void => {};
  // Ctrl-C reaches this process and its parent. Only stop the round here; the parent decides when this process exits.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => stop.abort());
  process.on("message", (message: ToRounds) => {
    if (message.type === "stop") return stop.abort();
    stop = new AbortController();
    onRound(message);
  });
  process.on("disconnect", () => onRound(null));
  while (process.connected) {
    process.channel?.ref();
    const round = await new Promise<Round | null>((resolve) => (onRound = resolve));
    if (round === null) break;
    // Unreference the IPC channel, so that load-file.ts can detect a user's file that waits forever by the event loop
    // becoming empty.
    process.channel?.unref();
    // A verification round exits on SIGTERM at once, even while loading files, to free the cores for the next round.
    // Its worker pools have closed by then.
    if (round.checkFolder !== undefined) process.on("SIGTERM", () => void leave());
    const failures = new LastFailures(round.failures);
    const outcome = await conduct({ ...args, base: round.base }, failures, stop.signal, round);
    process.send?.({ ...outcome, failures: failures.open, isReusable: !hasGrown() } satisfies RoundEnd, () => {});
  }
  return leave();
}

async function leave(): Promise<never> {
  await endRunners();
  // Exit explicitly, because the top level of a user's file may have left a timer running.
  return process.exit(EXIT.interrupted);
}

async function conduct(
  args: CampaignArguments,
  failures: LastFailures,
  stop: AbortSignal,
  request: Round,
): Promise<Outcome> {
  const { checkFolder, isWarm } = request;
  const misfit = new AbortController();
  const signal = AbortSignal.any([stop, misfit.signal]);
  const terminal = silentAfter(signal, { ...makeTerminal(args), isUnconfirmed: isWarm });
  const printLine = (line: string): void => {
    if (terminal.isLive) terminal.status("");
    terminal.err(`${line}\n`);
  };
  forgetUserFiles();
  if (checkFolder === undefined) await renewRunners();
  if (args.plan !== undefined) noteRead(path.resolve(args.plan));
  try {
    const lastFailures = await failures.repros(choiceOf(args), printLine);
    const results: RunResult[] = [];
    const onLine = (line: RunLine): void => {
      // Do not record a run without a digest for comparison: it was killed, which depends on the machine's load.
      if (line.digest !== null) results.push(resultOf(line));
      if (!failures.take(line, printLine)) misfit.abort();
    };
    const round = { terminal, signal, lastFailures, earlier: failures.open, onLine };
    const asCheck = checkFolder && { watch: false, shrink: false, out: fs.mkdtempSync(checkFolder + path.sep) };
    const { exitCode, stored, shrunk } = await campaignWithShrinking({ ...args, ...asCheck }, undefined, { round });
    if (stored !== undefined) failures.addKindsOf(stored.report);
    // Keep the shrunk repros only if no edit interrupted the shrinking.
    if (!signal.aborted) failures.addShrunk(shrunk);
    // Restart the round if an earlier failure no longer fits the scenario, because that would leave the round without a
    // verdict.
    if (misfit.signal.aborted && !stop.aborted) return conduct(args, failures, stop, request);
    return { exitCode, scenarios: stored?.scenarios.map(({ name }) => name) ?? [], results };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    printLine(`seedbed: ${error.message}`);
    return { exitCode: EXIT.usage, scenarios: [], results: [] };
  }
}

function resultOf(line: RunLine): RunResult {
  const label = shownRun(line);
  return { id: `${label} ${line.corpusId}`, label, result: `${line.verdict} ${line.digest}` };
}

/**
 * Returns a terminal that prints nothing once `signal` is aborted, because an interrupted round's output is about
 * outdated files.
 */
function silentAfter(signal: AbortSignal, terminal: Terminal): Terminal {
  const guarded = (print: (text: string) => void) => (text: string) => void (signal.aborted || print(text));
  return { ...terminal, out: guarded(terminal.out), err: guarded(terminal.err), status: guarded(terminal.status) };
}
