/** The process that conducts the rounds of `campaign --watch`, each as a campaign of its own with the same runners. */
import * as path from "node:path";
import type { RunLine } from "../../campaign/store/run-line.ts";
import { endRunners, renewRunners } from "../../campaign/workers/runner-process.ts";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { noteRead } from "../../runtime/loader/read-files.mjs";
import { forgetUserFiles, hasGrown } from "../../runtime/reload.ts";
import { type CampaignArguments, choiceOf } from "../campaign-arguments.ts";
import { campaignWithShrinking } from "../commands/campaign.ts";
import type { Terminal } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";
import { type LastFailure, LastFailures } from "./last-failures.ts";

type Round = { readonly type: "round"; readonly base: string | undefined; readonly failures: readonly LastFailure[] };

export type ToRounds = Round | { readonly type: "stop" };

/** Without `isFit`, the next round needs a new process. */
export type RoundEnd = {
  readonly exitCode: number;
  readonly failures: readonly LastFailure[];
  readonly isFit: boolean;
};

/** Returns when the watching process has disconnected. */
export async function serveRounds(args: CampaignArguments): Promise<number> {
  let stop = new AbortController();
  let onRound = (_: Round | null): void => {};
  // Ctrl-C reaches both processes, and the other one says when to end.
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
    // The channel must not hide that a user's file waits for nothing (load-file.ts).
    process.channel?.unref();
    const failures = new LastFailures(round.failures);
    const exitCode = await conduct({ ...args, base: round.base }, failures, stop.signal);
    process.send?.({ exitCode, failures: failures.open, isFit: !hasGrown() } satisfies RoundEnd, () => {});
  }
  await endRunners();
  // The top level of a user's file may have left a timer behind.
  return process.exit(EXIT.interrupted);
}

async function conduct(args: CampaignArguments, failures: LastFailures, stop: AbortSignal): Promise<number> {
  const misfit = new AbortController();
  const signal = AbortSignal.any([stop, misfit.signal]);
  const terminal = silentAfter(signal, makeTerminal(args));
  const say = (line: string): void => {
    if (terminal.isLive) terminal.status("");
    terminal.err(`${line}\n`);
  };
  forgetUserFiles();
  await renewRunners();
  if (args.plan !== undefined) noteRead(path.resolve(args.plan));
  try {
    const lastFailures = await failures.repros(choiceOf(args), say);
    const onLine = (line: RunLine): void => void (failures.take(line, say) || misfit.abort());
    const round = { terminal, signal, lastFailures, onLine };
    const { exitCode, stored } = await campaignWithShrinking(args, undefined, { round });
    if (stored !== undefined) failures.addKindsOf(stored.report);
    // A failure that no longer fits the scenario would leave this round without a verdict.
    return misfit.signal.aborted && !stop.aborted ? conduct(args, failures, stop) : exitCode;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    say(`seedbed: ${error.message}`);
    return EXIT.usage;
  }
}

/** What an interrupted round would still print is about files that are gone. */
function silentAfter(signal: AbortSignal, terminal: Terminal): Terminal {
  const guarded = (print: (text: string) => void) => (text: string) => void (signal.aborted || print(text));
  return { ...terminal, out: guarded(terminal.out), err: guarded(terminal.err), status: guarded(terminal.status) };
}
