/** `seedbed shrink`: reduces a recorded failure to a small run that fails in the same way. */
import { EXIT } from "../../runtime/errors.ts";
import { shellPath } from "../../runtime/shell.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { workerCount } from "../arguments.ts";
import { type ShrinkResult, shrinkRepro } from "../library/shrink.ts";
import { noticePrinter } from "../print-notice.ts";
import { failureOf, formatFailure } from "../report/failure.ts";
import { progressPrinter } from "../report/progress.ts";
import type { Terminal } from "../report/reporters.ts";
import { shrunkLines } from "../report/shrunk.ts";
import { attemptsOf, budgetOf } from "../shrink-flags.ts";
import { makeTerminal } from "../terminal.ts";

export type ShrinkArguments = {
  readonly target: string;
  readonly scenario?: string | undefined;
  readonly out?: string | undefined;
  readonly shrinkAttempts?: string | undefined;
  readonly shrinkBudget?: string | undefined;
  readonly timeLimit?: string | undefined;
  readonly workers?: string | undefined;
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
};

/** The same codes as `replay`. */
const EXIT_OF: { readonly [kind in ShrinkResult["kind"]]: number } = {
  shrunk: EXIT.failed,
  held: EXIT.held,
  unknown: EXIT.unknown,
  another: EXIT.failed,
  diverged: EXIT.nondeterminism,
};

export async function shrinkCommand(args: ShrinkArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const interrupt = new AbortController();
  const releaseSignals = abortOnSignals(interrupt);
  const progress = progressPrinter(terminal);
  try {
    const result = await shrinkRepro(args.target, {
      scenarioFile: args.scenario,
      out: args.out,
      workers: workerCount(args.workers),
      ...attemptsOf(args.shrinkAttempts),
      timeLimitMs: budgetOf(args),
      signal: interrupt.signal,
      onNotice: noticePrinter(terminal),
      onProgress: progress.show,
    }).finally(progress.clear);
    print(result, args.json, terminal);
    return interrupt.signal.aborted ? EXIT.interrupted : EXIT_OF[result.kind];
  } finally {
    releaseSignals();
  }
}

function print(result: ShrinkResult, isJson: boolean, { out, err, style, command }: Terminal): void {
  if (result.kind !== "shrunk") err(`${result.reason} Nothing was written.\n`);
  else if (isJson) out(`${JSON.stringify({ ...result.repro, written: result.file }, null, 2)}\n`);
  else {
    const failure = failureOf(result.details, command(`replay ${shellPath(result.file)}`));
    for (const line of [...formatFailure(failure, style), ...shrunkLines(result.repro.shrunk)]) out(`${line}\n`);
  }
}
