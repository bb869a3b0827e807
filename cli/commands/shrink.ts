/** `seedbed shrink`: reduces a recorded failure to a small run that fails in the same way. */
import { EXIT } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { workerCount } from "../arguments.ts";
import { type ShrinkResult, shrinkOpened } from "../library/shrink.ts";
import { openReproFile } from "../library/options.ts";
import { noticePrinter } from "../print-notice.ts";
import { targetOf } from "../latest-campaign.ts";
import { clientsIn } from "../../run/clients/client-names.ts";
import { leadingWith } from "../report/leading-kind.ts";
import { formatFailure } from "../report/failure.ts";
import { withProgress } from "../report/progress.ts";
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

/** The exit code for each result of shrinking. The codes have the same meanings as those of `seedbed replay`. */
const EXIT_OF: { readonly [kind in ShrinkResult["kind"]]: number } = {
  shrunk: EXIT.failed,
  held: EXIT.held,
  unknown: EXIT.unknown,
  another: EXIT.failed,
  diverged: EXIT.nondeterminism,
};

export async function shrinkCommand(args: ShrinkArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const { target, name, isNumbered } = targetOf("shrink", args.target);
  const interrupt = new AbortController();
  const releaseSignals = abortOnSignals(interrupt);
  try {
    const { opened, result } = await withProgress(terminal, async (onProgress, clear) => {
      const options = {
        scenarioFile: args.scenario,
        out: args.out,
        workers: workerCount(args.workers),
        ...attemptsOf(args.shrinkAttempts),
        timeLimitMs: budgetOf(args),
        signal: interrupt.signal,
        onNotice: noticePrinter(terminal, clear),
        onProgress,
      };
      const opened = await openReproFile(target, options);
      return { opened, result: await shrinkOpened(target, opened, options) };
    });
    if (result.kind !== "shrunk") terminal.err(`${result.reason} Nothing was written.\n`);
    else if (args.json) terminal.out(`${JSON.stringify({ ...result.repro, written: result.file }, null, 2)}\n`);
    else {
      const { details, file, repro } = result;
      const failure = {
        ...leadingWith(details, opened.kind),
        clients: clientsIn(opened.entry.scenario, details.result),
        isRepro: true,
        label: "explain",
        replay: terminal.command(`explain ${isNumbered && args.out === undefined ? name : shellPath(file)}`),
      };
      terminal.out(`${[...shrunkLines(repro.shrunk), ...formatFailure(failure, terminal.style)].join("\n")}\n`);
    }
    return interrupt.signal.aborted ? EXIT.interrupted : EXIT_OF[result.kind];
  } finally {
    releaseSignals();
  }
}
